/**
 * Repository-wide rules: allowed imports, unreachable files, and the dependencies in each package.json. npm workspaces allow
 * undeclared imports of sibling packages, so only these rules enforce the dependency graph.
 */
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import type { Import, ParsedFile } from './syntax.ts';
import { root, type TextFile, type Violation } from './source-tree.ts';
import {
  clientEntryPoints,
  packageEdges,
  programs,
  purePackages,
  subpathExports,
  testOnlyEdges,
  thirdPartyEdges,
} from './tables.ts';

const scope = '@jackdaw/';

/** Returns the package name of an import specifier, such as `@scope/name` for `@scope/name/deep`. */
function packageName(specifier: string): string {
  return specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');
}

/** Returns the file's imports that the dependency tables do not allow. */
export function forbiddenEdges(file: ParsedFile): Violation[] {
  if (file.package === '') return [];
  return file.imports.flatMap(({ specifier, line }) => {
    const message = edgeFault(file, specifier);
    return message === null ? [] : [{ path: file.path, line, message }];
  });
}

function edgeFault(file: ParsedFile, specifier: string): string | null {
  if (specifier.startsWith('.')) return leavesPackage(file, specifier) ? `${specifier}: a sibling is imported by its name` : null;
  const isTest = file.part === 'test';
  if (isBuiltin(specifier)) return purePackages.has(file.package) && !isTest ? `${specifier}: ${file.package} is pure` : null;
  const name = packageName(specifier);
  if (!name.startsWith(scope)) {
    const owners = thirdPartyEdges.get(name);
    if (isTest || owners?.includes(file.package) === true) return null;
    return `${name}: ${owners === undefined ? 'not in the table of dependencies' : `only ${owners.join(', ')} may import it`}`;
  }
  if (name !== specifier && !subpathExports.has(specifier)) return `${specifier}: only what a package exports at its top`;
  const sibling = name.slice(scope.length);
  const entryPoints = [...clientEntryPoints].find(([folder]) => file.path.startsWith(folder))?.[1];
  if (sibling === 'client' && entryPoints !== undefined && !entryPoints.includes(specifier)) {
    return `${specifier}: this folder may import only ${entryPoints.join(' and ')}; move the definition to a lower package`;
  }
  const allowed = [...(packageEdges.get(file.package) ?? []), ...(isTest ? (testOnlyEdges.get(file.package) ?? []) : [])];
  return allowed.includes(sibling) ? null : `${file.package} → ${sibling}: not an edge of the architecture`;
}

function leavesPackage(file: ParsedFile, specifier: string): boolean {
  return !posix.join(posix.dirname(file.path), specifier).startsWith(`packages/${file.package}/`);
}

/** Returns the packages that are missing from the dependency table. */
export function unknownPackages(files: readonly ParsedFile[]): string[] {
  const present = new Set(files.map((file) => file.package).filter((name) => name !== ''));
  return [...present].filter((name) => !packageEdges.has(name));
}

/**
 * Returns the unreachable files. Sources must be reachable from a package's index or a program, and test helpers from a test. A
 * string with a relative path to a file, such as a worker, counts as an import. So does a program that a script starts.
 */
export function deadFiles(files: readonly ParsedFile[], texts: readonly TextFile[]): Violation[] {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const started = startedPrograms(texts);
  const reached = new Set<string>();
  const queue = files.filter(({ path }) => programs.some((pattern) => pattern.test(path)) || started.has(path));
  for (let file = queue.pop(); file !== undefined; file = queue.pop()) {
    if (reached.has(file.path)) continue;
    reached.add(file.path);
    for (const path of reachedFrom(file)) {
      const next = byPath.get(path);
      // A source file that only tests use counts as dead code.
      if (next !== undefined && !(file.part === 'test' && next.part === 'src')) queue.push(next);
    }
  }
  return files
    .filter(({ path }) => !reached.has(path))
    .map(({ path }) => ({ path, line: 1, message: 'nothing imports it and nothing starts it: remove it' }));
}

function reachedFrom(file: ParsedFile): string[] {
  return file.strings
    .filter((text) => /^\.{1,2}\/.*\.(ts|js)$/.test(text))
    .map((text) => posix.join(posix.dirname(file.path), text.replace(/\.js$/, '.ts')));
}

/** Returns the source paths of the compiled programs that a package.json or a script refers to. */
function startedPrograms(texts: readonly TextFile[]): ReadonlySet<string> {
  const started = new Set<string>();
  for (const { path, text } of texts) {
    if (path.endsWith('.ts') || path.endsWith('.md')) continue;
    for (const [, compiledPath] of text.matchAll(/(?:^|[\s"'=/(])((?:packages\/[a-z]+\/)?dist\/[\w./-]+)\.js/g)) {
      if (compiledPath !== undefined) started.add(`${compiledPath.replace(/(^|\/)dist\//, '$1')}.ts`);
    }
  }
  return started;
}

interface Manifest {
  readonly name: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/** Checks that every import is declared, every declared dependency is used, and every version is exact. */
export function manifestFaults(files: readonly ParsedFile[], texts: readonly TextFile[]): Violation[] {
  const manifests = texts.filter(({ path }) => /^(packages\/[a-z]+\/)?package\.json$/.test(path));
  const top = manifests.find(({ path }) => path === 'package.json');
  const shared = new Set(Object.keys(top === undefined ? {} : (manifestOf(top).devDependencies ?? {})));
  return manifests.flatMap((manifest) => {
    const { dependencies = {}, devDependencies = {} } = manifestOf(manifest);
    const declared = new Set([...Object.keys(dependencies), ...Object.keys(devDependencies)]);
    const own = files.filter((file) => manifest.path === `packages/${file.package}/package.json`);
    const loose = Object.entries({ ...dependencies, ...devDependencies })
      .filter(([, version]) => !/^\d/.test(version))
      .map(([name]) => at(manifest, `${name}: give the exact version`));
    return manifest === top ? loose : [...loose, ...undeclared(own, { declared, shared }), ...unused(manifest, own, declared)];
  });
}

function undeclared(
  files: readonly ParsedFile[],
  names: { declared: ReadonlySet<string>; shared: ReadonlySet<string> },
): Violation[] {
  return files.flatMap((file) =>
    file.imports
      .filter((found) => isPackage(found) && !names.declared.has(packageName(found.specifier)))
      .filter(({ specifier }) => file.part !== 'test' || !isForTests(packageName(specifier), file, names.shared))
      .map(({ specifier, line }) => ({ path: file.path, line, message: `${packageName(specifier)} is not in the package.json` })),
  );
}

/** Whether tests may import this package: a root dev dependency, or a sibling listed in `testOnlyEdges`. */
function isForTests(name: string, file: ParsedFile, shared: ReadonlySet<string>): boolean {
  return shared.has(name) || (testOnlyEdges.get(file.package) ?? []).includes(name.slice(scope.length));
}

function unused(manifest: TextFile, files: readonly ParsedFile[], declared: ReadonlySet<string>): Violation[] {
  const named = new Set(files.flatMap((file) => file.strings.map(packageName)));
  return [...declared].filter((name) => !named.has(name)).map((name) => at(manifest, `${name} is declared but not used`));
}

function isPackage({ specifier }: Import): boolean {
  return !specifier.startsWith('.') && !isBuiltin(specifier);
}

function manifestOf({ text }: TextFile): Manifest {
  return JSON.parse(text) as Manifest;
}

function at({ path }: TextFile, message: string): Violation {
  return { path, line: 1, message };
}

/** The repository root, for the error message when no files are found. */
export const treeRoot = root;

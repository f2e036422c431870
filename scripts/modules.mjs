// Maintains the separate modules in the dist directories, which tests and benchmarks run. tsc writes them in a full build, and
// esbuild when a few tests should start quickly.
//
// tsc assumes that its output is as it left it. So any other change to a project's output first deletes the project's build
// info, and the next `tsc -b` compiles that project from scratch.
import { existsSync, readdirSync, readFileSync, statSync, unlinkSync, utimesSync } from 'node:fs';
import { compiledPath, isOutdated } from '../packages/cli/bin/freshness.js';
import { sourcePath } from './from-sources.mjs';
import { projectFiles, root } from './project-files.mjs';
import { runNode, tsc } from './run-node.mjs';
import { write } from './stamps.mjs';

/** The directories of the TypeScript projects that emit modules. */
const projects = [
  ...readdirSync(`${root}packages`).flatMap((name) => [`packages/${name}/src/`, `packages/${name}/test/`]),
  'test/',
  'bench/',
].filter((directory) => existsSync(root + directory));
/** The sources that become modules. test/tsconfig.json excludes one file, which compiles only against an installed package. */
const sources = projects.flatMap(projectFiles).filter((path) => /\.ts$|\/src\/.*\.json$/.test(path));
const excluded = 'test/install/queue-types.ts';
/** Matches a relative specifier as esbuild prints it, in a static or dynamic import. */
const relativeImport = /(^(?:(?:import|export|\}) (?:[^"'`\n]* )?from |import )|\bimport\()"(\.[^"]*)\.ts"/gm;

/** Checks the types, and compiles every project incrementally. */
export async function compileAll() {
  removeLeftovers();
  const outdated = sources.filter((source) => source !== excluded && isOutdated(source));
  // tsc skips a project whose sources are all older than its build info, even if one was replaced by an older file.
  for (const path of buildInfosOf(outdated.filter(isBackdated))) utimesSync(path, 1, 1);
  const startTime = new Date();
  await runNode([tsc, '-b', '.', 'packages/console/pages', 'test/console']);
  // tsc does not rewrite a module if only the timestamp of its source has changed.
  for (const path of outdated.filter(isOutdated).map(outputOf).filter(existsSync)) utimesSync(path, startTime, startTime);
}

/**
 * Transpiles without checking types. Every existing module is brought up to date, but a missing one is written only if needed.
 * @param {(source: string) => boolean} isNeeded
 */
export async function transpile(isNeeded) {
  removeLeftovers();
  const outdated = sources.filter((source) => (isNeeded(source) || existsSync(outputOf(source))) && isOutdated(source));
  if (outdated.length === 0) return;
  for (const path of buildInfosOf(outdated)) unlinkSync(path);
  const { transform } = await import('esbuild');
  const { target, verbatimModuleSyntax } = JSON.parse(readFileSync(`${root}tsconfig.base.json`, 'utf8')).compilerOptions;
  const tsconfigRaw = JSON.stringify({ compilerOptions: { target, verbatimModuleSyntax } });
  // Node.js requires the attribute of a JSON import, which esbuild would remove for this target.
  const supported = { 'import-attributes': true };
  /** @param {string} source */
  const transpileFile = async (source) => {
    const readTime = new Date();
    const text = readFileSync(root + source, 'utf8');
    const options = /** @type {const} */ ({
      loader: 'ts',
      sourcefile: source,
      target,
      supported,
      tsconfigRaw,
      logLevel: 'error',
    });
    const code = source.endsWith('.ts') ? (await transform(text, options)).code.replace(relativeImport, '$1"$2.js"') : text;
    write(outputOf(source), code);
    // An edit since the source was read must leave the module outdated.
    utimesSync(outputOf(source), readTime, readTime);
  };
  const results = await Promise.allSettled(outdated.map(transpileFile));
  for (const result of results) {
    if (result.status === 'fulfilled') continue;
    // esbuild has printed its own errors.
    if (!('errors' in result.reason)) throw result.reason;
    process.exit(1);
  }
}

/** Removes the output of deleted sources, which a test could otherwise still import. */
function removeLeftovers() {
  const existing = new Set(sources);
  const leftovers = projects
    .map(compiledPath)
    .filter((directory) => existsSync(root + directory))
    .flatMap(projectFiles)
    .filter((path) => path.endsWith('.js') && !existing.has(sourcePath(path)));
  for (const path of buildInfosOf(leftovers.map(sourcePath))) unlinkSync(path);
  for (const path of leftovers) {
    const outputs = ['.js.map', '.d.ts', '.d.ts.map', '.js'].map((ending) => root + path.replace(/\.js$/, ending));
    for (const output of outputs.filter(existsSync)) unlinkSync(output);
  }
}

/**
 * Whether the file has changed since its modification time, as after `mv` or `cp -p`.
 * @param {string} source
 */
function isBackdated(source) {
  const { mtimeMs, ctimeMs } = statSync(root + source);
  return mtimeMs < ctimeMs;
}

/** @param {string} source */
function outputOf(source) {
  return root + compiledPath(source);
}

/**
 * Returns the existing build info files of the projects that these sources belong to.
 * @param {string[]} paths
 */
function buildInfosOf(paths) {
  const names = paths.map((path) =>
    path.startsWith('test/console/') ? 'test-console' : (/^(packages\/[^/]+\/)?[^/]+/.exec(path)?.[0] ?? ''),
  );
  return Array.from(new Set(names), (name) => `${outputOf(name)}.tsbuildinfo`).filter(existsSync);
}

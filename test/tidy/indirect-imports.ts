/**
 * Checks that the broker's lower folders do not load the Kafka client through other files. The tables of edges judge each import
 * by itself, so they allow `core` to import `http`, and `http` to import the client.
 */
import { posix } from 'node:path';
import type { TextFile, Violation } from './source-tree.ts';
import type { ParsedFile } from './syntax.ts';
import { clientEntryPoints, sharedClientFilePattern } from './tables.ts';

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, { readonly default?: string }>>;
}

/** Returns the imports that lead to the client, each with its shortest chain of files. Imports of types are not followed. */
export function indirectClientImports(files: readonly ParsedFile[], texts: readonly TextFile[]): Violation[] {
  const entryPoints = entryPointsOf(texts);
  const loadsOf = ({ path, imports }: ParsedFile) =>
    imports.flatMap(({ specifier, line, isTypeOnly }) => {
      const target = specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier) : entryPoints.get(specifier);
      // The walk stops at the lower folders, because each of their files is checked by itself.
      return isTypeOnly || target === undefined || isInLowerFolder(target) ? [] : [{ target, line }];
    });
  const targets = new Map(files.map((file) => [file.path, loadsOf(file).map(({ target }) => target)]));
  const chains = new Map<string, readonly string[] | null>();
  return files
    .filter(({ path }) => isInLowerFolder(path))
    .flatMap((file) =>
      loadsOf(file).flatMap(({ target, line }) => {
        if (!chains.has(target)) chains.set(target, chainToClient(target, targets));
        const chain = chains.get(target) ?? null;
        if (chain === null) return [];
        const message = `loads the Kafka client through ${chain.join(' → ')}; move the definition to a lower package`;
        return [{ path: file.path, line, message }];
      }),
    );
}

function chainToClient(start: string, targets: ReadonlyMap<string, readonly string[]>): readonly string[] | null {
  const chains = new Map([[start, [start]]]);
  // A Map's iterator also visits the entries that are added meanwhile, which makes this a breadth-first search.
  for (const [path, chain] of chains) {
    if (path.startsWith('packages/client/') && !sharedClientFilePattern.test(path)) return chain;
    for (const next of targets.get(path) ?? []) if (!chains.has(next)) chains.set(next, [...chain, next]);
  }
  return null;
}

function isInLowerFolder(path: string): boolean {
  return [...clientEntryPoints.keys()].some((folder) => path.startsWith(folder));
}

/** Maps each specifier that a workspace package exports, such as `@jackdaw/client/security`, to its source file. */
function entryPointsOf(texts: readonly TextFile[]): ReadonlyMap<string, string> {
  const entryPoints = new Map<string, string>();
  for (const { path, text } of texts) {
    if (!/^packages\/[a-z]+\/package\.json$/.test(path)) continue;
    const { name, exports: subpaths = {} } = JSON.parse(text) as Manifest;
    for (const [subpath, { default: compiled = '' }] of Object.entries(subpaths)) {
      const source = compiled.replace(/^\.\/dist\/(.+)\.js$/, '$1.ts');
      entryPoints.set(posix.join(name, subpath), posix.join(posix.dirname(path), source));
    }
  }
  return entryPoints;
}

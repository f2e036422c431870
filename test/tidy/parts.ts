/**
 * Checks imports between the parts of a package against `partEdges`. Dependencies go one way, so that a part can be read,
 * tested and changed independently of its users. A part is a folder in `src`, or a top-level file.
 */
import { posix } from 'node:path';
import type { Violation } from './source-tree.ts';
import type { ParsedFile } from './syntax.ts';

export interface PartRules {
  readonly edges: ReadonlyMap<string, ReadonlyMap<string, readonly string[]>>;
  readonly exceptions: ReadonlyMap<string, string>;
}

interface PartImport {
  readonly file: ParsedFile;
  readonly line: number;
  readonly from: string;
  readonly to: string;
}

/** A package's index re-exports the other parts. It may import any of them, and none may import it. */
const index = 'index';

/** Returns the imports between parts that the table does not allow. Packages that are not in the table are unrestricted. */
export function forbiddenPartEdges(files: readonly ParsedFile[], { edges, exceptions }: PartRules): Violation[] {
  return importsBetweenParts(files, edges)
    .filter((found) => !isAllowed(found, edges) && !exceptions.has(keyOf(found)))
    .map(({ file, line, from, to }) => ({ path: file.path, line, message: `${from} → ${to}: not an edge of ${file.package}` }));
}

/** Checks the table itself: it must list every part, have no cycles and have no unused exceptions. */
export function partTableFaults(files: readonly ParsedFile[], { edges, exceptions }: PartRules): string[] {
  const faults: string[] = [];
  for (const [name, parts] of edges) {
    const present = new Set(
      files.filter((file) => file.package === name && file.part === 'src').map((file) => partOf(file, parts)),
    );
    for (const part of present) if (part !== index && !parts.has(part)) faults.push(`${name}: ${part} is not in the table`);
    const above = new Set<string>();
    for (const [part, allowed] of parts) {
      if (!present.has(part)) faults.push(`${name}: there is no ${part}`);
      for (const to of allowed) if (!above.has(to)) faults.push(`${name}: ${part} may only import parts above it, not ${to}`);
      above.add(part);
    }
  }
  const needed = new Set(importsBetweenParts(files, edges).flatMap((found) => (isAllowed(found, edges) ? [] : keyOf(found))));
  for (const key of exceptions.keys()) if (!needed.has(key)) faults.push(`${key}: nothing needs this exception any more`);
  return faults;
}

function isAllowed({ file, from, to }: PartImport, edges: PartRules['edges']): boolean {
  return from === index || edges.get(file.package)?.get(from)?.includes(to) === true;
}

function keyOf({ file, to }: PartImport): string {
  return `${file.path} ${to}`;
}

function importsBetweenParts(files: readonly ParsedFile[], edges: PartRules['edges']): PartImport[] {
  return files
    .filter((file) => file.part === 'src' && edges.has(file.package))
    .flatMap((file) => {
      const parts = edges.get(file.package) ?? new Map<string, unknown>();
      return file.imports
        .filter(({ specifier }) => specifier.startsWith('.'))
        .map(({ specifier, line }) => ({ file, line, from: partOf(file, parts), to: partOf(targetOf(file, specifier), parts) }))
        .filter(({ from, to }) => from !== to);
    });
}

function targetOf(file: ParsedFile, specifier: string): Pick<ParsedFile, 'path'> {
  return { path: posix.join(posix.dirname(file.path), specifier) };
}

/**
 * Returns the deepest folder in the table that contains the file, such as `core/replica`, or else its top-level folder or file.
 * A feature's `api` folder has its request handlers, which belong to the part `api`.
 */
function partOf({ path }: Pick<ParsedFile, 'path'>, parts: ReadonlyMap<string, unknown>): string {
  const names = path.replace(/\.ts$/, '').split('/').slice(3);
  if (names[0] === 'features' && names[2] === 'api') return 'api';
  const folders = names.slice(0, -1).map((_name, i) => names.slice(0, i + 1).join('/'));
  return folders.findLast((folder) => parts.has(folder)) ?? names[0] ?? '';
}

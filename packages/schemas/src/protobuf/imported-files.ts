/**
 * Collects a .proto file's transitive imports, from its registered references and from the files built into every client.
 */
import { errorMessageOf } from '@jackdaw/base';
import type { Imports } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { knownFiles } from './known-files.ts';
import type { ProtoFile } from './proto-file.ts';
import { readText } from './read-text.ts';

export interface ImportedFile {
  readonly text: string;
  readonly file: ProtoFile;
  /** The names under which other files import it. */
  readonly names?: readonly string[];
}

/**
 * Returns the transitive imports. A reference may be named differently from its import path, so all references are included if a
 * file is missing. That is not an error, because a missing file matters only if one of its types is used.
 */
export function importedFiles(names: readonly string[], imports: Imports): readonly ImportedFile[] {
  const found = new Map<string, ImportedFile>();
  const pending = new Set(names);
  let hasAllReferences = false;
  // Imports that this loop adds to `pending` are visited too.
  for (const name of pending) {
    const text = imports.get(name);
    const file = text === undefined ? knownFile(name) : { text, file: readImport(name, text) };
    if (file === undefined) {
      if (!hasAllReferences) for (const other of imports.keys()) pending.add(other);
      hasAllReferences = true;
      continue;
    }
    found.set(name, file);
    for (const further of file.file.dependency) pending.add(further);
  }
  // One file may be referenced under two names.
  const byText = new Map<string, ImportedFile>();
  for (const [name, one] of found) byText.set(one.text, { ...one, names: [...(byText.get(one.text)?.names ?? []), name] });
  return [...byText.values()];
}

/** Returns a function that gives the files whose types a file can use: itself, its imports, and their public imports. */
export function visibilityIn(files: readonly ImportedFile[]): (file: ProtoFile) => ReadonlySet<ProtoFile> {
  const byName = new Map(files.flatMap(({ file, names = [] }) => names.map((name) => [name, file] as const)));
  const known = new Map<ProtoFile, ReadonlySet<ProtoFile>>();
  return (file) => {
    const cached = known.get(file);
    if (cached !== undefined) return cached;
    const visible = new Set([file, ...file.dependency.flatMap((name) => byName.get(name) ?? [])]);
    // Files that this loop adds to `visible` are visited too, so public imports are followed transitively.
    for (const { dependency, publicDependency } of visible) {
      for (const one of publicDependency.flatMap((index) => byName.get(dependency[index] ?? '') ?? [])) visible.add(one);
    }
    known.set(file, visible);
    return visible;
  };
}

/** Parses a referenced file. Throws an {@link InvalidSchemaError} that calls it `name`. */
export function readImport(name: string, text: string): ProtoFile {
  try {
    return readText(text);
  } catch (error) {
    throw new InvalidSchemaError(`the reference ${name} cannot be used: ${errorMessageOf(error)}`);
  }
}

const read = new Map<string, ImportedFile>();

function knownFile(name: string): ImportedFile | undefined {
  const text = knownFiles.get(name);
  const known = read.get(name) ?? (text === undefined ? undefined : { text, file: readText(text) });
  if (known !== undefined) read.set(name, known);
  return known;
}

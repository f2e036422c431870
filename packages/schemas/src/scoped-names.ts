/**
 * Encodes which documents declare a JSON Schema's indirect reference. The same name can denote another schema in each document.
 * The declarers are part of the key in {@link Imports}, so that every cache and comparison of imports accounts for them.
 */

export interface ScopedName {
  readonly name: string;
  /** The positions, among the imports, of the documents that declare this reference. The root is not listed. */
  readonly declarers: readonly number[];
}

export function encodeScopedName({ name, declarers }: ScopedName): string {
  return declarers.length === 0 && !name.includes('\0') ? name : `${name}\0${declarers.join()}`;
}

export function decodeScopedName(key: string): ScopedName {
  const at = key.lastIndexOf('\0');
  if (at < 0) return { name: key, declarers: [] };
  return { name: key.slice(0, at), declarers: (key.slice(at + 1).match(/\d+/g) ?? []).map(Number) };
}

/**
 * In an ordered queue, each key has its own ids. Leaders index a *keyed id*: the id, followed by a suffix that stands for the
 * record's key.
 */
import { crc32c } from '../crc32c.ts';

const separator = '\0key:';
const maxExactKeyBytes = 64;

/** The suffix is ASCII, so it is the same whether the id was decoded as UTF-8 or as Latin-1. */
export function keyedId(id: string, key: Uint8Array | null): string {
  if (key === null) return `${id}${separator}null`;
  const start = Array.from(key.subarray(0, maxExactKeyBytes), (byte) => byte.toString(16).padStart(2, '0'));
  const rest = key.length > maxExactKeyBytes ? `,${key.length},${crc32c(key)}` : '';
  return [id, separator, ...start, rest].join('');
}

/** Removes the suffix of a keyed id. Any other id is returned unchanged. */
export function plainId(id: string): string {
  const index = id.lastIndexOf(separator);
  return index < 0 ? id : id.slice(0, index);
}

/** Finds keyed ids by their plain id, because a cancellation without a key applies to all keys. It ignores other ids. */
export class KeyedIds {
  readonly #byPlainId = new Map<string, Set<string>>();

  add(id: string): void {
    const plain = plainId(id);
    if (plain !== id) this.#byPlainId.set(plain, (this.#byPlainId.get(plain) ?? new Set<string>()).add(id));
  }

  delete(id: string): void {
    if (this.#byPlainId.size === 0) return;
    const plain = plainId(id);
    const ids = this.#byPlainId.get(plain);
    if (ids?.delete(id) === true && ids.size === 0) this.#byPlainId.delete(plain);
  }

  of(plain: string): string[] {
    return [...(this.#byPlainId.get(plain) ?? [])];
  }
}

/** The estimated memory that `KeyedIds` needs for an id. */
export function keyedIdBytes(id: string): number {
  return id.includes(separator) ? 250 : 0;
}

/**
 * Reads the keys that `produce --tombstone` deletes, one per line. All of them are read before anything is written, so that one
 * search of the topic finds them all.
 */
import type { Readable } from 'node:stream';
import { UsageError } from '../failure.ts';
import type { KeyOfValue } from './key-field.ts';
import { eachLine, withoutByteOrderMark } from './lines.ts';

export interface TombstoneKey {
  readonly text: Uint8Array;
  /** The key as `--key-schema` encodes it. */
  readonly encoded: Uint8Array | undefined;
}

const maxKeys = 1_000_000;

/** Skips empty lines and repeated keys. */
export async function readTombstoneKeys(
  input: Readable,
  signal: AbortSignal,
  keyOfLine: KeyOfValue | null,
  toKey: (text: Uint8Array) => TombstoneKey,
): Promise<TombstoneKey[]> {
  const keys = new Map<string, TombstoneKey>();
  let number = 0;
  for await (const line of eachLine(input, signal, withoutByteOrderMark)) {
    number++;
    if (line.length === 0) continue;
    try {
      const text = Buffer.from(keyOfLine?.(line) ?? line);
      keys.getOrInsertComputed(text.toString('latin1'), () => toKey(text));
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`line ${number}: ${error.message}`, error.hint) : error;
    }
    if (keys.size > maxKeys)
      throw new UsageError(`--tombstone takes at most ${maxKeys} keys, but line ${number} has another`, 'split the input');
  }
  return [...keys.values()];
}

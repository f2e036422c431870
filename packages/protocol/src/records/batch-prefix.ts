/**
 * The prefix that a leader sends to the console or the HTTP gateway instead of a large batch: only its base offset and length.
 * The reader then reserves the memory, and fetches the batch again (`LargeBatches` in `http`).
 */
import { writeInt32, writeInt64 } from './big-endian.ts';
import { baseOffsetPosition, lengthOverheadBytes, lengthPosition } from './layout.ts';

/** The leader sends a larger batch to those readers only if the fetch explicitly allows its size. */
export const maxDirectBatchBytes = 2 * 1024 * 1024;

export function batchPrefixOf(offset: number, sizeBytes: number): Uint8Array {
  const prefix = new Uint8Array(lengthOverheadBytes);
  writeInt64(prefix, baseOffsetPosition, offset);
  writeInt32(prefix, lengthPosition, sizeBytes - lengthOverheadBytes);
  return prefix;
}

export function isBatchPrefix(bytes: Uint8Array): boolean {
  return bytes.length === lengthOverheadBytes;
}

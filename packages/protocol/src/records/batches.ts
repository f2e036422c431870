/**
 * Finds the batch boundaries in a buffer.
 *
 * A fetch response or a segment read may end in the middle of a batch, so iteration simply stops at an incomplete batch, as in
 * Kafka's ByteBufferLogInputStream. An impossible length or magic is an error.
 */
import { readInt32 } from './big-endian.ts';
import { batchMagic, batchSizeInBytes } from './header.ts';
import { batchHeaderBytes, bytesUpToMagic, currentMagic, lengthOverheadBytes, lengthPosition, minLengthField } from './layout.ts';
import { corruptRecord } from './record-errors.ts';

/**
 * Returns the end position of the batch at `position`, or -1 if the batch is incomplete. Throws `CorruptRecordError` if the
 * length is too small for any format or the magic is invalid. Magic 0 and 1 are accepted here and left for the caller to
 * reject.
 */
export function endOfBatch(bytes: Uint8Array, position: number, end = bytes.length): number {
  const remaining = end - position;
  if (remaining < lengthOverheadBytes) return -1;
  const length = readInt32(bytes, position + lengthPosition);
  if (length < minLengthField) corruptRecord(`batch length ${length} is below the minimum of ${minLengthField}`);
  if (remaining < bytesUpToMagic) return -1;
  const magic = batchMagic(bytes, position);
  if (magic < 0 || magic > currentMagic) corruptRecord(`invalid magic ${magic}`);
  return remaining < lengthOverheadBytes + length ? -1 : position + lengthOverheadBytes + length;
}

/**
 * Yields the position of each complete batch. Throws `CorruptRecordError` for a magic other than 2 or a batch shorter than its
 * header. Does not check the CRC.
 */
export function* eachBatch(bytes: Uint8Array, start = 0): Generator<number, void> {
  let position = start;
  for (;;) {
    const end = endOfBatch(bytes, position);
    if (end < 0) return;
    expectCurrentBatch(bytes, position);
    yield position;
    position = end;
  }
}

/** Throws `CorruptRecordError` unless the batch has magic 2 and a complete header. */
export function expectCurrentBatch(bytes: Uint8Array, position: number): void {
  const magic = batchMagic(bytes, position);
  if (magic !== currentMagic) corruptRecord(`message format ${magic} is not supported`);
  const size = batchSizeInBytes(bytes, position);
  if (size < batchHeaderBytes) corruptRecord(`batch of ${size} bytes is shorter than its header`);
}

/** Cuts a batch down to the records that a reader needs. The result looks like a compacted batch. */
import { writeInt32 } from './big-endian.ts';
import { codecNone } from './codecs.ts';
import { RecordCursor } from './cursor.ts';
import { batchBaseOffset, batchCodec, isValidCrc, patchCrc } from './header.ts';
import { batchHeaderBytes, recordsCountPosition } from './layout.ts';
import { replaceRecords } from './recompress.ts';

/**
 * Returns a batch with only the records from `firstOffset` to `lastOffset`. A compressed batch is returned as it is, and so is a
 * corrupt one, which must not get a valid checksum.
 */
export function selectRecords(batch: Uint8Array, firstOffset: number, lastOffset: number): Uint8Array {
  if (batchCodec(batch, 0) !== codecNone || !isValidCrc(batch, 0)) return batch;
  const baseOffset = batchBaseOffset(batch, 0);
  let [start, end, count] = [0, 0, 0];
  for (const cursor = new RecordCursor(batch, batchHeaderBytes); !cursor.isAtEnd();) {
    cursor.advance();
    const offset = baseOffset + cursor.offsetDelta;
    if (offset > lastOffset) break;
    if (offset < firstOffset) continue;
    if (count++ === 0) start = cursor.recordStart;
    end = cursor.recordEnd;
  }
  const result = replaceRecords(batch, { records: batch.subarray(start, end), codec: codecNone });
  writeInt32(result, recordsCountPosition, count);
  patchCrc(result, 0);
  return result;
}

/** Decodes the keys of a log read, for a share group that delivers records in the order of their keys. */
import type { Offset } from '@jackdaw/base';
import { crc32c, RecordCursor } from '@jackdaw/protocol';
import type { KeyedRecord, KeyRead, LogBatch } from '@jackdaw/share';
import { maxDecompressedBytesPerTask, type RecordCopier } from '../delivery/record-copier.ts';
import { skipUnreadable } from './dead-letter-writer.ts';

/** The default `share.partition.max.record.locks`. It bounds the work of one call, and the runs that the keys add. */
export const maxKeysPerRead = 2_000;
const maxExactKeyBytes = 64;

export interface KeyReader {
  readonly copier: Pick<RecordCopier, 'withRecords'>;
  readonly maxDecompressedBytes: number;
}

/** `batches` must be the result of a read at `fromOffset`. */
export async function readKeys(reader: KeyReader, fromOffset: Offset, batches: readonly LogBatch[]): Promise<KeyRead> {
  const records: KeyedRecord[] = [];
  let endOffset = fromOffset;
  let decompressedBytes = 0;
  for (const { firstOffset, lastOffset, isHidden, bytes } of batches) {
    if (decompressedBytes > maxDecompressedBytesPerTask) break;
    const addKeys = (uncompressed: Uint8Array): true => {
      decompressedBytes += uncompressed.length;
      for (const cursor = new RecordCursor(uncompressed); !cursor.isAtEnd() && records.length < maxKeysPerRead;) {
        cursor.advance();
        const offset = firstOffset + cursor.offsetDelta;
        if (offset >= endOffset) records.push({ offset, key: keyText(cursor.key()) });
      }
      return true;
    };
    const isRead =
      isHidden || (await reader.copier.withRecords(bytes, reader.maxDecompressedBytes, addKeys).catch(skipUnreadable));
    // Deliver an unreadable batch as if it had no keys. Members fail on it too, and it becomes dead letters.
    let offset = Math.max(endOffset, firstOffset, (records.at(-1)?.offset ?? -1) + 1);
    if (isRead === null)
      while (offset <= lastOffset && records.length < maxKeysPerRead) records.push({ offset: offset++, key: null });
    if (records.length >= maxKeysPerRead) return { fromOffset, endOffset: offset, records };
    endOffset = Math.max(endOffset, lastOffset + 1);
  }
  return { fromOffset, endOffset, records };
}

/** A long key is shortened to its start and its checksum. If two keys collide, their records only wait for each other. */
function keyText(key: Uint8Array | null): string | null {
  if (key === null) return null;
  const text = Buffer.from(key.buffer, key.byteOffset, Math.min(key.length, maxExactKeyBytes)).toString('latin1');
  return key.length <= maxExactKeyBytes ? text : [text, key.length, crc32c(key)].join();
}

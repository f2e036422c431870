/**
 * Locates the damage in a segment after a scan without CRC checks has stopped early. Such a scan can pass the damaged batch
 * before it notices anything.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { scanBatches } from './batch-scanner.ts';
import type { BatchFile } from './next-batch.ts';

/** The offset of the first batch that fails its CRC or is out of order, or null if there is none. Rejects with StorageError. */
export async function firstDamagedOffset({ fs, file, baseOffset, sizeBytes }: BatchFile): Promise<Offset | null> {
  let nextOffset = baseOffset;
  // The CRC does not cover the base offset, so a batch after a gap is suspect until the next batch confirms it.
  let suspectOffset = baseOffset;
  const end = await scanBatches(fs, file, { start: 0, end: sizeBytes, verifyCrc: true }, (bytes, position) => {
    const batchOffset = batchBaseOffset(bytes, position);
    if (batchOffset < nextOffset) return false;
    const endOffset = batchLastOffset(bytes, position) + 1;
    suspectOffset = batchOffset > nextOffset ? nextOffset : endOffset;
    nextOffset = endOffset;
    return true;
  });
  return end < sizeBytes ? suspectOffset : null;
}

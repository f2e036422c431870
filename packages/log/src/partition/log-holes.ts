/**
 * Finds the offsets for which a recovered log has no batch, by reading its batch headers.
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { scanBatches } from '../segment/batch-scanner.ts';
import type { PartitionLog } from './partition-log.ts';

/** A half-open range of offsets for which a log has no batch. */
export interface Hole {
  readonly from: Offset;
  readonly to: Offset;
}

/** Returns the holes from `firstOffset` on. The last one starts at the log end. Rejects with StorageError. */
export async function findHoles({ current, logStartOffset, logEndOffset }: PartitionLog, firstOffset: Offset): Promise<Hole[]> {
  const { segments, recoveryPointAtOpen } = current;
  const holes: Hole[] = [];
  // Recovery does not examine the records below the recovery point. A read finds and repairs any damage there.
  let nextOffset = Math.min(Math.max(firstOffset, logStartOffset, recoveryPointAtOpen), logEndOffset);
  for (const segment of segments.all.slice(segments.indexFor(nextOffset))) {
    if (nextOffset === logEndOffset) break;
    const indexes = await segment.acquire();
    try {
      const range = { start: indexes.positionBefore(nextOffset), end: segment.sizeBytes, verifyCrc: false };
      await scanBatches(segment.context.fs, segment.file(), range, (bytes, position) => {
        const baseOffset = batchBaseOffset(bytes, position);
        if (baseOffset > nextOffset) holes.push({ from: nextOffset, to: baseOffset });
        nextOffset = Math.max(nextOffset, batchLastOffset(bytes, position) + 1);
        return true;
      });
    } finally {
      segment.release();
    }
  }
  return [...holes, { from: nextOffset, to: Infinity }];
}

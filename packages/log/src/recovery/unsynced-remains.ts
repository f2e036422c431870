/**
 * Keeps the intact batches that follow a torn write (B2). They were never synced, and cannot stay in the log, but they may have
 * been acknowledged with `acks=1` or in page-cache mode. The copy is deleted with the segment in which the log ends.
 */
import type { BytePosition, Offset } from '@jackdaw/base';
import { batchLastOffset } from '@jackdaw/protocol';
import { damagedSuffix } from '../files/file-names.ts';
import { BatchKeeper, type KeptBatches } from '../files/kept-batches.ts';
import { isWholeBatch, readIntactBatches } from '../segment/intact-batches.ts';
import type { Segment } from '../segment/segment.ts';

export interface Remains {
  /** The last segment that stays in the log. */
  readonly last: Segment;
  /** The position and the offset at which `last` is about to be truncated. */
  readonly position: BytePosition;
  readonly endOffset: Offset;
  /** The segments that are about to be deleted. */
  readonly dropped: readonly Segment[];
  /** The journal restores the records below this offset, so they need no copy. */
  readonly restoredEnd: Offset;
}

/** Rejects with StorageError, also on a full disk, so that the log is not truncated. */
export async function keepRemains(remains: Remains): Promise<KeptBatches | null> {
  const { last, position, endOffset, dropped, restoredEnd } = remains;
  const keeper = new BatchKeeper(last.context.fs, last.path(damagedSuffix));
  for (const segment of [last, ...dropped]) {
    const [baseOffset, start] = segment === last ? [endOffset, position] : [segment.baseOffset, 0];
    await segment.whilePinned(async () => {
      for await (const { bytes } of readIntactBatches({ ...segment.indexedLog(), baseOffset }, start)) {
        if (isWholeBatch(bytes) && batchLastOffset(bytes, 0) >= restoredEnd) keeper.add(bytes);
      }
    });
  }
  return await keeper.finish();
}

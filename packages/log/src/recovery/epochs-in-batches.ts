/**
 * What the batches of a log say of its leader epochs: whether the epoch file can be believed, and the epochs where it cannot.
 */
import { sometimes, type LeaderEpoch, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch } from '@jackdaw/protocol';
import type { EpochEntry, LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';

/** Whether each epoch of the file begins with a batch of it: the file has no checksum, and a digit of it can change (B6). */
export async function epochsFit(
  epochs: LeaderEpochCache,
  segments: SegmentList,
  { segmentCount, logStartOffset }: { segmentCount: number; logStartOffset: Offset },
): Promise<boolean> {
  const first = segments.at(0)?.baseOffset ?? 0;
  const end = segments.at(segmentCount)?.baseOffset ?? Number.POSITIVE_INFINITY;
  for (const { epoch, startOffset } of epochs.entries) {
    const segment = segments.at(segments.indexFor(startOffset));
    if (segment === undefined || startOffset < first || startOffset >= end) continue;
    if (!(await beginsAt(segment, { epoch, startOffset }, startOffset <= logStartOffset))) return false;
  }
  return true;
}

/**
 * One batch alone that says otherwise is damaged itself, for its CRC does not cover the epoch either.
 * The epoch at the log start offset may have begun earlier, even in the middle of a batch.
 */
async function beginsAt(segment: Segment, { epoch, startOffset }: EpochEntry, isLogStart: boolean): Promise<boolean> {
  const indexes = await segment.acquire();
  const range = { start: indexes.positionBefore(startOffset - 1), end: segment.sizeBytes, verifyCrc: false };
  let [wrong, seen] = [0, 0];
  await scanBatches(segment.context.fs, segment.file(), range, (bytes, position) => {
    const found = batchLeaderEpoch(bytes, position);
    const isBefore = batchLastOffset(bytes, position) < startOffset;
    const fits = isBefore
      ? isLogStart || found < epoch
      : found >= epoch && (isLogStart || batchBaseOffset(bytes, position) >= startOffset);
    if (!fits || (seen === 0 && !isBefore && found !== epoch)) wrong++;
    if (!isBefore) seen++;
    return seen < 2;
  });
  segment.release();
  segment.context.openSegments.touch(segment);
  return wrong < 2;
}

/** The epochs of all batches in these segments, the first of a log, when the file is of no use (B6). */
export async function rebuildEpochs(epochs: LeaderEpochCache, segments: readonly Segment[]): Promise<void> {
  sometimes('log: leader epochs rebuilt from the batches');
  epochs.clear();
  // A batch that alone raises the epoch is damaged: the next one must confirm it.
  let raise: { epoch: LeaderEpoch; startOffset: Offset } | null = null;
  for (const segment of segments) {
    const range = { start: 0, end: segment.sizeBytes, verifyCrc: false };
    await scanBatches(segment.context.fs, segment.file(), range, (bytes, position) => {
      const epoch = batchLeaderEpoch(bytes, position);
      const startOffset = batchBaseOffset(bytes, position);
      if (raise !== null && epoch >= raise.epoch) epochs.assign(raise.epoch, raise.startOffset);
      raise = epoch > (epochs.latestEpoch() ?? -1) && segment.canHold(startOffset) ? { epoch, startOffset } : null;
      return true;
    });
    segment.context.openSegments.touch(segment);
  }
  // The compiler does not see that a callback has set it.
  const last = raise as { epoch: LeaderEpoch; startOffset: Offset } | null;
  if (last !== null) epochs.assign(last.epoch, last.startOffset);
}

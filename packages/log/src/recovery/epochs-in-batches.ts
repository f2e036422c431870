/**
 * Validates the leader epoch checkpoint against a log's batches, and rebuilds it from them if necessary.
 */
import { sometimes, type LeaderEpoch, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch } from '@jackdaw/protocol';
import type { EpochEntry, LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';

/**
 * Whether each checkpointed epoch starts at a batch with that epoch. The file has no checksum, so corruption must be detected
 * this way (B6).
 */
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
 * Whether the batches around `startOffset` confirm the entry. A single mismatch is blamed on the batch, since its CRC does not
 * cover the epoch. The epoch at the log start offset may have begun earlier, even in the middle of a batch.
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
  return wrong < 2;
}

/**
 * Rebuilds the epoch cache from the batches in the log's leading segments, when the checkpoint is unusable (B6). Returns the
 * first segment that could not be read to its end, or null. The epochs from that segment on must not be used.
 */
export async function rebuildEpochs(epochs: LeaderEpochCache, segments: readonly Segment[]): Promise<Segment | null> {
  sometimes('log: leader epochs rebuilt from the batches');
  epochs.clear();
  // An epoch increase counts only if the next batch confirms it, because the field may be corrupt.
  let raise: { epoch: LeaderEpoch; startOffset: Offset } | null = null;
  let damaged: Segment | null = null;
  for (const segment of segments) {
    const range = { start: 0, end: segment.sizeBytes, verifyCrc: false };
    const end = await segment.whilePinned(() =>
      scanBatches(segment.context.fs, segment.file(), range, (bytes, position) => {
        const epoch = batchLeaderEpoch(bytes, position);
        if (raise !== null && epoch >= raise.epoch) epochs.assign(raise.epoch, raise.startOffset);
        // Start the first epoch entry at the first batch, even if that batch's epoch is corrupt. Reads do not check the epoch of
        // a batch that no entry covers.
        const startOffset = (epochs.entries.length === 0 ? raise?.startOffset : null) ?? batchBaseOffset(bytes, position);
        raise = epoch > (epochs.latestEpoch() ?? -1) && segment.canHold(startOffset) ? { epoch, startOffset } : null;
        return true;
      }),
    );
    if (end < range.end) damaged ??= segment;
  }
  // TypeScript's narrowing does not see the assignment in the callback.
  const last = raise as { epoch: LeaderEpoch; startOffset: Offset } | null;
  if (last !== null) epochs.assign(last.epoch, last.startOffset);
  return damaged;
}

/**
 * Repairs corrupt leader epochs in the only replica that is eligible to lead (B3).
 *
 * A batch's CRC does not cover its leader epoch, so the records are intact but their epoch is unknown. The replica stamps them
 * with the epoch in which it is about to lead, as if it had just appended them. No other broker writes in that epoch, so no
 * divergent log can appear to match this one (A4).
 */

import { sometimes, type BytePosition, type LeaderEpoch, type Offset } from '@jackdaw/base';
import { batchLastOffset, leaderEpochPosition } from '@jackdaw/protocol';
import { writeFully } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { DurableEnd } from '../flush/durable-end.ts';
import type { RecoveryPoint } from '../flush/recovery-point.ts';
import type { TailCache } from '../reading/tail-cache.ts';
import { scanHeadersNow } from '../segment/batch-scanner.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';

export interface RepairedLog {
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly tail: TailCache;
  readonly durable: DurableEnd;
  readonly recoveryPoint: RecoveryPoint;
}

/**
 * Writes `epoch` into every batch header from `offset`, which must be a batch boundary, and updates the epoch cache. The caller
 * must sync afterwards. The scan of a segment stops at a batch with any other header corruption. Throws StorageError.
 */
export function repairEpochs(log: RepairedLog, offset: Offset, epoch: LeaderEpoch): void {
  const { segments } = log;
  segments.swap?.finishNow();
  log.recoveryPoint.lower(offset);
  segments.truncations++;
  log.durable.lowerTo(offset);
  log.tail.truncateTo(offset);
  for (const segment of segments.all.slice(segments.indexFor(offset))) repairSegment(segment, offset, epoch);
  log.epochs.assign(epoch, offset);
  sometimes('log: damaged epochs repaired');
}

function repairSegment(segment: Segment, offset: Offset, epoch: LeaderEpoch): void {
  const { fs } = segment.context;
  const start = segment.isActive ? segment.indexes.positionBefore(offset) : 0;
  const damaged: BytePosition[] = [];
  scanHeadersNow(fs, segment.file(), { start, end: segment.sizeBytes }, (bytes, position, filePosition) => {
    if (batchLastOffset(bytes, position) >= offset) damaged.push(filePosition);
    return true;
  });
  const field = new Uint8Array(4);
  new DataView(field.buffer).setInt32(0, epoch);
  for (const position of damaged) writeFully(fs, segment.file(), [field], position + leaderEpochPosition);
}

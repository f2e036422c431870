/**
 * Ends a log after its last valid batch: collects the evidence, asks `verdict.ts` what it means, and removes the rest.
 *
 * Damage is reported, and whatever the verdict keeps is made durable, before the truncation destroys the evidence.
 */
import { assert, sometimes, type BytePosition, type Offset } from '@jackdaw/base';
import { deletedSuffix, logSuffix, segmentSuffixes } from '../files/file-names.ts';
import { salvagePath, saveSegmentEnd, saveSyncedOffset } from '../files/salvage-files.ts';
import { isTornBatch } from '../segment/damage-search.ts';
import { hasValidBatch } from '../segment/next-batch.ts';
import { saveOffsetIndex } from '../segment/saved-offset-indexes.ts';
import { saveTransactionIndex } from '../segment/saved-transactions.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';
import type { LoadOptions } from './load-options.ts';
import type { RecoveryReport } from './recovery-report.ts';
import { endOfIntactBatches, type KnownSyncs } from './synced-segments.ts';
import { keepRemains } from './unsynced-remains.ts';
import { judge, type Evidence, type Finding, type Verdict } from './verdict.ts';

/** The parts of a log that is being loaded which a cut uses. */
export interface CutLog {
  readonly options: LoadOptions;
  readonly segments: SegmentList;
  readonly synced: KnownSyncs;
  readonly report: RecoveryReport;
}

/** The place at which a scan has stopped. */
export interface ValidEnd {
  readonly cause: 'invalidBatch' | 'segmentGap' | 'emptiedSegment';
  /** The last segment that stays in the log. */
  readonly segment: Segment;
  /** The position and the offset after its last valid batch. */
  readonly position: BytePosition;
  readonly offset: Offset;
}

/** Rejects with StorageError. That includes a disk too full for what must be kept, in which case nothing has been removed. */
export async function cutLog(log: CutLog, end: ValidEnd): Promise<Verdict> {
  const { options, segments, synced, report } = log;
  const { fs, directory } = options.context;
  const { segment, position, offset } = end;
  const later = segments.all.slice(segments.indexFor(segment.baseOffset) + 1);
  const evidence = await collectEvidence(log, end, later);
  const verdict = judge(evidence);
  const isSalvaged = verdict.remains === 'salvage';
  assert(isSalvaged || offset >= synced.offset, 'recovery never discards a synced record (B3)', offset);
  const hasTail = position < segment.sizeBytes;
  if (verdict.isDamage) {
    if (hasTail) sometimes('log: damage in the middle found by recovery');
    report.wasCutInTheMiddle = true;
    options.onDamage?.();
  } else if (hasTail) sometimes('log: torn end cut');
  if (isSalvaged) await saveSalvageEnd(log);
  if (isSalvaged && hasTail) {
    const origin = { baseOffset: offset, originalPosition: position };
    await segment.whilePinned(() => saveSegmentEnd(fs, directory.path, { file: segment.file(), ...origin }));
  }
  if (verdict.remains === 'copy') {
    const restoredEnd = evidence.isJournaled ? (options.journaled?.to ?? 0) : 0;
    report.kept = await keepRemains({ last: segment, position, endOffset: offset, dropped: later, restoredEnd });
  }
  dropSegments(log, segments.count - later.length, isSalvaged);
  report.truncatedBytes += segment.sizeBytes - position;
  if (hasTail) segment.truncateTo(position, segment.indexes);
  return verdict;
}

async function collectEvidence({ options, synced }: CutLog, end: ValidEnd, [next]: readonly Segment[]): Promise<Evidence> {
  const { hadCleanShutdown, isDurableOffsetUnknown, journaled } = options;
  const { cause, segment, position, offset } = end;
  const isGap = cause === 'segmentGap';
  const [following, start] = isGap && next !== undefined ? [next, 0] : [segment, position];
  return {
    finding: await findingAt(end),
    isSegmentSynced: hadCleanShutdown || (isGap ? offset : segment.baseOffset) < synced.segmentsEnd,
    isRecordSynced: offset < synced.offset,
    isDurableOffsetUnknown,
    isJournaled: journaled !== undefined && offset >= journaled.from && offset <= journaled.to,
    hasLaterSegment: next !== undefined,
    hasLaterBatch: await following.whilePinned(() => hasValidBatch(following.indexedLog(), start)),
  };
}

async function findingAt({ cause, segment, position, offset }: ValidEnd): Promise<Finding> {
  if (cause !== 'invalidBatch') return cause;
  const isTorn = await segment.whilePinned(() => isTornBatch(segment.indexedLog(), position, offset));
  return isTorn ? 'tornBatch' : 'corruptBatch';
}

/**
 * Saves the offset below which the salvage must treat a gap as damage, even if it looks like a torn write. If no checkpoint shows
 * where the durable records ended, every intact batch counts.
 */
async function saveSalvageEnd({ options, segments, synced }: CutLog): Promise<void> {
  const { context, hadCleanShutdown, recoveryPoint, isDurableOffsetUnknown } = options;
  const isEndUnknown = hadCleanShutdown ? recoveryPoint === 0 : isDurableOffsetUnknown;
  const intactEnd = isEndUnknown ? await endOfIntactBatches(segments.active) : 0;
  saveSyncedOffset(context.fs, context.directory.path, Math.max(synced.offset, intactEnd));
}

/** Removes the segments from `index` onward, last first, so that a crash leaves a prefix of the log. */
export function dropSegments({ segments, report }: CutLog, index: number, isSalvaged: boolean): void {
  const { fs, directory } = segments.context;
  // Save the indexes for the salvage, including those of the preceding segment, which is about to be truncated.
  for (const { baseOffset } of isSalvaged ? segments.all.slice(Math.max(0, index - 1)) : []) {
    saveTransactionIndex(fs, directory.path, baseOffset);
    saveOffsetIndex(fs, directory.path, baseOffset);
  }
  const dropped = segments.removeFrom(index).toReversed();
  for (const segment of dropped) {
    report.deletedSegments++;
    report.truncatedBytes += segment.sizeBytes;
    segment.markDeleted();
    for (const suffix of segmentSuffixes) {
      const path = segment.path(suffix);
      const kept = salvagePath(directory.path, { baseOffset: segment.baseOffset, originalPosition: 0 });
      if (fs.stat(path) !== null) fs.rename(path, isSalvaged && suffix === logSuffix ? kept : path + deletedSuffix);
    }
  }
  if (dropped.length > 0) sometimes('log: segments after a truncation deleted');
  if (dropped.length > 0) directory.syncNow();
}

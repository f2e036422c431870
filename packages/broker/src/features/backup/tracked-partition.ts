/**
 * The backup leader's record of one partition: its extents (uploaded offset ranges), and what must be uploaded to reach a cut.
 *
 * Usually that is just the new records. Extents are dropped and uploaded again if they do not match the leader's log after an
 * unclean election, or if compaction has made them unsafe or wasteful.
 *
 * For the extents that this backup leader has uploaded, leader epochs reveal a mismatch. That does not hold for extents that it
 * finds in the store: if the cluster's disks were restored from an older copy, the same epochs are used again for other records.
 * Such extents are trusted only once the log is found to contain their last batch.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import type { ArrivalMark } from '@jackdaw/log';
import type { TopicConfig } from '@jackdaw/metadata';
import { ErrorCode, errorName, uploadOutcomes } from '@jackdaw/protocol';
import { endOffsetOf, sizeOfExtents, type Bundle, type Extent, type PartitionBackup } from './points/catalog.ts';
import type { CutPartition } from './take-cut.ts';
import type { UploadRange, UploadResult } from './upload-ranges.ts';

export type CompactionConfig = Pick<TopicConfig, 'isCompacting' | 'deleteRetentionMs'>;

/** A compacted partition is uploaded again when its backup is this much larger than twice its log. */
const compactionSlackBytes = 1024 * 1024;

export class TrackedPartition implements PartitionBackup {
  readonly topicId: string;
  readonly partition: number;
  leaderEpoch: LeaderEpoch;
  startOffset: Offset;
  mayBeCompacted: boolean;
  extents: Extent[];
  arrivalMarks: readonly ArrivalMark[];
  /** Set after records were deleted before they could be uploaded. The partition is then uploaded before the others. */
  isUrgent = false;
  /** Set when extents were dropped because the log has different records at their offsets. Cleared once that has been logged. */
  hasDiverged = false;
  /**
   * A time at which compaction had not yet reached any tombstone or transaction marker that the extents depend on. All of those
   * therefore stay in the log for at least `delete.retention.ms` after this time.
   */
  #safeSinceMs: number;
  /** Whether all extents were uploaded for the current cut, with compaction paused. */
  #isFresh = false;
  /** False while the extents are those of a point in the store, and have not been compared with the log. */
  #isConfirmed = false;

  constructor(
    { topicId, partition, leaderEpoch, startOffset, mayBeCompacted, extents, arrivalMarks }: PartitionBackup,
    timeMs: number,
  ) {
    this.topicId = topicId;
    this.partition = partition;
    this.leaderEpoch = leaderEpoch;
    this.startOffset = startOffset;
    this.mayBeCompacted = mayBeCompacted;
    this.extents = [...extents];
    this.arrivalMarks = arrivalMarks;
    this.#safeSinceMs = timeMs;
  }

  /** Drops the extents that a point at this cut does not need. */
  onCut(cut: CutPartition, config: CompactionConfig): void {
    this.#isFresh = false;
    // A lost manifest takes its arrival times with it, but the backup still has those records.
    const reportedFrom = cut.isTierLost ? (cut.arrivalMarks[0]?.offset ?? Infinity) : 0;
    this.arrivalMarks = [...this.arrivalMarks.filter(({ offset }) => offset < reportedFrom), ...cut.arrivalMarks];
    // If the disks were restored from an older copy, the log may again have records that were deleted or compacted before the
    // stored extents were uploaded. The extents would lack those records, so upload everything again.
    const mayLackRecords = cut.startOffset < this.startOffset || (this.mayBeCompacted && !config.isCompacting);
    if (!this.#isConfirmed && mayLackRecords) this.extents = [];
    this.mayBeCompacted ||= config.isCompacting;
    if (endOffsetOf(this) > cut.endOffset) {
      this.hasDiverged = true;
      this.#rewind(cut, cut.endOffset);
    }
    // Never lower the start offset, although a new leader may have an earlier log start offset than its predecessor.
    this.startOffset = Math.max(this.startOffset, cut.startOffset);
    if ((this.extents[0]?.endOffset ?? Infinity) <= this.startOffset) {
      this.extents = this.extents.filter(({ endOffset }) => endOffset > this.startOffset);
    }
    if (config.isCompacting && sizeOfExtents(this.extents) > 2 * cut.sizeBytes + compactionSlackBytes) this.extents = [];
  }

  /**
   * Drops all extents if they may have records that compaction has erased from the log, and one was uploaded for the point
   * `oldSequence` or earlier. Without that, every new point would refer to the erased records until the backup had doubled.
   */
  forgetErasedRecords(cut: CutPartition, oldSequence: number): void {
    const isOld = this.extents.some(({ bundle }) => bundle.sequence <= oldSequence);
    if (isOld && sizeOfExtents(this.extents) !== cut.sizeBytes) this.extents = [];
  }

  /** Returns the next offset range to upload, or null once the uploaded extents reach the cut's end offset. */
  nextRange(cut: CutPartition, config: CompactionConfig, cutMs: number, nowMs: number): UploadRange | null {
    const { topicId, partition, leaderEpoch, endOffset: toOffset } = cut;
    const last = this.extents.at(-1);
    if (last === undefined) {
      this.leaderEpoch = leaderEpoch;
      this.startOffset = cut.startOffset;
      this.mayBeCompacted = config.isCompacting;
      this.#safeSinceMs = cutMs;
      this.#isFresh = true;
      this.#isConfirmed = true;
    }
    const fromOffset = endOffsetOf(this);
    const previousEpoch = last === undefined || this.leaderEpoch === leaderEpoch ? -1 : last.lastEpoch;
    const previousCrc = last === undefined || this.#isConfirmed ? -1 : last.lastBatchCrc;
    if (fromOffset === toOffset && previousEpoch < 0 && previousCrc < 0) {
      this.#safeSinceMs = cutMs;
      return null;
    }
    // A compacted range is acceptable only while its tombstones cannot have expired. Use half of `delete.retention.ms`, to leave
    // a margin for differences between the brokers' clocks (H9).
    const allowsCompacted = this.#isFresh || nowMs - this.#safeSinceMs < config.deleteRetentionMs / 2;
    return { topicId, partition, leaderEpoch, fromOffset, toOffset, previousEpoch, previousCrc, allowsCompacted };
  }

  /** Applies the result of `nextRange`. Returns the reason if the partition cannot reach the cut, and otherwise null. */
  onResult(cut: CutPartition, range: UploadRange, result: UploadResult, bundles: readonly Bundle[]): string | null {
    const name = `${cut.topicName}-${cut.partition}`;
    switch (result.outcome) {
      case uploadOutcomes.uploaded: {
        const extent = extentOf(range, result, bundles, 0);
        if (extent !== null) this.extents.push(extent);
        this.leaderEpoch = cut.leaderEpoch;
        this.#isConfirmed = true;
        return null;
      }
      case uploadOutcomes.diverged:
        // Do not report a divergence for a compacted log. There the usual cause is that compaction has changed the backup's last
        // batch.
        this.hasDiverged ||= !this.mayBeCompacted;
        this.#rewind(cut, range.fromOffset - 1);
        return null;
      case uploadOutcomes.compacted:
        if (this.#isFresh) return `partition ${name} has no batch at offset ${range.fromOffset}`;
        this.extents = [];
        return null;
      case uploadOutcomes.deleted:
        this.isUrgent = true;
        return `records of partition ${name} were deleted before they were uploaded`;
      default:
        if (cut.isTierLost && result.errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
          const problem = `has a gap, and the backup lacks offset ${range.fromOffset}`;
          return `the tier of partition ${name} ${problem}; see \`jackdaw cluster health\``;
        }
        if (cut.isTierLost && result.errorCode === ErrorCode.OFFSET_NOT_AVAILABLE) {
          const problem = `has lost its manifest, and the backup lacks offset ${range.fromOffset}`;
          return `the tier of partition ${name} ${problem}; restore the manifest, or turn the topic's tier off`;
        }
        return `partition ${name} cannot be read from offset ${range.fromOffset} (${errorName(result.errorCode)})`;
    }
  }

  /** Drops the extents that end after `offset`, so that their records are uploaded again. */
  dropAfter(offset: Offset): void {
    this.extents = this.extents.filter(({ endOffset }) => endOffset <= offset);
    this.distrustCompaction();
  }

  /** Stops accepting compacted ranges. If the next records to upload have been compacted, the whole log is uploaded again. */
  distrustCompaction(): void {
    this.#safeSinceMs = 0;
  }

  /**
   * Drops the extents after `offset`, where the log has diverged from the backup. All extents are dropped in two cases:
   * - An unclean election has lowered the log start offset, so the backup lacks the first records.
   * - The log may be compacted. The earlier extents may then lack records that only the dropped extents had replaced.
   */
  #rewind(cut: CutPartition, offset: Offset): void {
    this.dropAfter(offset);
    if (cut.startOffset < this.startOffset || this.mayBeCompacted) this.extents = [];
  }
}

/** Returns the extent that describes an uploaded range, or null if the range was empty. */
export function extentOf(range: UploadRange, result: UploadResult, bundles: readonly Bundle[], level: number): Extent | null {
  const { endOffset, lastEpoch, lastBatchCrc, position, sizeBytes, crc } = result;
  const bundle = bundles[result.bundle];
  if (bundle === undefined) return null;
  return { baseOffset: range.fromOffset, endOffset, lastEpoch, lastBatchCrc, bundle, position, sizeBytes, crc, level };
}

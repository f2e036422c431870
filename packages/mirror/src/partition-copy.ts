/**
 * The mirroring state of one partition, and the handling of its fetch responses.
 *
 * Mirroring must stop if the source's log has diverged from what was copied. To detect that, the last local batch is compared
 * with the source's at startup, after every interruption, and when the source's leader epoch changes. Each fetch also carries
 * the last fetched epoch, as a follower's does (KIP-595), but Kafka before 2.7 ignores it. The local log is never truncated
 * automatically.
 */
import { assert } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchCrc,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordsCount,
  eachBatch,
  ErrorCode,
  type FetchResponse,
} from '@jackdaw/protocol';
import { emptyBatches, fitBatches } from './fit-batches.ts';
import type { CopiedPartition } from './host.ts';

export type FetchedPart = FetchResponse['responses'][number]['partitions'][number];

/** `errorCode` comes from the source cluster, so this release may not know it. */
export type TakeResult =
  | { readonly kind: 'handled'; readonly appendedBytes: number }
  | { readonly kind: 'failed'; readonly errorCode: number };

export interface CopyProgress {
  /** The source's high watermark, or −1 before the first response. */
  readonly sourceEnd: number;
  /** The latest timestamp among the copied records, or −1 if there are none. */
  readonly timestamp: number;
  /** The error that stopped mirroring, or null. */
  readonly problem: string | null;
  readonly isFinished: boolean;
}

/** Fetching pauses while this many appended bytes are not yet replicated. */
const maxUnreplicatedBytes = 4 * 1024 * 1024;
/** Mirroring stops after this many consecutive corrupt responses. A single one may have been corrupted in transit. */
const maxCorruptResponses = 3;
/**
 * After this many responses that end before the last local batch, ListOffsets is used to check for data loss. A new source
 * leader may briefly report a stale high watermark.
 */
const maxEmptyEnds = 2;
/**
 * How long a promotion waits for an open transaction. This exceeds the time that Kafka needs by default to replace a failed
 * coordinator, which then writes the markers.
 */
const markerTimeoutMs = 15_000;
/** One Metadata response does not prove that the source lacks a partition, because the source broker may lag behind. */
const absencesToConfirm = 5;

export class PartitionCopy {
  readonly partition: CopiedPartition;
  isFetching = false;
  /** The monotonic time before which the partition must not be fetched. */
  backoffUntilMs = 0;
  /** The time of the last successful fetch response. */
  lastResponseMs = Number.NEGATIVE_INFINITY;
  /** The end that the source's consumers can see. It is tracked only for a delayed partition. */
  sourceVisibleEnd = 0;
  #sourceEnd = -1;
  #timestamp = -1;
  #problem: string | null = null;
  /** The source's leader epoch in the last fetched batch, or −1 before the first one. */
  #sourceEpoch = -1;
  /** The source leader epoch that triggered the last comparison. */
  #comparedFor = -1;
  /** The number of consecutive responses whose high watermark did not cover the last local batch. */
  #emptyEnds = 0;
  /** The last local batch while it awaits comparison with the source's, otherwise null. */
  #toCompare: Uint8Array | null = null;
  /** The source's log start offset, learned after an OFFSET_OUT_OF_RANGE error. */
  #sourceStart = 0;
  #ready: Promise<void> | null = null;
  #unreplicatedBytes = 0;
  /** The number of consecutive corrupt responses. */
  #corruptResponses = 0;
  /**
   * True if the last response indicated that the copy has caught up. This must be confirmed with ListOffsets, because a new
   * leader's high watermark may be stale (KIP-207).
   */
  seemsComplete = false;
  #hasOpenTransaction = false;
  /** The number of consecutive Metadata responses in which the source topic lacked this partition. */
  #absences = 0;
  /** When a promotion started to wait for an open transaction. */
  #awaitedSinceMs: number | null = null;
  readonly #onRoom: () => void;

  /** `onRoom` is called when replication has caught up enough for fetching to resume. */
  constructor(partition: CopiedPartition, onRoom: () => void) {
    this.partition = partition;
    this.#onRoom = onRoom;
  }

  get progress(): CopyProgress {
    return {
      sourceEnd: this.#sourceEnd,
      timestamp: this.#timestamp,
      problem: this.#problem,
      isFinished: this.partition.isFinished,
    };
  }

  /** Whether the partition can be fetched now. */
  get isDue(): boolean {
    const isBusy = this.isFetching || this.#unreplicatedBytes >= maxUnreplicatedBytes;
    return !isBusy && this.#problem === null && this.partition.mayAppend && !this.partition.isEnding;
  }

  /**
   * Whether a promotion should keep waiting for an open transaction, whose commit may have been accepted before its marker is
   * written.
   */
  awaitsTransaction(nowMs: number): boolean {
    if (!this.#hasOpenTransaction) return false;
    this.#awaitedSinceMs ??= nowMs;
    return nowMs - this.#awaitedSinceMs < markerTimeoutMs;
  }

  /** Forces the last batch to be compared again, because the source's log may have changed. */
  revalidate(): void {
    this.#ready = null;
    this.#absences = 0;
  }

  /** Records whether the source topic has this partition. Returns true once it is certain that it does not. */
  onSourceMetadata(hasPartition: boolean): boolean {
    this.#absences = hasPartition ? 0 : this.#absences + 1;
    if (this.#absences < absencesToConfirm) return false;
    this.#sourceEnd = 0;
    return true;
  }

  /**
   * Reads the end of the local log, which previous leaders may have written. The result is cached until the next revalidation.
   */
  prepare(): Promise<void> {
    this.#ready ??= this.#readEnd().catch((error: unknown) => {
      this.#ready = null;
      throw error;
    });
    return this.#ready;
  }

  async #readEnd(): Promise<void> {
    const last = await this.partition.lastBatch();
    this.#toCompare = last === null || batchRecordsCount(last, 0) === 0 ? null : last;
    if (last !== null) this.#timestamp = Math.max(this.#timestamp, batchMaxTimestamp(last, 0));
  }

  /** The fetch offset and last fetched epoch for the next request. Valid after `prepare`. */
  get position(): { readonly fetchOffset: number; readonly lastFetchedEpoch: number } {
    const { logEndOffset } = this.partition;
    const fetchOffset = this.#toCompare === null ? Math.max(logEndOffset, this.#sourceStart) : logEndOffset - 1;
    return { fetchOffset, lastFetchedEpoch: this.#sourceEpoch };
  }

  /** Appends the fetched records, or stops mirroring if the response shows a permanent problem. */
  take(part: FetchedPart): TakeResult {
    this.seemsComplete = false;
    // Discard the response. The records are fetched again once appends are allowed.
    if (!this.partition.mayAppend || this.partition.isEnding) return { kind: 'handled', appendedBytes: 0 };
    switch (part.errorCode) {
      case ErrorCode.NONE:
        return { kind: 'handled', appendedBytes: this.#takeRecords(part) };
      case ErrorCode.TOPIC_AUTHORIZATION_FAILED:
        this.#problem = `the mirror is not authorized to read the source topic ${this.partition.sourceTopic}`;
        return { kind: 'handled', appendedBytes: 0 };
      case ErrorCode.CLUSTER_AUTHORIZATION_FAILED:
        this.#problem =
          `the source topic ${this.partition.sourceTopic} has jackdaw.delivery.delay.ms: to copy its delayed records, ` +
          'the mirror needs CLUSTER_ACTION on the source cluster';
        return { kind: 'handled', appendedBytes: 0 };
      default:
        return { kind: 'failed', errorCode: part.errorCode };
    }
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE. If the source's log starts after the local log end, the records in between are lost, and empty
   * batches fill the gap.
   */
  onOutOfRange(sourceStart: number): void {
    const { partition } = this;
    const { logEndOffset: endOffset, logStartOffset } = partition;
    if (!partition.isLeader) return;
    if (sourceStart < endOffset) {
      this.#problem = `the source no longer has offset ${endOffset - 1}, which was copied`;
      return;
    }
    // The source's first batch may start below its log start offset, so the gap is filled only once that batch arrives.
    const from = Math.max(endOffset, this.#sourceStart);
    this.#sourceStart = sourceStart;
    this.#toCompare = null;
    this.#sourceEpoch = -1;
    if (endOffset > logStartOffset) this.lostOffsets += Math.max(0, sourceStart - from);
  }

  /** True if the source may have lost records that were copied. Only ListOffsets can confirm that (KIP-207). */
  get mayLackRecords(): boolean {
    return this.#emptyEnds >= maxEmptyEnds;
  }

  onSourceEnd(offset: number): void {
    this.#emptyEnds = 0;
    if (offset < this.partition.logEndOffset) this.#problem = lostFrom(offset);
  }

  /** The number of offsets that the source deleted before they were copied. */
  lostOffsets = 0;

  /** Clears the error, so that the next fetch checks whether it persists. */
  retry(): void {
    this.#problem = null;
  }

  /** Counts a corrupt response. Returns true if the corruption is persistent. */
  onCorruptResponse(): boolean {
    this.#corruptResponses++;
    return this.#corruptResponses >= maxCorruptResponses;
  }

  fail(problem: string): void {
    this.#problem = problem;
  }

  #takeRecords(part: FetchedPart): number {
    const { partition } = this;
    // This can be below the local log end, because a new leader's high watermark may be stale.
    this.#sourceEnd = part.highWatermark;
    const { divergingEpoch, highWatermark, lastStableOffset, records } = part;
    this.#hasOpenTransaction = lastStableOffset >= 0 && lastStableOffset < highWatermark;
    if (divergingEpoch.epoch >= 0) {
      this.#problem = lostFrom(divergingEpoch.endOffset);
      return 0;
    }
    const bytes = records ?? new Uint8Array(0);
    if (!this.#hasSameEnd(bytes, highWatermark)) return 0;
    // Read the source's epoch first, because appending overwrites it with the local one.
    let sourceEpoch = this.#sourceEpoch;
    for (const position of eachBatch(bytes)) sourceEpoch = batchLeaderEpoch(bytes, position);
    let appended = 0;
    const { leaderEpoch } = partition;
    // The source has deleted all its records. Fill the gap up to its log start offset.
    if (bytes.length === 0 && highWatermark === this.#sourceStart) {
      for (const batch of emptyBatches({ endOffset: partition.logEndOffset, leaderEpoch }, highWatermark)) this.#append(batch);
    }
    for (const batches of fitBatches(bytes, { endOffset: partition.logEndOffset, leaderEpoch })) {
      this.#append(batches);
      appended += batches.length;
    }
    this.#sourceEpoch = sourceEpoch;
    this.#corruptResponses = 0;
    // Ignore a log start offset beyond the high watermark, so that a faulty response cannot delete data.
    const isStart = part.logStartOffset <= highWatermark && part.logStartOffset > partition.logStartOffset;
    if (isStart) partition.deleteBefore(part.logStartOffset);
    // The local log start offset can lag, because records must be replicated before they can be deleted.
    const hasSameStart = !isStart || partition.logStartOffset >= part.logStartOffset;
    this.seemsComplete = partition.logEndOffset === highWatermark && bytes.length === 0 && hasSameStart;
    return appended;
  }

  /** Checks that the source's log has not diverged from the local log. Returns false if the response must not be appended. */
  #hasSameEnd(bytes: Uint8Array, highWatermark: number): boolean {
    const local = this.#toCompare;
    if (local === null) return !this.#isByNewLeader(bytes);
    const lastOffset = batchLastOffset(local, 0);
    const position = firstThatReaches(bytes, lastOffset);
    // The response does not contain the batch to compare, so wait for another one.
    if (position < 0) {
      this.#emptyEnds = highWatermark <= lastOffset ? this.#emptyEnds + 1 : 0;
      return false;
    }
    this.#emptyEnds = 0;
    const isSame = this.partition.isCompacted
      ? mayBeCompacted(bytes.subarray(position), local)
      : batchCrc(bytes, position) === batchCrc(local, 0);
    if (isSame) this.#toCompare = null;
    else this.#problem = `the source's batch at offset ${lastOffset} differs from the one that was copied`;
    return isSame;
  }

  /**
   * Detects a new source leader, which may have lost records that were already copied. If so, the last batch is compared again.
   */
  #isByNewLeader(bytes: Uint8Array): boolean {
    const next = firstThatReaches(bytes, this.partition.logEndOffset);
    if (next < 0 || this.#sourceEpoch < 0) return false;
    const epoch = batchLeaderEpoch(bytes, next);
    if (epoch === this.#sourceEpoch || epoch === this.#comparedFor) return false;
    this.#comparedFor = epoch;
    this.revalidate();
    return true;
  }

  #append(batches: Uint8Array): void {
    const { partition } = this;
    assert(this.#toCompare === null, 'nothing is appended before the last batch has been compared with the source');
    partition.append(batches);
    for (const position of eachBatch(batches)) {
      this.#timestamp = Math.max(this.#timestamp, batchMaxTimestamp(batches, position));
    }
    this.#unreplicatedBytes += batches.length;
    partition.whenReplicated(partition.logEndOffset, () => {
      const wasFull = this.#unreplicatedBytes >= maxUnreplicatedBytes;
      this.#unreplicatedBytes -= batches.length;
      assert(this.#unreplicatedBytes >= 0, 'an append is reported as replicated once', this.#unreplicatedBytes);
      if (wasFull && this.#unreplicatedBytes < maxUnreplicatedBytes) this.#onRoom();
    });
  }
}

function lostFrom(offset: number): string {
  return `the source has lost records from offset ${offset} on, which were copied`;
}

/** Returns the position of the first batch whose last offset is at least `offset`, or −1. */
function firstThatReaches(bytes: Uint8Array, offset: number): number {
  for (const position of eachBatch(bytes)) if (batchLastOffset(bytes, position) >= offset) return position;
  return -1;
}

/** Whether the source's batch could be the local batch after compaction, which removes records and whole batches. */
function mayBeCompacted(source: Uint8Array, local: Uint8Array): boolean {
  if (batchCrc(source, 0) === batchCrc(local, 0)) return true;
  const records = batchRecordsCount(source, 0);
  if (records === 0 || batchBaseOffset(source, 0) > batchLastOffset(local, 0)) return true;
  const kept = [batchBaseOffset, batchLastOffset, batchProducerId, batchProducerEpoch, batchBaseSequence];
  const isNewer = records === batchRecordsCount(local, 0) && batchMaxTimestamp(source, 0) > batchMaxTimestamp(local, 0);
  return !isNewer && kept.every((fieldOf) => fieldOf(source, 0) === fieldOf(local, 0));
}

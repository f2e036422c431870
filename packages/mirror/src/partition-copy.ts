/**
 * The mirroring state of one partition, and the handling of its fetch responses.
 *
 * Mirroring must stop if the source's log has diverged from what was copied. To detect that, the last local batch is compared
 * with the source's at startup, after every interruption, and when the source's leader epoch changes. Each fetch also carries
 * the last fetched epoch, as a follower's does (KIP-595), but Kafka before 2.7 ignores it. The local log is never truncated
 * automatically.
 */
import { assert, maxOf, minOf, type Clock } from '@jackdaw/base';
import {
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchRecordsCount,
  eachBatch,
  ErrorCode,
  type DescribeMirrorsResponse,
  type FetchResponse,
} from '@jackdaw/protocol';
import { emptyBatches, fitBatches } from './fit-batches.ts';
import type { CopiedPartition } from './host.ts';
import { firstThatReaches, isSameBatch } from './same-batch.ts';
import { SourceContact } from './source-contact.ts';

export type FetchedPart = FetchResponse['responses'][number]['partitions'][number];

/** `errorCode` comes from the source cluster, so this release may not know it. */
export type TakeResult =
  | { readonly kind: 'handled'; readonly appendedBytes: number }
  | { readonly kind: 'failed'; readonly errorCode: number };

/** A partition's entry in a DescribeMirrors response. In every numeric field, −1 means unknown. */
export type CopyProgress = DescribeMirrorsResponse['mirrors'][number]['topics'][number]['partitions'][number];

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
 * How long a partition that is finishing waits for an open transaction, which the operator has accepted or which began at the
 * last moment. This exceeds the time that Kafka needs by default to replace a failed coordinator, which then writes the markers.
 */
const markerTimeoutMs = 15_000;
/**
 * How many consecutive Metadata responses must omit a partition before the source is taken to lack it. One is not enough, because
 * a source broker's metadata may lag.
 */
const absencesToConfirm = 5;
/** After this long without a response, the source's log may have changed, so the last batch is compared again. */
const trustedMs = 10_000;
/** How long a replica that the source's leader has suggested is used, as with a consumer's `metadata.max.age.ms`. */
const readReplicaMs = 300_000;

export class PartitionCopy {
  readonly partition: CopiedPartition;
  isFetching = false;
  /** The monotonic time before which the partition must not be fetched. */
  backoffUntilMs = 0;
  /** The end that the source's consumers can see. It is tracked only for a delayed partition. */
  sourceVisibleEnd = 0;
  readonly #contact = new SourceContact();
  #timestamp = -1;
  #problem: string | null = null;
  /** True if the error can be fixed only by copying the topic again from scratch, so that the partition is not retried. */
  #needsRecopy = false;
  /**
   * True if the last response contained only the batch that was refetched for the divergence check. That check is then not
   * repeated, or a throttled mirror would refetch the same batch forever.
   */
  #hasOnlyCompared = false;
  #readReplica: { readonly nodeId: number; readonly untilMs: number } | null = null;
  /** The source's leader epoch in the last fetched batch, or −1 before the first one. */
  #sourceEpoch = -1;
  /** The source leader epoch that triggered the most recent divergence check of the last local batch. */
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
  readonly #clock: Clock;
  readonly #onRoom: () => void;

  /** `onRoom` is called when replication has caught up enough for fetching to resume. */
  constructor(partition: CopiedPartition, clock: Clock, onRoom: () => void) {
    this.partition = partition;
    this.#clock = clock;
    this.#onRoom = onRoom;
  }

  /** The error that has stopped mirroring, or null. */
  get problem(): string | null {
    return this.#problem;
  }

  progress({ isPaused }: { readonly isPaused: boolean }): CopyProgress {
    const { partition, logEndOffset, copiedEndOffset, isFinished, isEnding, mayAppend } = this.partition;
    const nowMs = this.#clock.monotonicMs();
    const lastKnownEnd = this.#contact.endOffset(logEndOffset, nowMs);
    // While the partition is not being fetched, the source's last known end offset may be outdated. Report it only if it shows
    // missing records.
    const isFetched = !isPaused && this.#problem === null && mayAppend;
    const currentEnd = isFetched || lastKnownEnd > logEndOffset ? lastKnownEnd : -1;
    const sourceEndOffset = isEnding && copiedEndOffset !== null ? Math.max(copiedEndOffset, lastKnownEnd) : currentEnd;
    const blocked = mayAppend ? null : 'too few replicas are in sync in this cluster (min.insync.replicas)';
    return {
      partition,
      logEndOffset,
      copiedEndOffset: copiedEndOffset ?? -1,
      sourceEndOffset,
      timestamp: this.#timestamp,
      lastContactAgeMs: this.#contact.ageMs(nowMs),
      lagMs: sourceEndOffset >= 0 && sourceEndOffset <= logEndOffset ? 0 : this.#lagMs(nowMs),
      sourceIdleMs: this.#contact.idleMs,
      isFinished,
      problem: isFinished ? null : (this.#problem ?? blocked ?? (isPaused || isEnding ? null : this.#contact.problem(nowMs))),
    };
  }

  /** Returns the age of the last copied record, or the time since the copy was complete if that is shorter. */
  #lagMs(nowMs: number): number {
    const { completeAsOfMs } = this.#contact;
    const ages = [
      ...(completeAsOfMs === null ? [] : [nowMs - completeAsOfMs]),
      ...(this.#timestamp < 0 ? [] : [this.#clock.wallMs() - this.#timestamp]),
    ].filter((ageMs) => ageMs >= 0);
    return ages.length === 0 ? -1 : Math.max(1, Math.round(minOf(ages)));
  }

  /** Records an error that a retry may fix. The status shows it if it persists. */
  onFailure(message: string): void {
    this.#contact.onFailure(message, this.#clock.monotonicMs());
    this.#readReplica = null;
  }

  /** The source broker that the partition's leader has suggested for fetches (KIP-392), or null. */
  get readReplica(): number | null {
    return this.#readReplica !== null && this.#clock.monotonicMs() < this.#readReplica.untilMs ? this.#readReplica.nodeId : null;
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

  revalidateIfStale(): void {
    const ageMs = this.#contact.ageMs(this.#clock.monotonicMs());
    if ((ageMs < 0 || ageMs > trustedMs) && !this.#hasOnlyCompared) this.revalidate();
  }

  /** Records whether the source topic has this partition. Returns true once it is certain that it does not. */
  onSourceMetadata(hasPartition: boolean): boolean {
    this.#absences = hasPartition ? 0 : this.#absences + 1;
    if (this.#absences < absencesToConfirm) return false;
    const nowMs = this.#clock.monotonicMs();
    this.#contact.onResponse(0, nowMs, nowMs);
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
    // Skip the divergence check if the source cannot return the last local batch, because it has deleted that batch.
    const isComparable = last !== null && batchRecordsCount(last, 0) > 0 && batchLastOffset(last, 0) >= this.#sourceStart;
    this.#toCompare = isComparable ? last : null;
    if (last !== null) this.#timestamp = Math.max(this.#timestamp, batchMaxTimestamp(last, 0));
    if (this.#contact.completeAsOfMs === null) this.#estimateCompleteness();
  }

  /**
   * Estimates when the copy last had all of the source's records, which a new leader does not know. The later of the topic's
   * creation time and its last record's timestamp is a lower bound.
   */
  #estimateCompleteness(): void {
    const wallMs = this.#clock.wallMs();
    const times = [this.partition.createdAtMs, this.#timestamp].filter((timeMs) => timeMs >= 0 && timeMs <= wallMs);
    if (times.length > 0) this.#contact.onCompleteAsOf(this.#clock.monotonicMs() - (wallMs - maxOf(times)));
  }

  /** The fetch offset and last fetched epoch for the next request. Valid after `prepare`. */
  get position(): { readonly fetchOffset: number; readonly lastFetchedEpoch: number } {
    const { logEndOffset } = this.partition;
    const fetchOffset = this.#toCompare === null ? Math.max(logEndOffset, this.#sourceStart) : logEndOffset - 1;
    return { fetchOffset, lastFetchedEpoch: this.#sourceEpoch };
  }

  /** Appends the fetched records, or stops mirroring if the response shows a permanent problem. */
  take(part: FetchedPart, sentMs: number): TakeResult {
    this.seemsComplete = false;
    // Discard the response. The records are fetched again once appends are allowed.
    if (!this.partition.mayAppend || this.partition.isEnding) return { kind: 'handled', appendedBytes: 0 };
    switch (part.errorCode) {
      case ErrorCode.NONE:
        if (part.preferredReadReplica < 0) return { kind: 'handled', appendedBytes: this.#takeRecords(part, sentMs) };
        this.#readReplica = { nodeId: part.preferredReadReplica, untilMs: this.#clock.monotonicMs() + readReplicaMs };
        return { kind: 'handled', appendedBytes: 0 };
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
    // Do not fill the gap with empty batches yet. The source's first batch may start below its log start offset, so the gap's end
    // is known only once that batch arrives.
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
    if (!this.#needsRecopy) this.#problem = null;
  }

  /** Counts a corrupt response. Returns true if the corruption is persistent. */
  onCorruptResponse(): boolean {
    this.#corruptResponses++;
    return this.#corruptResponses >= maxCorruptResponses;
  }

  fail(problem: string): void {
    this.#problem = problem;
  }

  #takeRecords(part: FetchedPart, sentMs: number): number {
    const { partition } = this;
    // The source's high watermark can be below the local log end offset, because a new source leader's value may be stale.
    this.#contact.onResponse(part.highWatermark, sentMs, this.#clock.monotonicMs());
    const { divergingEpoch, highWatermark, lastStableOffset, records } = part;
    this.#hasOpenTransaction = lastStableOffset >= 0 && lastStableOffset < highWatermark;
    if (divergingEpoch.epoch >= 0) {
      this.#problem = lostFrom(divergingEpoch.endOffset);
      return 0;
    }
    const bytes = records ?? new Uint8Array(0);
    const isComparing = this.#toCompare !== null;
    this.#hasOnlyCompared = false;
    if (!this.#hasSameEnd(bytes, highWatermark) || this.#mayHaveMissedDeletions(part, sentMs)) return 0;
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
    this.#hasOnlyCompared = isComparing && appended === 0 && partition.logEndOffset < highWatermark;
    this.#contact.onCopied(partition.logEndOffset);
    // Ignore a log start offset beyond the high watermark, so that a faulty response cannot delete data.
    const isStart = part.logStartOffset <= highWatermark && part.logStartOffset > partition.logStartOffset;
    if (isStart) partition.deleteBefore(part.logStartOffset);
    // The local log start offset can lag, because records must be replicated before they can be deleted.
    const hasSameStart = !isStart || partition.logStartOffset >= part.logStartOffset;
    this.seemsComplete = partition.logEndOffset === highWatermark && bytes.length === 0 && hasSameStart;
    return appended;
  }

  /**
   * Stops mirroring if the source has compacted records that were not copied within `delete.retention.ms`. They may have included
   * tombstones and abort markers. Without those, the copy would keep deleted keys, and the producer's next commit marker would
   * commit its aborted records.
   */
  #mayHaveMissedDeletions({ records, logStartOffset: sourceStart }: FetchedPart, sentMs: number): boolean {
    const { logStartOffset, logEndOffset, deleteRetentionMs, topic } = this.partition;
    // If all copied records have been deleted, here or at the source, a missed tombstone or abort marker cannot affect any of
    // them.
    if (logEndOffset <= Math.max(logStartOffset, sourceStart)) {
      this.#contact.onCompleteAsOf(sentMs);
      return false;
    }
    const behindMs = this.#clock.monotonicMs() - (this.#contact.completeAsOfMs ?? -Infinity);
    if (behindMs <= deleteRetentionMs || records === null || !hasMissingOffsets(records, logEndOffset)) return false;
    this.#needsRecopy = true;
    this.#problem =
      `the copy was behind for longer than delete.retention.ms (${deleteRetentionMs} ms), and compaction at the source may ` +
      `have removed tombstones or transaction markers from offset ${logEndOffset} on; copy topic ${topic} again with ` +
      'jackdaw mirror recopy';
    return true;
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
    const isSame = isSameBatch(bytes.subarray(position), local, this.partition);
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

/** Whether compaction has removed any of the batches' offsets from `from` on. */
function hasMissingOffsets(bytes: Uint8Array, from: number): boolean {
  let expected = from;
  for (const position of eachBatch(bytes)) {
    const nextOffset = batchLastOffset(bytes, position) + 1;
    if (nextOffset <= expected) continue;
    if (batchRecordsCount(bytes, position) < nextOffset - expected) return true;
    expected = nextOffset;
  }
  return false;
}

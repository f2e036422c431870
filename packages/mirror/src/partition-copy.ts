/**
 * The progress of copying one partition, and what each answer of the source means for it.
 *
 * The copy must not continue a log that has changed at the source. So it compares the last batch of the two logs: at first, after
 * each interruption, and where a new leader has written what comes next. With each fetch it sends the epoch of the last batch, as
 * followers do (KIP-595); Kafka before 2.7 ignores that. If the logs differ, the copy stops. It never truncates by itself.
 */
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

export interface CopyProgress {
  /** The end of the source's log; −1 until it has said. */
  readonly sourceEnd: number;
  /** Of the newest record that was copied; −1 while there is none. */
  readonly timestamp: number;
  /** Why the copy does not go on by itself; null: it does. */
  readonly problem: string | null;
  readonly isFinished: boolean;
}

/** Bytes that may be appended and not yet replicated; beyond that the partition waits. */
const maxUnreplicatedBytes = 4 * 1024 * 1024;
/** What is damaged once may be so on its way. */
const maxDamages = 3;
/** A new leader at the source learns within so many answers how much is committed. */
const maxEmptyEnds = 2;
/** Longer than Kafka needs by default to replace a coordinator that has died, which then writes the markers. */
const markerPatienceMs = 15_000;

export class PartitionCopy {
  readonly partition: CopiedPartition;
  isFetching = false;
  /** Not fetched before, on the monotonic clock. */
  pausedUntilMs = 0;
  /** When the source last sent something or said that there is nothing. */
  answeredMs = Number.NEGATIVE_INFINITY;
  #sourceEnd = -1;
  #timestamp = -1;
  #problem: string | null = null;
  /** Of the last batch that was fetched; −1 until there is one. */
  #sourceEpoch = -1;
  /** Of the leader because of which the logs were last compared. */
  #comparedFor = -1;
  /** Answers in a row without the last batch here, from a source that knows of no record there. */
  #emptyEnds = 0;
  /** The last batch here, until it was compared with the source's; null afterwards, and when there is none. */
  #toCompare: Uint8Array | null = null;
  /** Where the source begins, if it has said so because this log ends before. */
  #sourceStart = 0;
  #ready: Promise<void> | null = null;
  #unreplicatedBytes = 0;
  /** Answers in a row that were damaged. */
  #damages = 0;
  /**
   * The last answer had nothing more. A new leader may say so before it knows of all that is committed: only the end that it
   * gives by ListOffsets is certain (KIP-207).
   */
  seemsComplete = false;
  #hasOpenTransaction = false;
  /** When a promotion first waited for one. */
  #awaitedSinceMs: number | null = null;
  readonly #onRoom: () => void;

  /** `onRoom`: it may be fetched again. */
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

  /** Whether it is to be fetched now. */
  get isDue(): boolean {
    const isBusy = this.isFetching || this.#unreplicatedBytes >= maxUnreplicatedBytes;
    return !isBusy && this.#problem === null && this.partition.mayAppend && !this.partition.isEnding;
  }

  /**
   * Whether a promotion is to wait a little longer for a transaction: its commit may be accepted, and its marker not written yet.
   */
  awaitsTransaction(nowMs: number): boolean {
    if (!this.#hasOpenTransaction) return false;
    this.#awaitedSinceMs ??= nowMs;
    return nowMs - this.#awaitedSinceMs < markerPatienceMs;
  }

  /** The source may have another log than before: the last batches are compared again. */
  doubt(): void {
    this.#ready = null;
  }

  /** Reads the end of the log, once: nothing is known before of what leaders in earlier epochs have done. */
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

  /** From where to fetch, and what the source is to compare; after `prepare`. */
  get position(): { readonly fetchOffset: number; readonly lastFetchedEpoch: number } {
    const { logEndOffset } = this.partition;
    const fetchOffset = this.#toCompare === null ? Math.max(logEndOffset, this.#sourceStart) : logEndOffset - 1;
    return { fetchOffset, lastFetchedEpoch: this.#sourceEpoch };
  }

  /** Appends what the source has sent. Returns the number of bytes, or the source's error code. */
  take(part: FetchedPart): { readonly bytes: number } | { readonly retry: number } {
    this.seemsComplete = false;
    // These records are fetched again once they may be appended.
    if (!this.partition.mayAppend || this.partition.isEnding) return { bytes: 0 };
    switch (part.errorCode) {
      case ErrorCode.NONE:
        return { bytes: this.#takeRecords(part) };
      case ErrorCode.TOPIC_AUTHORIZATION_FAILED:
        this.#problem = `the source does not allow this mirror to read topic ${this.partition.sourceTopic}`;
        return { bytes: 0 };
      case ErrorCode.CLUSTER_AUTHORIZATION_FAILED:
        this.#problem =
          `topic ${this.partition.sourceTopic} has jackdaw.delivery.delay.ms at the source: ` +
          'to copy the records that wait, this mirror needs CLUSTER_ACTION on the cluster there';
        return { bytes: 0 };
      default:
        return { retry: part.errorCode };
    }
  }

  /**
   * The source's log does not have the offset that was asked for. If it starts after the end of this log, the records in between
   * are lost, and empty batches take their place.
   */
  onOutOfRange(sourceStart: number): void {
    const { partition } = this;
    const { logEndOffset: endOffset, logStartOffset } = partition;
    if (!partition.isLed) return;
    if (sourceStart < endOffset) {
      this.#problem = `the source no longer has offset ${endOffset - 1}, which was copied`;
      return;
    }
    // Its first batch may begin before that: what lies between is filled when it is known.
    const from = Math.max(endOffset, this.#sourceStart);
    this.#sourceStart = sourceStart;
    this.#toCompare = null;
    this.#sourceEpoch = -1;
    if (endOffset > logStartOffset) this.lostOffsets += Math.max(0, sourceStart - from);
  }

  /** The source may have lost the end of this log. Only ListOffsets tells for certain (KIP-207). */
  get mayLackRecords(): boolean {
    return this.#emptyEnds >= maxEmptyEnds;
  }

  onSourceEnd(offset: number): void {
    this.#emptyEnds = 0;
    if (offset < this.partition.logEndOffset) this.#problem = lostFrom(offset);
  }

  /** Offsets that the source deleted before they were copied. */
  lostOffsets = 0;

  /** Tried again after a while: what was wrong may have been put right. The source has to answer the same question again. */
  retry(): void {
    this.#problem = null;
  }

  /** Whether the source sends the same damage again and again. */
  onDamaged(): boolean {
    this.#damages++;
    return this.#damages >= maxDamages;
  }

  fail(problem: string): void {
    this.#problem = problem;
  }

  #takeRecords(part: FetchedPart): number {
    const { partition } = this;
    // Less than was copied, sometimes: a new leader learns only later how much is committed.
    this.#sourceEnd = part.highWatermark;
    const { divergingEpoch, highWatermark, lastStableOffset, records } = part;
    this.#hasOpenTransaction = lastStableOffset >= 0 && lastStableOffset < highWatermark;
    if (divergingEpoch.epoch >= 0) {
      this.#problem = lostFrom(divergingEpoch.endOffset);
      return 0;
    }
    const bytes = records ?? new Uint8Array(0);
    if (!this.#hasSameEnd(bytes, highWatermark)) return 0;
    // What is appended gets the epoch here.
    let sourceEpoch = this.#sourceEpoch;
    for (const position of eachBatch(bytes)) sourceEpoch = batchLeaderEpoch(bytes, position);
    let appended = 0;
    const { leaderEpoch } = partition;
    // Nothing is left there: the next record comes behind the gap.
    if (bytes.length === 0 && highWatermark === this.#sourceStart) {
      for (const batch of emptyBatches({ endOffset: partition.logEndOffset, leaderEpoch }, highWatermark)) this.#append(batch);
    }
    for (const batches of fitBatches(bytes, { endOffset: partition.logEndOffset, leaderEpoch })) {
      this.#append(batches);
      appended += batches.length;
    }
    this.#sourceEpoch = sourceEpoch;
    this.#damages = 0;
    // A log cannot start behind its end: such an answer deletes nothing.
    const isStart = part.logStartOffset <= highWatermark && part.logStartOffset > partition.logStartOffset;
    if (isStart) partition.deleteBefore(part.logStartOffset);
    // What is to be deleted may have to be replicated first.
    const hasSameStart = !isStart || partition.logStartOffset >= part.logStartOffset;
    this.seemsComplete = partition.logEndOffset === highWatermark && bytes.length === 0 && hasSameStart;
    return appended;
  }

  /** Whether the source's log still goes on from the end of this one. */
  #hasSameEnd(bytes: Uint8Array, highWatermark: number): boolean {
    const own = this.#toCompare;
    if (own === null) return !this.#isByNewLeader(bytes);
    const lastOffset = batchLastOffset(own, 0);
    const position = firstThatReaches(bytes, lastOffset);
    // Without the batch in the answer, another answer has to bring it.
    if (position < 0) {
      this.#emptyEnds = highWatermark <= lastOffset ? this.#emptyEnds + 1 : 0;
      return false;
    }
    this.#emptyEnds = 0;
    const isSame = this.partition.isCompacted
      ? mayBeCompacted(bytes.subarray(position), own)
      : batchCrc(bytes, position) === batchCrc(own, 0);
    if (isSame) this.#toCompare = null;
    else this.#problem = `the source has another batch at offset ${lastOffset} than the one that was copied`;
    return isSame;
  }

  /** Then it may have lost the end of this log before it wrote that: the last batches are compared once more. */
  #isByNewLeader(bytes: Uint8Array): boolean {
    const next = firstThatReaches(bytes, this.partition.logEndOffset);
    if (next < 0 || this.#sourceEpoch < 0) return false;
    const epoch = batchLeaderEpoch(bytes, next);
    if (epoch === this.#sourceEpoch || epoch === this.#comparedFor) return false;
    this.#comparedFor = epoch;
    this.doubt();
    return true;
  }

  #append(batches: Uint8Array): void {
    const { partition } = this;
    partition.append(batches);
    for (const position of eachBatch(batches)) {
      this.#timestamp = Math.max(this.#timestamp, batchMaxTimestamp(batches, position));
    }
    this.#unreplicatedBytes += batches.length;
    partition.whenReplicated(partition.logEndOffset, () => {
      const wasFull = this.#unreplicatedBytes >= maxUnreplicatedBytes;
      this.#unreplicatedBytes -= batches.length;
      if (wasFull && this.#unreplicatedBytes < maxUnreplicatedBytes) this.#onRoom();
    });
  }
}

function lostFrom(offset: number): string {
  return `the source has lost records from offset ${offset} on, which were copied`;
}

/** Position of the first batch that ends at this offset or later; −1: there is none. */
function firstThatReaches(bytes: Uint8Array, offset: number): number {
  for (const position of eachBatch(bytes)) if (batchLastOffset(bytes, position) >= offset) return position;
  return -1;
}

/** Whether compaction can have made the batch there of what was copied. It takes records away, and whole batches. */
function mayBeCompacted(there: Uint8Array, own: Uint8Array): boolean {
  if (batchCrc(there, 0) === batchCrc(own, 0)) return true;
  const records = batchRecordsCount(there, 0);
  if (records === 0 || batchBaseOffset(there, 0) > batchLastOffset(own, 0)) return true;
  const kept = [batchBaseOffset, batchLastOffset, batchProducerId, batchProducerEpoch, batchBaseSequence];
  const isNewer = records === batchRecordsCount(own, 0) && batchMaxTimestamp(there, 0) > batchMaxTimestamp(own, 0);
  return !isNewer && kept.every((fieldOf) => fieldOf(there, 0) === fieldOf(own, 0));
}

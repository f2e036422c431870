/**
 * Reads and searches one replica's local log for the rest of the broker. `fetch/both-tiers.ts` adds the tiered records.
 *
 * Callers pass the role under which they read. If that role ends during a disk read, the data must not be served (A20), so the
 * result is NOT_LEADER_OR_FOLLOWER. A disk failure is reported to the replica's owner, and becomes KAFKA_STORAGE_ERROR.
 * Every corrupt batch is reported too, which starts its repair (B3). Callers only need to retry.
 */
import { sometimes, type LeaderEpoch, type Offset } from '@jackdaw/base';
import { isOutOfMemory } from '@jackdaw/codecs';
import {
  CorruptBatchError,
  StorageError,
  type AbortedTransaction,
  type ArrivalMark,
  type BatchExtent,
  type ExtentQuery,
  type FirstRecord,
  type PartitionLog,
  type ReadOptions,
  type ReadResult,
  type RetentionOutlook,
  type SegmentSummary,
  type TimestampOffset,
} from '@jackdaw/log';
import { batchBaseOffset, batchMaxTimestamp, batchRecordsCount, ErrorCode, isError } from '@jackdaw/protocol';
import type { EpochEndOffset, PartitionFollower, PartitionLeader } from '@jackdaw/replication';
import { endOfEpoch, epochAt, joinEpochs, type EpochStart, type Piece } from '@jackdaw/tier';
import type { ReadAhead } from './read-ahead.ts';
import type { RemoteLog } from './remote-log.ts';

/** The most empty batches that a search for the last record skips. It bounds the reads of one ListOffsets request. */
const maxEmptyBatches = 1_000;

export type ReaderRole = PartitionLeader | PartitionFollower;

/**
 * The decompression limit of a timestamp search that does not wait in the queue for large batches. In a larger batch, such a
 * search finds the batch's first offset.
 */
export const maxQuickSearchBytes = 4 * 1024 * 1024;

/** What the two tiers know about the arrival of records with old timestamps (B24). */
export interface ArrivalSources {
  readonly pieces: readonly Pick<Piece, 'baseOffset' | 'arrivalMs'>[];
  readonly localMarks: readonly ArrivalMark[];
  readonly localStartOffset: Offset;
  readonly resolutionMs: number;
}

export interface ReadReplica {
  readonly log: PartitionLog | null;
  readonly remote: Pick<RemoteLog, 'manifest' | 'retentionOutlook'> | null;
  hasRole(role: ReaderRole): boolean;
  /** Called when a read has found a corrupt batch at or after the offset. */
  onCorrupt(offset: Offset): void;
  /** Called when a read under the current role has failed. */
  onReadFailure(error: StorageError): void;
}

export class PartitionReader {
  readonly #replica: ReadReplica;

  constructor(replica: ReadReplica) {
    this.#replica = replica;
  }

  /** Reads batches. Returns synchronously if they are in memory. */
  read(role: ReaderRole, options: ReadOptions, readAhead?: ReadAhead): ReadResult | ErrorCode | Promise<ReadResult | ErrorCode> {
    const read = this.#underRole(role, (log) => (readAhead === undefined ? log.read(options) : readAhead.read(log, options)));
    return read instanceof Promise ? read.then((late) => this.#reportCorruption(late)) : this.#reportCorruption(read);
  }

  /** Measures a range of batches without reading it. */
  async measure(role: ReaderRole, query: ExtentQuery): Promise<BatchExtent | ErrorCode> {
    return await this.#underRole(role, (log) => log.measure(query));
  }

  /** Returns the aborted transactions that overlap [fromOffset, endOffset). */
  async abortedTransactions(
    role: ReaderRole,
    fromOffset: Offset,
    endOffset: Offset,
  ): Promise<readonly AbortedTransaction[] | ErrorCode> {
    return await this.#underRole(role, (log) => log.abortedTransactions(fromOffset, endOffset));
  }

  /** The segments from the one that contains the local log start offset. */
  get localSegments(): readonly SegmentSummary[] {
    return this.#replica.log?.segmentSummaries ?? [];
  }

  /** Returns the time by which the local range's batches with old timestamps had arrived, or −1 if it has none. */
  arrivalMsOf(baseOffset: Offset, endOffset: Offset): number {
    return this.#replica.log?.arrivalMsOf(baseOffset, endOffset) ?? -1;
  }

  get arrivalSources(): ArrivalSources {
    const { log, remote } = this.#replica;
    return {
      pieces: remote?.manifest?.pieces ?? [],
      localMarks: log?.arrivalMarks ?? [],
      localStartOffset: log?.logStartOffset ?? 0,
      resolutionMs: log?.config.arrivalResolutionMs ?? 0,
    };
  }

  /** The leader epochs from the local log start offset on. */
  get localEpochs(): readonly EpochStart[] {
    return this.#replica.log?.leaderEpochs ?? [];
  }

  /** Whether {@link read} would have to start a disk read. */
  needsDisk(options: ReadOptions, readAhead: ReadAhead): boolean {
    const { log } = this.#replica;
    return log !== null && !log.isCached(options.fetchOffset) && !readAhead.has(log, options);
  }

  /** Finds the first record below `endOffset` with a timestamp of at least `timestampMs`. Resolves to null if there is none. */
  async offsetForTimestamp(
    role: ReaderRole,
    timestampMs: number,
    endOffset: Offset,
    maxBytes = maxQuickSearchBytes,
  ): Promise<TimestampOffset | null | ErrorCode> {
    return await this.#underRole(role, (log) => log.offsetForTimestamp(timestampMs, endOffset, maxBytes));
  }

  /** Finds the record with the largest timestamp in the whole log. */
  async maxTimestampOffset(role: ReaderRole, maxBytes: number): Promise<TimestampOffset | null | ErrorCode> {
    return await this.#underRole(role, (log) => log.maxTimestampOffset(maxBytes));
  }

  /** Finds the record with the largest timestamp below `endOffset`. The topic must use LogAppendTime. */
  async lastAppendTimeOffset(role: ReaderRole, endOffset: Offset, maxBytes: number): Promise<TimestampOffset | null | ErrorCode> {
    // Walk backwards over the empty batches that compaction can leave at the end, because their timestamps belong to no record.
    for (
      let end = endOffset, skipped = 0;
      end > (this.#replica.log?.logStartOffset ?? 0) && skipped < maxEmptyBatches;
      skipped++
    ) {
      const read = await this.read(role, { fetchOffset: end - 1, maxOffset: end, maxBytes: 1, minOneBatch: true });
      if (isError(read)) return read;
      if (read.kind === 'corrupt') return ErrorCode.KAFKA_STORAGE_ERROR;
      const [batch] = read.kind === 'data' ? read.chunks : [];
      if (batch === undefined) break;
      if (batchRecordsCount(batch, 0) > 0)
        return await this.offsetForTimestamp(role, batchMaxTimestamp(batch, 0), endOffset, maxBytes);
      end = Math.min(end - 1, batchBaseOffset(batch, 0));
    }
    return null;
  }

  /** Finds the first record that a consumer would receive between two offsets, without disk I/O. */
  firstRecordInMemory(from: Offset, end: Offset): FirstRecord {
    return this.#replica.log?.firstRecordInMemory(from, end) ?? { kind: 'unread' };
  }

  async firstRecordOnDisk(role: ReaderRole, from: Offset, end: Offset): Promise<FirstRecord | ErrorCode> {
    return await this.#underRole(role, (log) => log.firstRecordOnDisk(from, end));
  }

  /** How close retention is to deleting the record at this offset. Null until the log and its manifest are open. */
  retentionOutlook(offset: Offset, limits: { readonly nowMs: number; readonly cleanupLimit: Offset }): RetentionOutlook | null {
    const { log, remote } = this.#replica;
    return remote === null ? (log?.retentionOutlook(offset, limits) ?? null) : remote.retentionOutlook(offset);
  }

  /**
   * Returns where the leader epoch ends, in either tier. Both values are −1 if the epoch is unknown (KIP-320). Without the
   * manifest, a tiered epoch ends at the local log start offset, which makes no consumer truncate.
   */
  endOffsetForEpoch(epoch: LeaderEpoch): EpochEndOffset {
    const tiered = this.#replica.remote?.manifest?.epochs;
    if (tiered !== undefined && epoch >= 0 && epoch < (this.localEpochs[0]?.epoch ?? -1)) {
      return endOfEpoch(joinEpochs(tiered, this.localEpochs), epoch);
    }
    return this.#replica.log?.endOffsetForEpoch(epoch) ?? { leaderEpoch: -1, endOffset: -1 };
  }

  epochForOffset(offset: Offset): LeaderEpoch | null {
    const { log, remote } = this.#replica;
    return log?.epochForOffset(offset) ?? epochAt(remote?.manifest?.epochs ?? [], offset);
  }

  #reportCorruption(read: ReadResult | ErrorCode): ReadResult | ErrorCode {
    if (!isError(read) && read.kind === 'corrupt') this.#replica.onCorrupt(read.baseOffset);
    return read;
  }

  #underRole<T>(role: ReaderRole, read: (log: PartitionLog) => T | Promise<T>): T | ErrorCode | Promise<T | ErrorCode> {
    const replica = this.#replica;
    const { log } = replica;
    if (log === null || !replica.hasRole(role)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const fail = (error: unknown): ErrorCode => this.#errorCodeOf(role, error);
    try {
      const result = read(log);
      if (!(result instanceof Promise)) return result;
      return result.then((late) => {
        if (replica.hasRole(role)) return late;
        sometimes('broker: read for a consumer came after the end of the role');
        return ErrorCode.NOT_LEADER_OR_FOLLOWER;
      }, fail);
    } catch (error) {
      return fail(error);
    }
  }

  /**
   * Maps a failed read to an error code. If the reader's role has ended, as when the topic was deleted and its files vanished,
   * the result is NOT_LEADER_OR_FOLLOWER instead of a storage failure.
   */
  #errorCodeOf(role: ReaderRole, error: unknown): ErrorCode {
    // Out of memory: return an error that callers retry, but report no storage failure, because the disk is fine.
    if (isOutOfMemory(error)) return ErrorCode.KAFKA_STORAGE_ERROR;
    if (!(error instanceof StorageError)) throw error;
    if (!this.#replica.hasRole(role)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (error instanceof CorruptBatchError) this.#replica.onCorrupt(error.offset);
    else this.#replica.onReadFailure(error);
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
}

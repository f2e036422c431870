/**
 * One partition's log, which the broker appends to, replicates and reads.
 *
 * Methods that do not return a Promise are synchronous, so a caller's checks still hold when it appends. Appended data is not
 * immediately durable: `durableOffset` trails `logEndOffset` until the directory's `LogFlusher` has synced it, except in
 * page-cache mode, where the two are equal. A disk failure takes the log offline. Later appends then fail with
 * KAFKA_STORAGE_ERROR, and the failed sync is never retried (B9).
 */

import { type LeaderEpoch, type Offset, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { ArrivalMark } from '../arrivals/arrival-times.ts';
import { StorageError } from '../disk/fs.ts';
import type { EpochEndOffset, EpochEntry } from '../epochs/leader-epoch-cache.ts';
import type { Flushable } from '../flush/log-flusher.ts';
import type { JournalTail } from '../journal/sync-journal.ts';
import type { LogConfig } from '../log-config.ts';
import { producersAtStart, type ProducersAtStart } from '../producers/producer-handover.ts';
import type { ActiveProducer } from '../producers/producer-state.ts';
import type { Verification, VerificationAttempt } from '../producers/verification.ts';
import { firstRecordInMemory, firstRecordOnDisk, type FirstRecord } from '../reading/first-record.ts';
import { retentionOutlook, type RetentionOutlook } from './retention-outlook.ts';
import { measureExtent, type BatchExtent, type ExtentQuery } from '../reading/log-extent.ts';
import { findByTimestamp, findMaxTimestamp, maxLookupInflateBytes, type TimestampOffset } from '../reading/log-lookup.ts';
import { abortedTransactions, readDisk, readMemory, type ReadOptions, type ReadResult } from '../reading/log-read.ts';
import type { RecoveryReport } from '../recovery/recovery-report.ts';
import type { SegmentSummary, SegmentTime } from '../segment/segment-list.ts';
import type { AbortedTransaction } from '../segment/transaction-index-file.ts';
import { appendFollower } from './follower-append.ts';
import { appendLeader, storageError, type AppendResult, type LeaderAppendOptions } from './leader-append.ts';
import { raiseLogStart, segmentArrivalMs } from './log-retention.ts';
import { truncateLog, truncateWholeLog } from './log-truncate.ts';
import { LogUpkeep } from './log-upkeep.ts';
import { openLog, type OpenLog } from './open-log.ts';
import type { PartitionLogOptions } from './partition-log-options.ts';
import { repairEpochs } from './repair-epochs.ts';
import { rollAt } from './rolling.ts';

export class PartitionLog implements Flushable {
  readonly name: string;
  readonly topicId: string;
  /** What recovery found and repaired when the log was opened. */
  readonly recovery: RecoveryReport;
  /** Retention, compaction and other background maintenance. */
  readonly upkeep: LogUpkeep;
  /** @internal The log's state in its current directory. Replaced when the log moves. */
  current: OpenLog;

  private constructor(current: OpenLog, recovery: RecoveryReport) {
    this.current = current;
    this.name = current.name;
    this.topicId = current.topicId;
    this.recovery = recovery;
    this.upkeep = new LogUpkeep(this);
  }

  /** Opens or creates the log in `directory`, recovering it first when the last stop was not clean. Rejects with StorageError. */
  static async open(options: PartitionLogOptions): Promise<PartitionLog> {
    const { log: opened, report, isUnsaved } = await openLog(options);
    const log = new PartitionLog(opened, report);
    if (isUnsaved) opened.flusher.markDirty(log);
    // A log that the journal is about to restore is synced after that.
    else if (log.needsSync && options.journaled === undefined) opened.flusher.onAppended(log);
    return log;
  }

  /** @internal Switches to the files of an identical copy. `copy` is left with the old files, which are closed. */
  moveTo(copy: PartitionLog): void {
    const former = this.current;
    const next = copy.current;
    next.takeOver(former);
    [this.current, copy.current] = [next, former];
    next.flusher.replace(copy, this);
    if (this.needsSync || next.arrivals.isDirty) next.flusher.markDirty(this);
    former.flusher.forget(this);
    former.release();
  }

  get directory(): string {
    return this.current.segments.context.directory.path;
  }

  get config(): LogConfig {
    return this.current.config;
  }

  updateConfig(config: LogConfig): void {
    this.current.updateConfig(config);
    if (this.needsSync && this.tailBytes > 0) this.current.flusher.onAppended(this);
  }

  // Offsets and segments ----------------------------------------------------------------------------------------

  get logStartOffset(): Offset {
    return this.current.segments.startOffset;
  }

  /** The log start offset that is guaranteed after a crash. Deleted records below it cannot reappear. */
  get durableStartOffset(): Offset {
    return this.current.durableStartOffset;
  }

  get logEndOffset(): Offset {
    return this.current.segments.endOffset;
  }

  /** Records below this offset survive a power loss. In page-cache mode, it is simply the log end offset. */
  get durableOffset(): Offset {
    return this.current.durableOffset;
  }

  /**
   * Returns the limit for `read_committed` consumers (C8): the start of the oldest undecided transaction, or the high
   * watermark.
   */
  lastStableOffset(highWatermark: Offset): Offset {
    const unstable = this.current.producers.firstUnstableOffset(highWatermark);
    return unstable === null ? highWatermark : Math.min(highWatermark, Math.max(unstable, this.logStartOffset));
  }

  /** The offset at which recovery would start after a crash now, in either flush mode. */
  get recoveryPoint(): Offset {
    return this.current.recoveryPoint.offset;
  }

  /** Counts truncations and segment deletions. If it changes during a read, the result may be stale. */
  get truncations(): number {
    return this.current.segments.truncations;
  }

  get sizeBytes(): number {
    return this.current.segments.sizeBytes;
  }

  get segmentCount(): number {
    return this.current.segments.count;
  }

  get activeSegmentBaseOffset(): Offset {
    return this.current.segments.active.baseOffset;
  }

  /** The base offsets of all segments, in ascending order. */
  get segmentBaseOffsets(): readonly Offset[] {
    return this.current.segments.all.map(({ baseOffset }) => baseOffset);
  }

  /** The time of each segment's last append, in offset order. */
  get segmentTimes(): readonly SegmentTime[] {
    return this.current.segments.all.map(({ baseOffset, lastAppendMs }) => ({ baseOffset, lastAppendMs }));
  }

  /** Describes the segments from the one that contains the log start offset. */
  get segmentSummaries(): readonly SegmentSummary[] {
    const { current } = this;
    const nowMs = current.clock.wallMs();
    return current.segments.summaries((segment) => segmentArrivalMs(current, segment, nowMs));
  }

  // Arrival times -----------------------------------------------------------------------------------------------

  /** When the batches with old timestamps arrived. Every change replaces the array. */
  get arrivalMarks(): readonly ArrivalMark[] {
    return this.current.arrivals.marks;
  }

  /** Adopts the leader's marks. Call this before appending the batches that came with them. */
  adoptArrivalMarks(marks: readonly ArrivalMark[]): void {
    const { arrivals, flusher, status } = this.current;
    arrivals.adopt(marks);
    if (arrivals.isDirty && !status.isOver) flusher.markDirty(this);
  }

  /** Returns the time by which the range's batches with old timestamps had arrived, or −1 if it has none. */
  arrivalMsOf(baseOffset: Offset, endOffset: Offset): number {
    const { arrivals, clock, config } = this.current;
    return arrivals.arrivalMsOf(baseOffset, endOffset, clock.wallMs(), config.arrivalResolutionMs);
  }

  // Append ------------------------------------------------------------------------------------------------------

  /**
   * Assigns offsets and `leaderEpoch` to the batches in place, and appends them. The caller must have run `validateBatches`.
   * Returns an error if the producer state check fails, or if the disk is full or has failed.
   */
  appendAsLeader(batches: Uint8Array, options: LeaderAppendOptions): AppendResult {
    const { status } = this.current;
    if (status.failure !== null) return storageError(status.failure);
    try {
      const result = appendLeader(this.current, batches, options);
      if (result.kind === 'appended') this.#afterAppend();
      return result;
    } catch (error) {
      return storageError(status.expectAppendError(error));
    }
  }

  /**
   * Appends replicated batches unchanged, including offset gaps. Throws CorruptRecordError, UnexpectedOffsetError or
   * StorageError (see `appendFollower`). Set `isForReaders` on a leader that mirrors another cluster. Otherwise the log
   * keeps no reference to `batches`.
   */
  appendAsFollower(batches: Uint8Array, { isForReaders = false } = {}): { lastOffset: Offset } {
    const { status, clock } = this.current;
    status.expectOnline();
    const before = this.logEndOffset;
    try {
      return { lastOffset: appendFollower(this.current, batches, { nowMs: clock.wallMs(), isForReaders }) };
    } catch (error) {
      if (error instanceof StorageError) status.expectAppendError(error);
      throw error;
    } finally {
      if (this.logEndOffset > before) this.#afterAppend();
    }
  }

  #afterAppend(): void {
    const { config, segments, durable, flusher, arrivals } = this.current;
    const { syncedOffset } = durable;
    const isDue = config.flushMode === 'durable' || segments.endOffset - syncedOffset >= config.flushMessages;
    // A rolled segment is synced in either flush mode, so that recovery never has to scan more than one segment.
    if (isDue || segments.active.baseOffset > syncedOffset || arrivals.isDirty) flusher.onAppended(this);
  }

  // Read --------------------------------------------------------------------------------------------------------

  /** Reads batches. Returns synchronously on a tail cache hit, and otherwise returns a promise for a disk read. */
  read(options: ReadOptions): ReadResult | Promise<ReadResult> {
    const { status } = this.current;
    if (status.isOffline) return Promise.reject(status.offlineError());
    try {
      return readMemory(this.current, options) ?? this.#readDisk(options);
    } catch (error) {
      // A StorageError here means that a page of the transaction index is unreadable. Fall back to a disk read, which reports the
      // error.
      if (!(error instanceof StorageError)) throw error;
      return this.#readDisk(options);
    }
  }

  /** Measures a range of batches without reading it. Rejects with StorageError. */
  measure(query: ExtentQuery): Promise<BatchExtent> {
    return this.#retryIfMoved((log) => measureExtent(log, query));
  }

  /** Whether the tail cache has the batch with this offset. */
  isCached(offset: Offset): boolean {
    return this.current.tail.indexOf(offset) >= 0;
  }

  /** Finds the first record that a consumer would receive from `from`, if the tail cache has it. */
  firstRecordInMemory(from: Offset, end: Offset): FirstRecord {
    return firstRecordInMemory(this.current, from, end);
  }

  /** Like `firstRecordInMemory`, but reads the segments. Rejects with StorageError. */
  firstRecordOnDisk(from: Offset, end: Offset): Promise<FirstRecord> {
    return this.#retryIfMoved((log) => firstRecordOnDisk(log, from, end));
  }

  /** How close retention is to deleting the record at this offset. */
  retentionOutlook(offset: Offset, limits: { readonly nowMs: number; readonly cleanupLimit: Offset }): RetentionOutlook {
    return retentionOutlook(this.current, offset, limits);
  }

  async #readDisk(options: ReadOptions): Promise<ReadResult> {
    const result = await this.#retryIfMoved((log) => readDisk(log, options)).catch((error: unknown) => {
      // A read error takes the directory offline just like a write error, so that leadership moves elsewhere (B9).
      if (error instanceof StorageError && error.kind === 'io') this.current.status.goOffline(error);
      throw error;
    });
    sometimes('log: read from the disk');
    if (result.kind === 'corrupt') sometimes('log: damaged batch found by a read');
    if (result.kind === 'corrupt') this.current.segments.corruptOffset ??= result.baseOffset;
    return result;
  }

  /** Runs a read, and retries it if the log moved to another directory meanwhile, since the old files may be gone. */
  async #retryIfMoved<T>(read: (log: OpenLog) => Promise<T>): Promise<T> {
    for (;;) {
      const { current } = this;
      try {
        const found = await read(current);
        if (current === this.current) return found;
      } catch (error) {
        if (current === this.current) throw error;
      }
    }
  }

  /** The offset of the first damaged batch that was found while an index or the producer state was rebuilt, or null. */
  get damagedFrom(): Offset | null {
    return this.current.segments.all.find(({ damagedFrom }) => damagedFrom !== null)?.damagedFrom ?? null;
  }

  /** Aborted transactions that overlap [fetchOffset, upperBoundOffset), for `read_committed` (C9). */
  abortedTransactions(fetchOffset: Offset, upperBoundOffset: Offset): readonly AbortedTransaction[] {
    return abortedTransactions(this.current, { fetchOffset, upperBoundOffset });
  }

  /** The first record with a timestamp ≥ `timestampMs`, if it lies below `maxOffsetExclusive`. */
  offsetForTimestamp(
    timestampMs: number,
    maxOffsetExclusive: Offset,
    maxDecompressedBytes = maxLookupInflateBytes,
  ): Promise<TimestampOffset | null> {
    return this.#retryIfMoved((log) => findByTimestamp(log, { timestampMs, maxOffsetExclusive, maxDecompressedBytes }));
  }

  /** The record with the largest timestamp. */
  maxTimestampOffset(maxDecompressedBytes = maxLookupInflateBytes): Promise<TimestampOffset | null> {
    // The active segment keeps its records until the next roll, even if the log start has passed them all.
    if (this.logStartOffset >= this.logEndOffset) return Promise.resolve(null);
    return this.#retryIfMoved((log) => findMaxTimestamp(log, maxDecompressedBytes));
  }

  // Leader epochs -----------------------------------------------------------------------------------------------

  endOffsetForEpoch(epoch: LeaderEpoch): EpochEndOffset {
    return this.current.epochs.endOffsetFor(epoch, this.logEndOffset);
  }

  /** The epochs from the log start offset on. */
  get leaderEpochs(): readonly Readonly<EpochEntry>[] {
    return this.current.epochs.entries;
  }

  latestEpoch(): LeaderEpoch | null {
    return this.current.epochs.latestEpoch();
  }

  epochForOffset(offset: Offset): LeaderEpoch | null {
    return this.current.epochs.epochForOffset(offset);
  }

  /** Called on becoming leader, with the log end offset. */
  assignEpochStartOffset(epoch: LeaderEpoch, startOffset: Offset): void {
    this.current.epochs.assign(epoch, startOffset);
    this.current.copy?.onEpoch(epoch, startOffset);
  }

  /**
   * Overwrites the corrupt leader epochs of all batches from `startOffset` with the epoch in which this replica is about to
   * lead (B3). Throws StorageError.
   */
  repairEpochs(epoch: LeaderEpoch, startOffset: Offset): void {
    this.current.status.change(() => repairEpochs(this.current, startOffset, epoch));
    this.current.copy?.onRewritten();
    this.current.flusher.markDirty(this);
  }

  // Producers ---------------------------------------------------------------------------------------------------

  get producerCount(): number {
    return this.current.producers.producerCount;
  }

  hasProducer(producerId: number): boolean {
    return this.current.producers.hasProducer(producerId);
  }

  /** Returns a copy of the ids, for a caller that yields between calls of `activeProducer`. */
  producerIds(): Float64Array {
    return this.current.producers.producerIds();
  }

  activeProducer(producerId: number): ActiveProducer | undefined {
    return this.current.producers.activeProducer(producerId);
  }

  /** Returns the producers that have an open transaction. */
  transactionalProducers(): ActiveProducer[] {
    return this.current.producers.transactionalProducers();
  }

  activeProducers(): ActiveProducer[] {
    return this.current.producers.activeProducers();
  }

  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    return this.current.producers.hasOpenTransaction(producerId, producerEpoch);
  }

  /** Starts verifying a transaction with its coordinator, which is required before its first batch is appended (C7). */
  beginVerification(attempt: VerificationAttempt): Verification {
    return this.current.producers.verifications.begin(attempt, this.current.clock.monotonicMs());
  }

  /** Returns the producer state as of the log start offset, for a replica that restarts there. Rejects with StorageError. */
  async producersAtStart(): Promise<ProducersAtStart> {
    try {
      return await this.#retryIfMoved(producersAtStart);
    } catch (error) {
      throw this.current.status.expectStorageError(error);
    }
  }

  // Truncate and clean ------------------------------------------------------------------------------------------

  /** Removes all records at or above `offset`, including the whole batch that contains it. Throws StorageError. */
  truncateTo(offset: Offset): void {
    this.current.status.change(() => truncateLog(this.current, offset));
  }

  /** Removes all records and restarts the log at `offset`, with the given producer snapshot. Throws StorageError. */
  truncateFullyAndStartAt(offset: Offset, producers: Uint8Array | null = null): void {
    this.current.status.change(() => truncateWholeLog(this.current, offset, producers));
  }

  /**
   * Advances the log start offset, for DeleteRecords or to follow the leader's. Returns a Kafka error code, OFFSET_OUT_OF_RANGE
   * if `offset` is above the high watermark. The checkpoint is asynchronous, and the next `retain` deletes the segments.
   */
  advanceLogStartOffset(offset: Offset, highWatermark: Offset): ErrorCode {
    if (offset > highWatermark || offset > this.logEndOffset) return ErrorCode.OFFSET_OUT_OF_RANGE;
    raiseLogStart(this.current, offset);
    this.current.startCheckpoint.requestFor(offset);
    return ErrorCode.NONE;
  }

  /** True if the log start offset may belong to an earlier topic with this name. See `confirmStart`. */
  get hasUnconfirmedStart(): boolean {
    return this.current.segments.hasUnconfirmedStart;
  }

  /**
   * Clears `hasUnconfirmedStart`. Call this once the leader's log start offset is at least this replica's, or this replica leads.
   */
  confirmStart(): void {
    this.current.segments.hasUnconfirmedStart = false;
  }

  /** Starts a new segment at the log end, unless the active one is empty. Throws StorageError. */
  roll(nowMs: number): void {
    this.current.status.change(() => rollAt(this.current, this.logEndOffset, nowMs));
    this.current.flusher.markDirty(this);
  }

  // Durability --------------------------------------------------------------------------------------------------

  get needsSync(): boolean {
    return this.current.commits.isNeeded;
  }

  get tailBytes(): number {
    const { config, durable, status, arrivals } = this.current;
    if (arrivals.isDirty) return Infinity;
    return config.flushMode === 'durable' && !status.isOver ? durable.tailBytes : Infinity;
  }

  get journaledBytes(): number {
    return this.current.durable.journaledBytes;
  }

  get isSyncCheap(): boolean {
    return this.current.commits.isCheap;
  }

  /** The number of logs in this log directory that are waiting for a sync to start. */
  get waitingSyncs(): number {
    return this.current.flusher.waiting;
  }

  /**
   * Makes everything written so far durable. Gives no guarantee if the log is closed or abandoned meanwhile. Rejects with
   * StorageError if the log is or goes offline.
   */
  flush(): Promise<void> {
    return this.current.commits.flush();
  }

  /** Runs one group commit on behalf of the flusher. Never rejects: a failure takes the log offline. */
  syncOnce(): Promise<boolean> {
    return this.current.commits.syncOnce();
  }

  /** Returns the unsynced tail for the journal, or null if it is too large or the log cannot be journaled now. */
  journalTail(maxBytes: number): JournalTail | null {
    return this.current.journalTail(maxBytes);
  }

  /**
   * Flushes and closes the log, so that the next open reads only its end. Saves nothing if the log is abandoned meanwhile
   * because its topic was deleted. Rejects with StorageError.
   */
  async close(): Promise<void> {
    if (this.current.status.isClosed) return;
    this.current.status.onClosing();
    await this.upkeep.settled();
    if (!this.isOffline) await this.current.save();
    if (this.current.status.isClosed) sometimes('log: given up while it was being closed');
    else this.#release();
  }

  /** Closes the log without saving, because its directory is about to be removed or its disk has failed. */
  async abandon(): Promise<void> {
    this.#release();
    await this.current.commits.settled();
    await this.upkeep.settled();
  }

  #release(): void {
    this.current.flusher.forget(this);
    this.current.release();
  }

  // Failure -----------------------------------------------------------------------------------------------------

  get isOffline(): boolean {
    return this.current.status.isOffline;
  }

  /** Whether the disk has stopped finishing its pending operations. */
  get isDiskStalled(): boolean {
    return this.current.isDiskStalled();
  }

  /** Marks the log as offline because of a failure elsewhere in its log directory. */
  goOffline(error: StorageError): void {
    this.current.status.onDirectoryFailed(error);
  }
}

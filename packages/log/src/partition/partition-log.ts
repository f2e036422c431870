/**
 * One partition's log: what the broker appends to, replicates and reads.
 *
 * All calls but those that return a Promise finish at once, so a caller's checks still hold when it appends. Written is not
 * durable: `durableOffset` trails `logEndOffset` until the directory's `LogFlusher` has synced the files, or equals it in
 * page-cache mode. A disk that fails takes the log offline: every later append is refused with KAFKA_STORAGE_ERROR, and the
 * failed sync is never tried again (B9).
 */

import { type LeaderEpoch, type Offset, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { StorageError } from '../disk/fs.ts';
import type { EpochEndOffset } from '../epochs/leader-epoch-cache.ts';
import type { Flushable } from '../flush/log-flusher.ts';
import type { JournalTail } from '../journal/sync-journal.ts';
import type { LogConfig } from '../log-config.ts';
import { producersAtStart, type ProducersAtStart } from '../producers/producer-handover.ts';
import type { ActiveProducer } from '../producers/producer-state.ts';
import type { Verification, VerificationAttempt } from '../producers/verification.ts';
import { findByTimestamp, findMaxTimestamp, type TimestampOffset } from '../reading/log-lookup.ts';
import { abortedTransactions, readDisk, readMemory, type ReadOptions, type ReadResult } from '../reading/log-read.ts';
import type { RecoveryReport } from '../recovery/recovery-report.ts';
import type { SegmentTime } from '../segment/segment-list.ts';
import type { AbortedTransaction } from '../segment/transaction-index.ts';
import { appendFollower } from './follower-append.ts';
import { appendLeader, storageError, type AppendResult, type LeaderAppendOptions } from './leader-append.ts';
import { raiseLogStart } from './log-retention.ts';
import { truncateLog, truncateWholeLog } from './log-truncate.ts';
import { LogUpkeep } from './log-upkeep.ts';
import { openLog, type OpenLog } from './open-log.ts';
import type { PartitionLogOptions } from './partition-log-options.ts';
import { repairEpochs } from './repair-epochs.ts';
import { rollAt } from './rolling.ts';

export class PartitionLog implements Flushable {
  readonly name: string;
  readonly topicId: string;
  /** What opening found and repaired. */
  readonly recovery: RecoveryReport;
  /** Retention, compaction, and files that are due to be removed. */
  readonly upkeep: LogUpkeep;
  /** @internal The log as it is in its directory, for the rest of this package: it may go on in another one. */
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
    if (log.needsSync || isUnsaved) opened.flusher.markDirty(log);
    return log;
  }

  /** @internal Goes on with the files of a copy that is equal to this log. The copy gets the former ones, and both are closed. */
  moveTo(copy: PartitionLog): void {
    const former = this.current;
    const next = copy.current;
    next.takeOver(former);
    [this.current, copy.current] = [next, former];
    next.flusher.replace(copy, this);
    if (this.needsSync) next.flusher.markDirty(this);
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
    if (this.needsSync) this.current.flusher.markDirty(this);
  }

  // Offsets and segments ----------------------------------------------------------------------------------------

  get logStartOffset(): Offset {
    return this.current.segments.startOffset;
  }

  /** Records before it do not come back, whatever happens to this machine. */
  get durableStartOffset(): Offset {
    return this.current.durableStartOffset;
  }

  get logEndOffset(): Offset {
    return this.current.segments.endOffset;
  }

  /** Records below survive a power loss; in page-cache mode all that are written count. */
  get durableOffset(): Offset {
    return this.current.durableOffset;
  }

  /** First offset that `read_committed` may not see (C8): of the oldest undecided transaction, or the high watermark. */
  lastStableOffset(highWatermark: Offset): Offset {
    const unstable = this.current.producers.firstUnstableOffset(highWatermark);
    return unstable === null ? highWatermark : Math.min(highWatermark, Math.max(unstable, this.logStartOffset));
  }

  /** From where recovery would have to look after a crash now, in either mode. */
  get recoveryPoint(): Offset {
    return this.current.recoveryPoint.offset;
  }

  /** Truncations and deletions so far: what was read before one may not be believed after it. */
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

  /** Ascending; each is the name of a file of this log. */
  get segmentBaseOffsets(): readonly Offset[] {
    return this.current.segments.all.map(({ baseOffset }) => baseOffset);
  }

  /** When each segment was appended to last; ascending by offset. */
  get segmentTimes(): readonly SegmentTime[] {
    return this.current.segments.all.map(({ baseOffset, lastAppendMs }) => ({ baseOffset, lastAppendMs }));
  }

  // Append ------------------------------------------------------------------------------------------------------

  /**
   * Assigns the next offsets and `leaderEpoch` to the batches, in place, and appends them. The caller has validated
   * them (`validateBatches`). Answers an error when producer state forbids it or the disk is full or broken.
   */
  appendAsLeader(batches: Uint8Array, options: LeaderAppendOptions): AppendResult {
    const { status } = this.current;
    if (status.failure !== null) return storageError(status.failure);
    try {
      const result = appendLeader(this.current, batches, options);
      if (result.kind === 'appended') this.#afterAppend();
      return result;
    } catch (error) {
      return storageError(status.expectStorageError(error));
    }
  }

  /**
   * Appends batches as the leader made them, gaps included. Throws CorruptRecordError, UnexpectedOffsetError or
   * StorageError; see `appendFollower`. `isForReaders`: this replica leads, and copies another cluster's leader.
   */
  appendAsFollower(batches: Uint8Array, { isForReaders = false } = {}): { lastOffset: Offset } {
    const { status, clock } = this.current;
    status.expectOnline();
    const before = this.logEndOffset;
    try {
      return { lastOffset: appendFollower(this.current, batches, { nowMs: clock.wallMs(), isForReaders }) };
    } catch (error) {
      if (error instanceof StorageError) status.expectStorageError(error);
      throw error;
    } finally {
      if (this.logEndOffset > before) this.#afterAppend();
    }
  }

  #afterAppend(): void {
    const { config, segments, durable, flusher } = this.current;
    const { syncedOffset } = durable;
    const isDue = config.flushMode === 'durable' || segments.endOffset - syncedOffset >= config.flushMessages;
    // After a roll the sealed segment is synced in either mode, so that recovery never reads more than a segment.
    if (isDue || segments.active.baseOffset > syncedOffset) flusher.markDirty(this);
  }

  // Read --------------------------------------------------------------------------------------------------------

  /** At once when the tail cache has the offset, else after a read from disk. */
  read(options: ReadOptions): ReadResult | Promise<ReadResult> {
    const { status } = this.current;
    if (status.isOffline) return Promise.reject(status.offlineError());
    return readMemory(this.current, options) ?? this.#readDisk(options);
  }

  async #readDisk(options: ReadOptions): Promise<ReadResult> {
    const result = await this.#whereItIs((log) => readDisk(log, options)).catch((error: unknown) => {
      // A disk that cannot be read is no better than one that cannot be written: others must lead (B9).
      if (error instanceof StorageError && error.kind === 'io') this.current.status.goOffline(error);
      throw error;
    });
    sometimes('log: read from the disk');
    if (result.kind === 'corrupt') sometimes('log: damaged batch found by a read');
    if (result.kind === 'corrupt') this.current.segments.corruptOffset ??= result.baseOffset;
    return result;
  }

  /** Begins again when the log has moved to another directory meanwhile: the files that were read may be gone. */
  async #whereItIs<T>(look: (log: OpenLog) => Promise<T>): Promise<T> {
    for (;;) {
      const { current } = this;
      try {
        const found = await look(current);
        if (current === this.current) return found;
      } catch (error) {
        if (current === this.current) throw error;
      }
    }
  }

  /** Aborted transactions that overlap [fetchOffset, upperBoundOffset), for `read_committed` (C9). */
  abortedTransactions(fetchOffset: Offset, upperBoundOffset: Offset): readonly AbortedTransaction[] {
    return abortedTransactions(this.current, { fetchOffset, upperBoundOffset });
  }

  /** The first record with a timestamp ≥ `timestampMs`, if it lies below `maxOffsetExclusive`. */
  offsetForTimestamp(timestampMs: number, maxOffsetExclusive: Offset): Promise<TimestampOffset | null> {
    return this.#whereItIs((log) => findByTimestamp(log, { timestampMs, maxOffsetExclusive }));
  }

  /** The record with the largest timestamp. */
  maxTimestampOffset(): Promise<TimestampOffset | null> {
    return this.#whereItIs(findMaxTimestamp);
  }

  // Leader epochs -----------------------------------------------------------------------------------------------

  endOffsetForEpoch(epoch: LeaderEpoch): EpochEndOffset {
    return this.current.epochs.endOffsetFor(epoch, this.logEndOffset);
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
   * Gives all batches from `startOffset` on the epoch that this replica is about to lead in, because theirs are damaged (B3).
   * Throws StorageError.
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

  /** Forgets the longest-silent producers until `keep` are left, but none with an open transaction. */
  evictSilentProducers(keep: number): void {
    this.current.producers.evictSilent(keep);
  }

  activeProducers(): ActiveProducer[] {
    return this.current.producers.activeProducers();
  }

  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    return this.current.producers.hasOpenTransaction(producerId, producerEpoch);
  }

  /** A transaction's first batch is to be appended: its coordinator has to be asked before (C7). */
  beginVerification(attempt: VerificationAttempt): Verification {
    return this.current.producers.verifications.begin(attempt);
  }

  /** What a replica that starts over at this log's start has to know of producers. Rejects with StorageError. */
  async producersAtStart(): Promise<ProducersAtStart> {
    try {
      return await this.#whereItIs(producersAtStart);
    } catch (error) {
      throw this.current.status.expectStorageError(error);
    }
  }

  // Truncate and clean ------------------------------------------------------------------------------------------

  /** Removes everything at and above `offset`; a batch that straddles it goes as a whole. Throws StorageError. */
  truncateTo(offset: Offset): void {
    this.current.status.change(() => truncateLog(this.current, offset));
    this.current.flusher.onTruncated(this);
  }

  /**
   * Removes all records; the log starts again, empty, at `offset`, and knows the producers of a snapshot. Throws StorageError.
   */
  truncateFullyAndStartAt(offset: Offset, producers: Uint8Array | null = null): void {
    this.current.status.change(() => truncateWholeLog(this.current, offset, producers));
    this.current.flusher.onTruncated(this);
  }

  /**
   * DeleteRecords, and a follower learning its leader's log start. Returns a Kafka error code: OFFSET_OUT_OF_RANGE when
   * `offset` is above the high watermark. `durableStartOffset` follows soon; files go with the next `retain`.
   */
  advanceLogStartOffset(offset: Offset, highWatermark: Offset): number {
    if (offset > highWatermark || offset > this.logEndOffset) return ErrorCode.OFFSET_OUT_OF_RANGE;
    raiseLogStart(this.current, offset);
    this.current.startCheckpoint.requestFor(offset);
    return ErrorCode.NONE;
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

  /** Logs of this directory that wait for their turn to be synced: they become durable one after the other. */
  get waitingSyncs(): number {
    return this.current.flusher.waiting;
  }

  /**
   * Makes all that is written now durable, unless the log is closed or given up meanwhile: of that nothing may be said.
   * Rejects with StorageError when the log is or goes offline.
   */
  flush(): Promise<void> {
    return this.current.commits.flush();
  }

  /** One group commit; called by the flusher. Never rejects: a failure takes the log offline. One at a time. */
  syncOnce(): Promise<boolean> {
    return this.current.commits.syncOnce();
  }

  /** For the journal: what is not on the disk yet, if it is little. */
  journalTail(maxBytes: number): JournalTail | null {
    return this.current.journalTail(maxBytes);
  }

  /**
   * Syncs and saves everything, so that the next open reads no more than the end. A log that is given up meanwhile, because its
   * topic goes, has nothing left to save. Rejects with StorageError.
   */
  async close(): Promise<void> {
    if (this.current.status.isClosed) return;
    this.current.status.onClosing();
    await this.upkeep.settled();
    if (!this.isOffline) await this.current.save();
    if (this.current.status.isClosed) sometimes('log: given up while it was being closed');
    else this.#release();
  }

  /** Lets go of files and memory without saving: the directory is about to be removed, or the disk has failed. */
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

  /** The log's directory has failed elsewhere. */
  goOffline(error: StorageError): void {
    this.current.status.onDirectoryFailed(error);
  }
}

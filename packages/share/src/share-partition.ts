/**
 * The leader's state for one share partition (KIP-932): which member holds which records, and their delivery state.
 *
 * Each record between the start and end offsets is available, acquired by a member, or complete (acknowledged or archived). The
 * start offset advances past complete records. An acknowledgement takes effect only after it is persisted, so a failed write
 * changes nothing. The caller reads the log, persists the writes that this class returns, and calls `tick` at `nextDueMs`. The
 * rules and error codes follow Kafka's `SharePartition`. Unlike there, available records can also wait (`WaitingRecords`).
 */
import { assert, expectDefined, sometimes, type Offset } from '@jackdaw/base';
import { ErrorCode, interruptions, isError, shareLockResult, type ErrorDetails, type ShareLockResult } from '@jackdaw/protocol';
import { acknowledgeType, type Acknowledgement } from './acknowledgements.ts';
import { acquireFromBatch, maxBatchRecordsInFlight, type AcquiredRecords, type AcquireRequest } from './acquire-batch.ts';
import { endBackoffs, removeRecords, type RecordAction } from './alter-records.ts';
import { stateAfter } from './delivery-outcome.ts';
import { JobOutcomes, type OutcomeRange } from './job-outcomes.ts';
import type { OffsetRange } from './offset-ranges.ts';
import type { ShareState, StateBatch } from './persister.ts';
import type { ParkedRecord } from './parked-records.ts';
import { isExcused, withPreviousAttempts } from './poison.ts';
import { RecordErrors } from './record-errors.ts';
import { attemptsOf, isDone, isInactive, moveTo, newRecords, RecordRuns, recordState } from './record-runs.ts';
import type { RecordState, Run } from './record-runs.ts';
import { RecordStatuses } from './record-statuses.ts';
import { addRange, regainLock, type LockClaim, type LockUpdate } from './regain-lock.ts';
import { releaseDelayMs, type ShareSettings } from './share-settings.ts';
import { toStateBatches } from './state-batches.ts';
import { WaitingRecords, type KeyedRecord } from './waiting-records.ts';

export interface SharePartitionOptions {
  /** The state that was read from the persister. */
  readonly state: ShareState;
  readonly settings: () => ShareSettings;
  /** If true, a record is delivered only after the earlier ones with its key are complete. The caller supplies the keys. */
  readonly isOrdered?: boolean;
  /** Returns the wall-clock time minus the monotonic time `nowMs`. Backoffs use the wall clock, because they are persisted. */
  readonly wallOffsetMs?: () => number;
  /** The monotonic time at which the state is loaded. */
  readonly nowMs?: number;
  /** Whether to start remembering which records did not complete. Once that has started, it continues. */
  readonly keepsOutcomes?: () => boolean;
  /** Whether a record that is removed before its first delivery gets the outcome `withdrawn`, instead of `removed`. */
  readonly keepsWithdrawals?: () => boolean;
}

/** The keys of all deliverable records in a range of the log. */
export interface KeyRead {
  readonly fromOffset: Offset;
  readonly endOffset: Offset;
  readonly records: readonly KeyedRecord[];
}

export interface LockRequest extends Pick<LockClaim, 'memberId' | 'previousMemberId' | 'maxOffset'> {
  /** In ascending order of offset. */
  readonly updates: readonly LockUpdate[];
  readonly nowMs: number;
}

/** A state update to persist. The same object must be passed to `onWritten`. */
export interface ShareWrite extends ShareState {
  readonly deliveryCompleteCount: number;
}

/** A range of records that will not be redelivered. They are archived after they are written to the dead-letter topic. */
export interface DeadLetters {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  readonly deliveryCount: number;
  /** True if a member rejected the records, false if they reached the delivery limit. */
  readonly isRejected: boolean;
}

/** The records that have a number of attempts of their own, which replaces the group's delivery count limit. */
type OwnLimits = ReadonlyMap<Offset, { readonly attempts: number | undefined }>;

/** Skipped ranges are persisted once this many lie above the start offset, so that they do not fragment the stored state. */
const maxUnwrittenSkips = 50;

export class SharePartition {
  readonly statuses: RecordStatuses;
  readonly #settings: () => ShareSettings;
  readonly #stateEpoch: number;
  readonly #runs: RecordRuns;
  readonly #waiting: WaitingRecords;
  readonly #isOrdered: boolean;
  readonly #wallOffsetMs: () => number;
  #maxWallOffsetMs = -Infinity;
  readonly #errors = new RecordErrors();
  readonly #outcomes: JobOutcomes;
  readonly #keepsOutcomes: (() => boolean) | undefined;
  readonly #keepsWithdrawals: (() => boolean) | undefined;
  readonly #unwrittenSkips: StateBatch[] = [];
  /**
   * The offset after the last record that was archived when its lock ended. It is reset to 0 once a later start offset is
   * persisted.
   */
  #expiredEnd: Offset = 0;
  /** The offset after the last one that was skipped: a transaction marker, an aborted record or a compacted one. */
  #skippedEnd: Offset = 0;
  /**
   * The start offset and count of complete records in the most recent write to the share coordinator, whether or not that write
   * succeeded.
   */
  #written: Pick<ShareWrite, 'startOffset' | 'deliveryCompleteCount'>;

  constructor(options: SharePartitionOptions) {
    const { state, settings, isOrdered = false, wallOffsetMs = () => 0, nowMs = Infinity } = options;
    this.#outcomes = new JobOutcomes(state);
    this.#keepsOutcomes = options.keepsOutcomes;
    this.#keepsWithdrawals = options.keepsWithdrawals;
    this.#settings = settings;
    this.#stateEpoch = state.stateEpoch;
    this.#runs = new RecordRuns(state.startOffset);
    this.#waiting = new WaitingRecords(this.#runs, isOrdered);
    this.statuses = new RecordStatuses(this.#runs, this.#waiting, this.#errors);
    this.#isOrdered = isOrdered;
    this.#wallOffsetMs = wallOffsetMs;
    const current = settings();
    for (const batch of state.batches) this.#load(batch, current, nowMs + this.#backoffOffsetMs());
    this.#runs.merge();
    this.#moveStart();
    this.#written = { startOffset: this.#runs.startOffset, deliveryCompleteCount: this.#waiting.countDone() };
  }

  #load(batch: StateBatch, settings: ShareSettings, wallMs: number): void {
    const { firstOffset, lastOffset, deliveryState, deliveryCount, dueMs = 0, backoffMs = 0, postponements = 0 } = batch;
    if (lastOffset < this.#runs.startOffset) return;
    const isNeverDelivered = deliveryState === recordState.archived && deliveryCount === 0;
    if (isNeverDelivered && firstOffset > this.#runs.endOffset) return void this.#runs.archiveAhead(batch);
    // Offsets between the persisted state batches were acquired under the previous leader, and their outcome was not persisted.
    // They become available again.
    this.#runs.extend(firstOffset - 1, newRecords);
    const isLocked = deliveryState === recordState.acquired;
    const state = isLocked ? recordState.available : (deliveryState as RecordState);
    // The persisted state does not say why a record is being dead-lettered. If it is below the delivery count limit, a member
    // must have rejected it.
    const isRejected = state === recordState.archiving && deliveryCount - postponements < settings.deliveryCountLimit;
    this.#runs.extend(lastOffset, { ...newRecords, state, deliveryCount, postponements, isRejected });
    if (!isDone(state)) this.#errors.add(batch, batch.lastError ?? '');
    // Released records without a due time are parked too if there are very many, and then resume as locks become free.
    const mustWait = dueMs > 0 || this.#runs.all.length > 2 * settings.partitionMaxRecordLocks;
    if (state !== recordState.available || !mustWait) return;
    const lastParked = Math.min(lastOffset, firstOffset + 2 * maxBatchRecordsInFlight);
    if (this.#waiting.isOverfull || !Number.isSafeInteger(lastOffset + 1)) return;
    for (const run of this.#runs.cut(firstOffset, lastParked)) {
      if (run.state === recordState.available) this.#waiting.park(run, Math.min(dueMs, wallMs + backoffMs));
    }
  }

  get stateEpoch(): number {
    return this.#stateEpoch;
  }

  /** The offset of the first record that is neither acknowledged nor archived. */
  get startOffset(): Offset {
    return this.#runs.startOffset;
  }

  /** The offset after the last record that was delivered. */
  get endOffset(): Offset {
    return this.#runs.endOffset;
  }

  /** The ranges of records with the same state, for metrics. */
  get runs(): readonly Readonly<Run>[] {
    return this.#runs.all;
  }

  /** The records in their backoff, and those that wait for their key. Their offsets are set aside in `runs`. */
  get waiting(): { readonly size: number; readonly isFull: boolean; values(): Iterable<ParkedRecord> } {
    return this.#waiting;
  }

  /**
   * The number of runs that could result if every acquired record were acknowledged differently from its neighbors. A waiting
   * record counts as half a run, and so does a known key.
   */
  get maxRuns(): number {
    let count = Math.ceil((this.#waiting.entryCount + this.#errors.entryCount + this.#runs.archivedAhead.all.length) / 2);
    for (const { state, firstOffset, lastOffset } of this.#runs.all) {
      count += state === recordState.acquired ? lastOffset - firstOffset + 1 : 1;
    }
    return count;
  }

  /** Returns the offset at which to read for the next fetch, or null if nothing can be acquired. */
  nextOffset(nowMs: number): Offset | null {
    const settings = this.#settings();
    if (settings.isPaused) return null;
    this.#resumeDue(nowMs);
    const available = this.#runs.all.find(({ state }) => state === recordState.available);
    const offset = available?.firstOffset ?? (this.#freeLocks(settings) > 0 ? this.#runs.endOffset : Infinity);
    return offset < this.#waiting.deliverableEnd ? offset : null;
  }

  /**
   * True if a record at this offset must be delivered even without memory for it. Otherwise the partition could never finish the
   * records whose state uses that memory.
   */
  mustProgress(offset: Offset): boolean {
    if (offset <= this.#runs.startOffset) return true;
    return this.#waiting.size > 0 && offset < this.#runs.endOffset && this.#runs.all.every(({ memberId }) => memberId === null);
  }

  holdsLocks(memberId: string): boolean {
    return this.#runs.all.some((run) => run.memberId === memberId);
  }

  #freeLocks(settings: ShareSettings): number {
    return this.#waiting.isFull ? 0 : settings.partitionMaxRecordLocks - this.#locksInUse();
  }

  /** How many more records may return from their backoff. They take precedence over records that were never delivered. */
  #roomForRetries(): number {
    let room = 2 * this.#settings().partitionMaxRecordLocks;
    for (const { state, deliveryCount, firstOffset, lastOffset } of this.#runs.all) {
      if (deliveryCount > 0 && !isInactive(state)) room -= lastOffset - firstOffset + 1;
    }
    return room;
  }

  /** Waiting records follow the wall clock when it jumps forward, but not when it is set back. */
  #backoffOffsetMs(): number {
    return (this.#maxWallOffsetMs = Math.max(this.#maxWallOffsetMs, this.#wallOffsetMs()));
  }

  #resumeDue(nowMs: number): void {
    if (this.#waiting.size === 0) return;
    const wallMs = nowMs + this.#backoffOffsetMs();
    if (this.#waiting.nextDueMs > wallMs) return;
    this.#waiting.resumeDue(wallMs, this.#roomForRetries());
    this.#runs.merge();
  }

  /**
   * Returns how much of the share partition's record lock limit is used. Kafka counts every record after the start offset, so one
   * slow record stops the partition. Here a range of acknowledged or archived records counts as one, which bounds the state just
   * as well.
   */
  #locksInUse(): number {
    let count = 0;
    for (const { state, firstOffset, lastOffset } of this.#runs.all)
      count += isInactive(state) ? 1 : lastOffset - firstOffset + 1;
    return count;
  }

  /** The next time at which a lock expires or a release backoff ends, or null if there is none. */
  get nextDueMs(): number | null {
    const { nextDueMs } = this.#waiting;
    let next = nextDueMs < Infinity && this.#roomForRetries() > 0 ? nextDueMs - this.#backoffOffsetMs() : Infinity;
    for (const { state, dueMs, pending } of this.#runs.all) {
      if (state === recordState.acquired && pending === null && dueMs < next) next = dueMs;
    }
    return next === Infinity ? null : next;
  }

  // Keys ----------------------------------------------------------------------------------------------------------

  /** Returns the offset from which an ordered partition needs keys, or null if it has enough deliverable records. */
  nextUnreadKey(): Offset | null {
    if (!this.#isOrdered) return null;
    const settings = this.#settings();
    if (settings.isPaused) return null;
    const offset = this.#waiting.firstUnread();
    if (offset < this.#runs.endOffset) return offset;
    const hasAvailable = this.#runs.all.some(({ state }) => state === recordState.available);
    return this.#freeLocks(settings) > (hasAvailable ? settings.partitionMaxRecordLocks / 2 : 0) ? offset : null;
  }

  /** Applies a read that started at `nextUnreadKey`. */
  addKeys({ fromOffset, endOffset, records }: KeyRead): void {
    let next = Math.max(fromOffset, this.#waiting.deliverableEnd);
    if (next >= endOffset) return;
    const unread = records.filter(({ offset }) => offset >= next);
    for (const { offset } of unread) {
      this.#runs.extend(next - 1, newRecords);
      this.#skip(next, offset - 1);
      next = offset + 1;
    }
    this.#runs.extend(next - 1, newRecords);
    this.#skip(next, endOffset - 1);
    this.#waiting.addKeys(unread);
    this.#waiting.deliverableEnd = endOffset;
    this.#runs.merge();
    this.#moveStart();
  }

  // Acquisition ---------------------------------------------------------------------------------------------------

  /** Locks the available records in `request.batches` for the member, and returns their ranges. */
  acquire(request: AcquireRequest): AcquiredRecords[] {
    const { fromOffset, batches } = request;
    const acquired: AcquiredRecords[] = [];
    const settings = this.#settings();
    if (settings.isPaused) return acquired;
    const room = this.#isOrdered ? 0 : this.#freeLocks(settings);
    const lastAllowed = room > 0 ? Infinity : Math.min(this.#runs.endOffset, this.#waiting.deliverableEnd) - 1;
    let left = Math.min(request.maxRecords, room > 0 ? room : Math.max(0, this.#runs.endOffset - fromOffset));
    let hardLeft = request.room ?? Infinity;
    if (hardLeft < 1 && this.mustProgress(fromOffset)) hardLeft = 1;
    let nextOffset = fromOffset;
    for (const batch of batches) {
      if (left <= 0 || hardLeft <= 0 || batch.firstOffset > lastAllowed) break;
      // Skip offsets that compaction has removed, including those that were delivered earlier.
      this.#skip(nextOffset, batch.firstOffset - 1);
      nextOffset = batch.lastOffset + 1;
      const lastOffset = Math.min(batch.lastOffset, lastAllowed);
      if (batch.isHidden) {
        this.#skip(batch.firstOffset, lastOffset);
        continue;
      }
      const lastInFlight = Math.min(lastOffset, this.#runs.endOffset + maxBatchRecordsInFlight - 1);
      this.#runs.extend(lastInFlight, newRecords);
      const limit = Math.min(hardLeft, request.isRecordLimit ? left : Infinity);
      const taken = acquireFromBatch(this.#runs, { ...batch, lastOffset: lastInFlight }, request, { limit, acquired, settings });
      // Stop if this batch was acquired only in part. Moving on to the next batch would skip its remaining records.
      if (taken.isLast || lastInFlight < batch.lastOffset) break;
      left -= taken.count;
      hardLeft -= taken.count;
    }
    this.#runs.merge();
    this.#moveStart();
    return request.isolatesCrashes === true ? withPreviousAttempts(acquired, this.#errors) : acquired;
  }

  /** Archives offsets that are missing from the log or must not be delivered. */
  #skip(firstOffset: Offset, lastOffset: Offset): void {
    if (lastOffset < firstOffset) return;
    this.#skippedEnd = Math.max(this.#skippedEnd, lastOffset + 1);
    this.#runs.extend(lastOffset, newRecords);
    const skipped = this.#runs.cut(firstOffset, lastOffset).filter(({ state }) => state === recordState.available);
    for (const run of skipped) moveTo(run, recordState.archived);
    for (const batch of toStateBatches(skipped, this.#errors)) {
      this.#unwrittenSkips.push(batch);
      this.#errors.delete(batch);
      this.#waiting.onDone(batch.firstOffset, batch.lastOffset);
    }
  }

  /**
   * True if the share partition has advanced over skipped offsets, such as transaction markers, since its state was last
   * persisted. No member acknowledges those offsets, so only a checkpoint persists that progress. Without one, the stored start
   * offset would stop at the first skipped offset, and an offset reset would redeliver finished records.
   */
  get needsCheckpoint(): boolean {
    const { startOffset, deliveryCompleteCount } = this.#written;
    if (this.#skippedEnd <= startOffset) return false;
    return this.#runs.startOffset !== startOffset || this.#waiting.countDone() !== deliveryCompleteCount;
  }

  /** Returns a write of the start offset and the number of complete records, or null if `needsCheckpoint` is false. */
  checkpoint(): ShareWrite | null {
    return this.needsCheckpoint ? this.position() : null;
  }

  /** Returns a write that changes no record. */
  position(): ShareWrite {
    return expectDefined(this.#toWrite([], {}, true), 'a forced write is never empty');
  }

  // Acknowledgements and lock expiry --------------------------------------------------------------------------------

  /**
   * Applies a member's acknowledgements atomically. Returns an error code, the write to persist, or null if there is nothing to
   * persist.
   */
  acknowledge(memberId: string, ranges: readonly Acknowledgement[], nowMs: number): ShareWrite | ErrorCode | null {
    const settings = this.#settings();
    for (const range of ranges) {
      const error = this.#checkOwner(memberId, range);
      if (error !== ErrorCode.NONE) return error;
      const isRenewal = range.type === acknowledgeType.renew;
      if (isRenewal && !settings.isRenewEnabled) return ErrorCode.INVALID_RECORD_STATE;
    }
    this.#maybeStartOutcomes();
    const write = {};
    const changed: Run[] = [];
    this.#runs.splitAround(ranges);
    for (const details of ranges) {
      const { firstOffset, lastOffset, type, errorMessage } = details;
      for (const run of this.#runs.cut(firstOffset, lastOffset)) {
        assert(run.memberId === memberId, 'a member acknowledges only the records that it holds', run.firstOffset);
        if (type === acknowledgeType.renew) {
          run.dueMs = nowMs + (details.lockMs ?? settings.recordLockDurationMs);
          run.mayBeBystander = details.mayBeBystander === true;
          continue;
        }
        const state = stateAfter(run, settings, details);
        const isRetried = state === recordState.available;
        const delayMs = isRetried ? (details.releaseDelayMs ?? releaseDelayMs(settings, attemptsOf(run))) : 0;
        run.pending = {
          write,
          state,
          dueMs: delayMs === 0 ? 0 : Math.ceil(nowMs + this.#wallOffsetMs() + delayMs),
          backoffMs: Math.ceil(delayMs),
          // Postponing refunds an attempt. If the member repeats the request, the record's attempts must not drop below zero.
          isPostponed: isRetried && details.isPostponed === true && attemptsOf(run) > 0,
        };
        this.#errors.delete(run);
        if (errorMessage !== undefined && isRetried) this.#errors.add(run, errorMessage);
        if (errorMessage !== undefined && state === recordState.archiving)
          this.#errors.addWhole(run.firstOffset, errorMessage, details.errorDetails);
        run.isRejected = type === acknowledgeType.reject;
        changed.push(run);
      }
    }
    this.#addFailures(changed);
    // Records that were archived when their lock expired advance the start offset in memory before it is persisted, so a new
    // leader could redeliver them. If a member acknowledges such a record late, persist the start offset before confirming.
    const mustPersistStart = ranges.some(({ firstOffset }) => firstOffset < Math.min(this.#expiredEnd, this.#runs.startOffset));
    return this.#toWrite(changed, write, mustPersistStart);
  }

  /** Gives the member its locks back where possible, and applies its acknowledgements to those records. */
  updateLocks(request: LockRequest): { results: ShareLockResult[]; write: ShareWrite | null } | ErrorCode {
    const { memberId, updates, nowMs } = request;
    const { recordLockDurationMs, isRenewEnabled } = this.#settings();
    // The member is repeating an acknowledgement whose write is still in progress, and may yet fail.
    const isRepeated = ({ offset, type }: LockUpdate): boolean => {
      const run = this.#runs.at(offset);
      return type !== acknowledgeType.renew && run?.memberId === memberId && run.pending !== null;
    };
    if (updates.some(isRepeated)) return ErrorCode.REQUEST_TIMED_OUT;
    const { previousMemberId, maxOffset } = request;
    const claim = {
      memberId,
      previousMemberId,
      maxOffset,
      dueMs: nowMs + recordLockDurationMs,
      mayRegainExpired: isRenewEnabled,
    };
    const ranges: Acknowledgement[] = [];
    const results = updates.map((update) => {
      const result = regainLock(this.#runs, this.#waiting, update, claim);
      const isAllowed = update.type !== acknowledgeType.renew || isRenewEnabled;
      if (result === null && isAllowed) addRange(ranges, update);
      return result ?? shareLockResult.applied;
    });
    const write = this.acknowledge(memberId, ranges, nowMs);
    return isError(write) ? write : { results, write };
  }

  #checkOwner(memberId: string, { firstOffset, lastOffset }: Acknowledgement): ErrorCode {
    const { startOffset, endOffset } = this.#runs;
    // These records were already deleted by retention or completed earlier.
    if (lastOffset < startOffset) return ErrorCode.NONE;
    if (startOffset === endOffset) return ErrorCode.INVALID_RECORD_STATE;
    if (lastOffset >= endOffset) return ErrorCode.INVALID_REQUEST;
    for (const run of this.#runs.overlapping(Math.max(firstOffset, startOffset), lastOffset)) {
      const isOwn = run.state === recordState.acquired && run.memberId === memberId;
      if (!isOwn || run.pending !== null) return ErrorCode.INVALID_RECORD_STATE;
    }
    return ErrorCode.NONE;
  }

  /**
   * Releases the records of a member whose session has ended. The attempt counts toward their delivery limit, as it does when a
   * lock times out. Otherwise a record that crashes its consumers would be redelivered forever (KAFKA-19972).
   */
  release(memberId: string, nowMs: number): ShareWrite | null {
    const held = this.#runs.all.filter((run) => run.memberId === memberId && run.pending === null);
    return this.#endLocks(held, nowMs);
  }

  /** Makes the member's locks expire by `dueMs`, unless it renews them. */
  shortenLocks(memberId: string, dueMs: number): void {
    for (const run of this.#runs.all) if (run.memberId === memberId) run.dueMs = Math.min(run.dueMs, dueMs);
  }

  expiredLocks(nowMs: number): Readonly<Run>[] {
    const isOver = ({ state, dueMs, pending }: Run): boolean =>
      state === recordState.acquired && dueMs <= nowMs && pending === null;
    return this.#runs.all.filter(isOver);
  }

  /** Expires the locks and release backoffs that have timed out. */
  tick(nowMs: number, ownLimits?: OwnLimits): ShareWrite | null {
    this.#resumeDue(nowMs);
    for (const offset of ownLimits?.keys() ?? []) this.#runs.cut(offset, offset);
    const late = this.expiredLocks(nowMs);
    if (late.length > 0) sometimes('share: lock of a record timed out');
    return this.#endLocks(late, nowMs, ownLimits);
  }

  /** Makes unacknowledged records available again, or archives those that have reached the delivery count limit. */
  #endLocks(runs: readonly Run[], nowMs: number, ownLimits?: OwnLimits): ShareWrite | null {
    const settings = this.#settings();
    const write = {};
    this.#maybeStartOutcomes();
    for (const run of runs) {
      assert(run.state === recordState.acquired && run.pending === null, 'only an unacknowledged lock ends', run.firstOffset);
      const deliveryCountLimit = ownLimits?.get(run.firstOffset)?.attempts;
      const isRepeated = isExcused(run, deliveryCountLimit ?? settings.deliveryCountLimit);
      if (isRepeated) run.postponements++;
      const state = stateAfter(run, settings, { type: acknowledgeType.release, deliveryCountLimit });
      this.#errors.delete(run);
      if (isRepeated) this.#errors.add(run, interruptions.excused);
      else if (state === recordState.available && ownLimits !== undefined) this.#errors.add(run, interruptions.lockLost);
      if (state === recordState.archiving && deliveryCountLimit !== undefined) {
        this.#errors.add(
          run,
          `The job's ${deliveryCountLimit} attempts are used up. A worker crashed or lost its lock in the last.`,
        );
      }
      if (state === recordState.available || (state === recordState.archived && !this.#isOrdered)) {
        moveTo(run, state);
        if (isDone(state)) this.#expiredEnd = Math.max(this.#expiredEnd, run.lastOffset + 1);
        continue;
      }
      // Dead-letter the records, or deliver the next ones of their keys, only after this state is persisted. Otherwise a new
      // leader could redeliver them. A failed write is retried.
      run.pending = { write, state, dueMs: 0 };
      run.dueMs = nowMs + settings.recordLockDurationMs;
      run.isRejected = false;
    }
    this.#addFailures(runs);
    return this.#toWrite(runs, write);
  }

  /** Completes a write. If it succeeded, its transitions take effect; otherwise the records keep their previous state. */
  onWritten(write: ShareWrite, isWritten: boolean): void {
    assert(write.stateEpoch === this.#stateEpoch, 'a write completes in the state epoch that made it', write.stateEpoch);
    if (!isWritten) sometimes('share: what became of records could not be written');
    if (isWritten && write.startOffset >= this.#expiredEnd) this.#expiredEnd = 0;
    if (isWritten) this.#outcomes.onWritten(write);
    else this.#retractFailures(write);
    const done: Run[] = [];
    const setBackMs = Math.max(0, this.#backoffOffsetMs() - this.#wallOffsetMs());
    for (const run of this.#runs.all) {
      const { pending } = run;
      if (pending === null || pending.write !== write) continue;
      run.pending = null;
      if (!isWritten) continue;
      moveTo(run, pending.state);
      if (pending.isPostponed === true) run.postponements++;
      if (pending.dueMs > 0) this.#waiting.park(run, pending.dueMs + setBackMs);
      else if (isDone(pending.state)) done.push(run);
    }
    for (const run of done) {
      this.#errors.delete(run);
      this.#waiting.onDone(run.firstOffset, run.lastOffset);
    }
    this.#runs.merge();
    this.#moveStart();
  }

  /**
   * Ends the backoffs in a range, or removes its records except for those that are acquired or being dead-lettered. Unlike an
   * acknowledgement, this takes effect at once. The caller must deliver nothing until the write has succeeded, and must discard
   * this object if it fails.
   */
  alter(action: RecordAction, range: OffsetRange): { readonly count: number; readonly write: ShareWrite | null } {
    this.#maybeStartOutcomes();
    const { count, removed, withdrawn, changed } =
      action === 'retry' ? endBackoffs(this.#waiting, range) : removeRecords(this.#runs, this.#waiting, range);
    this.#outcomes.add('removed', removed);
    this.#outcomes.add(this.#keepsWithdrawals?.() === true ? 'withdrawn' : 'removed', withdrawn);
    if (action === 'remove') for (const run of changed) this.#errors.delete(run);
    this.#moveStart();
    return { count, write: this.#toWrite(count === 0 ? [] : changed, {}) };
  }

  /** Drops the records below the log start offset. */
  onLogStart(logStartOffset: Offset): void {
    this.#errors.delete({ firstOffset: 0, lastOffset: logStartOffset - 1 });
    this.#waiting.dropBefore(logStartOffset);
    this.#runs.dropBefore(logStartOffset);
    this.#moveStart();
  }

  // Dead letters ----------------------------------------------------------------------------------------------------

  /** Returns the dead letters that have not been returned before. Call `archive` once they are written. */
  takeDeadLetters(): DeadLetters[] {
    const taken: DeadLetters[] = [];
    for (const run of this.#runs.all) {
      if (run.state !== recordState.archiving || run.dueMs === Infinity) continue;
      run.dueMs = Infinity;
      const { firstOffset, lastOffset, isRejected } = run;
      taken.push({ firstOffset, lastOffset, deliveryCount: attemptsOf(run), isRejected });
    }
    return taken;
  }

  /** Returns the error with which a member gave up on a record that is being dead-lettered. */
  errorOf(offset: Offset): string | undefined {
    return this.#errors.get(offset);
  }

  errorDetailsOf(offset: Offset): ErrorDetails | undefined {
    return this.#errors.detailsOf(offset);
  }

  /** Archives ascending ranges whose dead letters are written. Call it again if the persister rejects the write. */
  archive(ranges: readonly DeadLetters[]): ShareWrite | null {
    this.#maybeStartOutcomes();
    this.#runs.splitAround(ranges);
    const runs = ranges
      .flatMap(({ firstOffset, lastOffset }) => this.#runs.cut(firstOffset, lastOffset))
      .filter(({ state }) => state === recordState.archiving);
    const write = {};
    for (const run of runs) run.pending = { write, state: recordState.archived, dueMs: 0 };
    this.#addFailures(runs);
    return this.#toWrite(runs, write);
  }

  // Outcomes --------------------------------------------------------------------------------------------------------

  /** Returns a function that says how the finished records from an offset on have ended. It must not be used after an `await`. */
  outcomeReader(): (offset: Offset) => OutcomeRange {
    return this.#outcomes.reader();
  }

  /** A finished record below this offset may have been removed before its first delivery, although its outcome is unknown. */
  get forgottenWithdrawalsEnd(): Offset {
    return this.#outcomes.forgottenWithdrawalsEnd;
  }

  /** Precedes every change that can finish a record. */
  #maybeStartOutcomes(): void {
    if (this.#outcomes.isStarted || this.#keepsOutcomes?.() !== true) return;
    const finished = [...this.statuses.from(this.startOffset)].filter(({ state }) => state === 'finished');
    this.#outcomes.start(this.startOffset, finished);
    this.#addFailures(this.#runs.all.filter(({ pending }) => pending !== null));
  }

  /** The outcome travels with the write that archives the records, so that no leader sees one without the other. */
  #addFailures(runs: readonly Run[]): void {
    if (!this.#outcomes.isStarted) return;
    const archived = runs.filter(({ pending, state }) => (pending?.state ?? state) === recordState.archived);
    this.#outcomes.add('failed', archived);
  }

  /** After a failed write, a member still holds the records that it has rejected, and may yet accept them. */
  #retractFailures(write: ShareWrite): void {
    const held = this.#runs.all.filter(
      ({ state, pending }) =>
        state === recordState.acquired && pending?.write === write && pending.state === recordState.archived,
    );
    this.#outcomes.add('unknown', held);
  }

  // -----------------------------------------------------------------------------------------------------------------

  /**
   * Builds the state update to persist for the changed runs. The result is the `identity` object itself, because the runs'
   * pending transitions already refer to that object.
   */
  #toWrite(changed: readonly Run[], identity: object, mustPersistStart = false): ShareWrite | null {
    const batches = toStateBatches(changed, this.#errors);
    if (this.#unwrittenSkips.length >= maxUnwrittenSkips) for (const skip of this.#unwrittenSkips.splice(0)) batches.push(skip);
    const { startOffset } = this.#runs;
    assert(startOffset <= this.#waiting.lowestOffset, 'no write moves the start offset past a parked record', startOffset);
    const deliveryCompleteCount = this.#waiting.countDone();
    this.#runs.merge();
    this.#moveStart();
    if (batches.length === 0 && !mustPersistStart) return null;
    this.#written = { startOffset, deliveryCompleteCount };
    return Object.assign(
      identity,
      { stateEpoch: this.#stateEpoch, startOffset, batches, deliveryCompleteCount },
      this.#outcomes.unwritten,
    );
  }

  #moveStart(): void {
    const offset = this.#waiting.firstUnfinished();
    this.#runs.dropBefore(offset);
    if ((this.#unwrittenSkips.at(-1)?.lastOffset ?? Infinity) < offset) this.#unwrittenSkips.length = 0;
  }
}

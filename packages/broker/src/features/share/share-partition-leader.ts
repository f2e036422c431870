/**
 * One share group's view of a partition that this broker leads. It loads and unloads the share partition state machine, acquires
 * records from it, and connects it to the clock and the persister. Its parts have the other jobs: `MemberLocks`, `OrderingKeys`,
 * `WaitingFetches`, `DeadLetterQueue` and `JobControl`.
 *
 * It lives no longer than the leadership, and the next leader loads the same state from the persister. Acknowledgements are
 * persisted before they are confirmed to members, and writes from an older leader epoch are rejected.
 */
import type { Offset, Timer } from '@jackdaw/base';
import { ErrorCode, isError } from '@jackdaw/protocol';
import {
  SharePartition,
  type AcquiredRecords,
  type AcquireRequest,
  type RecordAction,
  type ShareSettings,
  type ShareWrite,
} from '@jackdaw/share';
import { runWhileLeader, type LeaderTask } from '../host/leader-tasks.ts';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';
import type { Failure } from './dead-letter-content.ts';
import { DeadLetterQueue } from './dead-letter-queue.ts';
import { DeadLetterWriter } from './dead-letter-writer.ts';
import { JobControl } from './job-control.ts';
import { MemberLocks } from './member-locks.ts';
import { OrderingKeys } from './ordering-keys.ts';
import { fencedErrors, memberErrorOf, retriableErrors, retryBackoffMs } from './persister-errors.ts';
import {
  keyReaderOf,
  readableEndOf,
  type SharePartitionAccess,
  type SharePartitionLeaderOptions,
} from './share-partition-context.ts';
import { loadShareState, storedRangeCounter } from './stored-share-state.ts';
import { WaitingFetches } from './waiting-fetches.ts';
import { WriteQueue } from './write-queue.ts';

/**
 * The delay before progress is written as a checkpoint. While members are busy, their next acknowledgement persists the same
 * progress and makes the checkpoint unnecessary.
 */
const checkpointDelayMs = 1_000;
/** Backoffs end by the wall clock, which can jump, so a partition with waiting records looks at it this often. */
const clockCheckIntervalMs = 1_000;

export class SharePartitionLeader implements LeaderTask {
  readonly leaderPartition: LeaderPartition;
  /** Resolves when loading has succeeded or failed. */
  readonly loaded: Promise<void>;
  readonly locks: MemberLocks;
  readonly keys: OrderingKeys;
  readonly fetches: WaitingFetches;
  readonly #options: SharePartitionLeaderOptions;
  readonly #chargeId: string;
  readonly #writes: WriteQueue;
  readonly #deadLetters: DeadLetterQueue;
  readonly #jobs: JobControl;
  readonly #detach: () => void;
  /** Null until the state has been loaded. */
  #state: SharePartition | null = null;
  /** The requests that wait for the load. They have no session, which would keep the partition loaded. */
  #waitingRequests = 0;
  /** The error code with which this instance stopped, or NONE while it is active. */
  #endedWith: ErrorCode = ErrorCode.NONE;
  #timer: Timer | null = null;
  #timerDueMs = Infinity;
  #checkpointTimer: Timer | null = null;
  /** The average record size in the last read, used to size the next read. */
  recordBytes = 1_000;
  timedOutRecords = 0;

  constructor(options: SharePartitionLeaderOptions) {
    const { key, leaderPartition, persister, timers } = options;
    this.leaderPartition = leaderPartition;
    this.#options = options;
    this.#chargeId = `${key.topicId}:${key.partition}:${key.groupId}`;
    this.#writes = new WriteQueue(persister, { key, leaderEpoch: leaderPartition.leader.leaderEpoch });
    const isActive = (): boolean => this.#endedWith === ErrorCode.NONE;
    const failureOf = (offset: Offset): Failure => ({
      error: this.#state?.errorOf(offset),
      details: this.#state?.errorDetailsOf(offset),
    });
    const access: SharePartitionAccess = {
      state: () => this.state,
      endedWith: () => this.#endedWith,
      whenLoaded: (serve) => this.#whenLoaded(serve),
      write: (write, onDone) => this.#write(write, onDone),
      charge: () => this.#charge(),
      setTimer: () => this.#setTimer(),
      onChanged: () => this.#changed(),
      maybeEnd: () => this.maybeEnd(),
    };
    const writer = new DeadLetterWriter({ ...options, ...options.deadLetters, isActive, failureOf });
    this.#deadLetters = new DeadLetterQueue(access, writer, timers);
    this.#jobs = new JobControl({ ...options, reader: () => keyReaderOf(options) });
    this.fetches = new WaitingFetches(timers);
    this.keys = new OrderingKeys(options, access);
    this.locks = new MemberLocks(options, access, this.#jobs, this.fetches);
    this.#detach = runWhileLeader(leaderPartition, this);
    this.loaded = this.#load();
  }

  /** The error code to return to members. NONE while the partition is active or loading, or after a transient error. */
  get errorCode(): ErrorCode {
    return retriableErrors.has(this.#endedWith) ? ErrorCode.NONE : this.#endedWith;
  }

  /** Null until the state has been loaded, and after this instance has stopped. */
  get state(): SharePartition | null {
    return this.#endedWith === ErrorCode.NONE ? this.#state : null;
  }

  get deadLetters(): DeadLetterQueue['counts'] {
    return this.#deadLetters.counts;
  }

  /** Unloads the partition if the group has no members here and reloading it from the persister would lose nothing. */
  maybeEnd(): void {
    const isDone = this.#writes.isIdle && this.#deadLetters.isIdle && this.#waitingRequests === 0;
    const isIdle = isDone && this.state !== null && this.#nextDueMs(this.#options.clock.monotonicMs()) === Infinity;
    if (!isIdle || this.#options.hasMembers()) return;
    // Persist the remaining progress before unloading. `maybeEnd` runs again once the checkpoint has been written.
    if (this.state?.needsCheckpoint === true) this.#checkpoint();
    else this.end(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  }

  async #load(): Promise<void> {
    const { clock, config } = this.#options;
    const stored = await loadShareState(this.#options, this.#writes);
    if (isError(stored)) return this.#fail(stored);
    if (this.#endedWith !== ErrorCode.NONE) return undefined;
    const settings = (): ShareSettings => {
      const current = config();
      return { ...current, hasDeadLetters: current.deadLetterTopic !== null };
    };
    this.keys.isOrdered = config().isOrdered;
    this.#jobs.configure();
    this.locks.onLoaded(stored.lockHolders ?? []);
    this.#state = new SharePartition({
      state: stored,
      settings,
      isOrdered: this.keys.isOrdered,
      nowMs: clock.monotonicMs(),
      wallOffsetMs: () => clock.wallMs() - clock.monotonicMs(),
      keepsOutcomes: () => this.#jobs.isQueue,
      keepsWithdrawals: () => this.#jobs.freesIds,
    });
    // Queue the pending dead-letter records before applying the log start offset, so that those whose originals retention has
    // deleted are still dead-lettered.
    this.#deadLetters.send();
    this.onLogStart();
    return undefined;
  }

  /** Returns the offset to read from for a member owned by this user, or null if the member can acquire nothing. */
  nextOffset(memberId: string, owner: string): Offset | null {
    const { clock, charges } = this.#options;
    const { state } = this;
    if (state === null || !this.locks.mayAcquire(memberId)) return null;
    const nowMs = clock.monotonicMs();
    const isAllowed = this.allowance(nowMs) > 0;
    // The partition's turn may have ended without any event, and the fetch must be woken for the next one.
    if (!isAllowed) this.#setTimer();
    const offset = isAllowed ? state.nextOffset(nowMs) : null;
    return offset === null || state.mustProgress(offset) || charges.roomFor(owner) > 0 ? offset : null;
  }

  /** The most records that may be acquired now. */
  allowance(nowMs: number): number {
    return this.#jobs.allowance(nowMs);
  }

  acquire(request: Omit<AcquireRequest, 'nowMs' | 'room'>, owner: string): AcquiredRecords[] {
    const { clock, charges } = this.#options;
    const nowMs = clock.monotonicMs();
    const allowance = this.allowance(nowMs);
    if (allowance === 0) return [];
    const isRecordLimit = request.isRecordLimit || this.#jobs.limitsFetches;
    const room = Math.min(allowance, charges.roomFor(owner));
    const acquired = this.state?.acquire({ ...request, isRecordLimit, nowMs, room }) ?? [];
    this.#jobs.onDelivered(acquired, nowMs);
    this.#charge(acquired.length > 0 ? owner : undefined);
    this.#setTimer();
    this.#scheduleCheckpoint();
    if (acquired.length > 0) this.fetches.endOffer();
    return acquired;
  }

  /**
   * Returns true if a member that only waits should fetch now. Until it has, or for a moment, other members are not told, so that
   * one new record does not make every idle member fetch.
   */
  offer(memberId: string, owner: string): boolean {
    if (this.fetches.hasOpenOffer) return false;
    const offset = this.nextOffset(memberId, owner) ?? Infinity;
    if (offset >= readableEndOf(this.#options) && this.keys.nextUnread(owner) === null) return false;
    this.fetches.openOffer();
    return true;
  }

  /** Applies a change of the group's config. A new order needs a new load, after which members regain their locks. */
  onConfigChanged(): void {
    if (this.state === null) return;
    this.#jobs.configure();
    if (this.#options.config().isOrdered === this.keys.isOrdered) this.#changed();
    else this.end(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  }

  /**
   * Called by a test cluster that advances the wall clock while the log ends at `endOffset`. A real clock's jump does not get
   * here, because it must not lift the rate limit.
   */
  skipTime(skippedMs: number, endOffset: Offset): void {
    if (this.state === null) return;
    let backlog = 0;
    for (const status of this.state.statuses.from(this.state.startOffset)) {
      if (status.state === 'finished' || status.state === 'running') continue;
      backlog += Math.max(0, Math.min(status.lastOffset + 1, endOffset) - status.firstOffset);
    }
    this.#jobs.skipTime(skippedMs, backlog);
    queueMicrotask(() => this.#changed());
  }

  // Requests without a share session --------------------------------------------------------------------------------

  async #whenLoaded<T>(serve: (state: SharePartition, visibleEnd: Offset) => T | Promise<T>): Promise<T | ErrorCode> {
    if (this.#state === null) {
      this.#waitingRequests++;
      await this.loaded;
      this.#waitingRequests--;
      // This request may turn out to change nothing, and then no write unloads the partition.
      queueMicrotask(() => this.maybeEnd());
    }
    const { state } = this;
    if (state === null) return memberErrorOf(this.#endedWith);
    const { leader, replica } = this.leaderPartition;
    const visibleEnd = replica.bounds.highWatermarkFor(false);
    return leader.isHighWatermarkReady && visibleEnd !== null ? await serve(state, visibleEnd) : ErrorCode.OFFSET_NOT_AVAILABLE;
  }

  /** A removal takes effect in memory first, so the result is withheld until the removals that it shows are persisted. */
  inspect<T extends object>(read: (state: SharePartition) => T): Promise<T | ErrorCode> {
    return this.#whenLoaded(async (state) => {
      const result = read(state);
      const errorCode = await this.#jobs.lastAlteration;
      return errorCode === ErrorCode.NONE ? result : errorCode;
    });
  }

  /** Ends the backoffs in a range, or removes its records that are not acquired. Resolves once that is persisted. */
  alter(action: RecordAction, firstOffset: Offset, lastOffset: Offset, owner: string): Promise<{ count: number } | ErrorCode> {
    return this.#whenLoaded(async (state, visibleEnd) => {
      if (this.locks.awaitsHolders) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
      const range = { firstOffset, lastOffset: Math.min(lastOffset, visibleEnd - 1) };
      return await this.#jobs.alter(state, action, range, (write, onDone) => {
        this.#charge(owner);
        return this.#write(write, (result) => {
          onDone();
          if (result !== ErrorCode.NONE) this.#fail(result);
        });
      });
    });
  }

  // Log events and writes -------------------------------------------------------------------------------------------

  onHighWatermark(): void {
    this.fetches.wake();
  }

  abort(): void {
    this.end(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  onLogStart(): void {
    this.#state?.onLogStart(this.leaderPartition.replica.bounds.logStartOffset);
    this.#changed();
  }

  async #write(write: ShareWrite, onDone?: (errorCode: ErrorCode) => void): Promise<ErrorCode> {
    const errorCode = await this.#writes.write(write);
    onDone?.(errorCode);
    this.#state?.onWritten(write, errorCode === ErrorCode.NONE);
    if (fencedErrors.has(errorCode)) this.#fail(errorCode);
    this.#changed();
    return memberErrorOf(errorCode);
  }

  #scheduleCheckpoint(): void {
    if (this.#checkpointTimer !== null || this.state?.needsCheckpoint !== true) return;
    this.#checkpointTimer = this.#options.timers.setTimer(checkpointDelayMs, () => {
      this.#checkpointTimer = null;
      // A write in flight schedules another checkpoint when it completes.
      if (this.#writes.isIdle) this.#checkpoint();
    });
  }

  #checkpoint(): void {
    const write = this.state?.checkpoint() ?? null;
    if (write !== null) void this.#write(write);
  }

  // Stopping and timers ---------------------------------------------------------------------------------------------

  /** Stops serving and unloads the partition. */
  end(errorCode: ErrorCode): void {
    this.#stop(errorCode);
    this.#options.onEnded();
    this.fetches.wake();
  }

  /** Stops serving, but stays registered during the backoff, so that fetches see the error instead of triggering another load. */
  #fail(errorCode: ErrorCode): void {
    if (this.#endedWith !== ErrorCode.NONE) return;
    this.#stop(fencedErrors.has(errorCode) ? ErrorCode.NOT_LEADER_OR_FOLLOWER : errorCode);
    this.#timer = this.#options.timers.setTimer(retryBackoffMs, () => this.end(errorCode));
    this.fetches.wake();
  }

  #stop(errorCode: ErrorCode): void {
    this.#timer?.cancel();
    this.#checkpointTimer?.cancel();
    this.fetches.close();
    if (this.#endedWith !== ErrorCode.NONE) return;
    this.#endedWith = errorCode;
    this.#detach();
    if (this.#state === null) return;
    const { charges } = this.#options;
    charges.charge(
      this.#chargeId,
      errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ? 0 : this.#state.runs.length + Math.ceil(this.#state.waiting.size / 2),
    );
    charges.unload(this.#chargeId, storedRangeCounter(this.#options));
  }

  #charge(owner?: string): void {
    if (this.state !== null) this.#options.charges.charge(this.#chargeId, this.state.maxRuns, owner);
  }

  #changed(): void {
    if (this.state?.waiting.isFull === true)
      this.#options.onWaitingFull(this.#options.key.groupId, this.leaderPartition.replica.name);
    this.#charge();
    this.#deadLetters.send();
    this.#setTimer();
    this.#scheduleCheckpoint();
    this.fetches.wake();
    this.maybeEnd();
  }

  #nextDueMs(nowMs: number): number {
    const pacedMs = this.#jobs.blockedUntilMs(nowMs) ?? Infinity;
    return Math.min(this.state?.nextDueMs ?? Infinity, this.locks.checkInDeadlineMs ?? Infinity, pacedMs);
  }

  #setTimer(): void {
    if (this.#endedWith !== ErrorCode.NONE) return;
    const nowMs = this.#options.clock.monotonicMs();
    let dueMs = this.#nextDueMs(nowMs);
    if (dueMs < Infinity && this.state !== null && (this.state.waiting.size > 0 || this.#jobs.hasRateLimit))
      dueMs = Math.min(dueMs, nowMs + clockCheckIntervalMs);
    if (dueMs >= this.#timerDueMs) return;
    this.#timer?.cancel();
    this.#timerDueMs = dueMs;
    this.#timer = this.#options.timers.setTimer(Math.max(0, Math.ceil(dueMs - nowMs)), () => void this.#tick());
  }

  async #tick(): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    const expired = this.state?.expiredLocks(nowMs) ?? [];
    // No other tick may start during the read.
    this.#timerDueMs = -Infinity;
    const policies = expired.length > 0 && this.#jobs.isQueue ? await this.#jobs.readPolicies(expired) : undefined;
    this.#timerDueMs = Infinity;
    const write = this.state?.tick(nowMs, policies) ?? null;
    // Batches that were never delivered are skipped offsets, which travel with any write.
    for (const { firstOffset, lastOffset, deliveryCount } of write?.batches ?? []) {
      if (deliveryCount > 0) this.timedOutRecords += lastOffset - firstOffset + 1;
    }
    if (write !== null) void this.#write(write);
    this.locks.tick(nowMs);
    this.#changed();
  }
}

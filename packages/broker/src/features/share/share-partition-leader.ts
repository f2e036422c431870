/**
 * One share group's view of a partition that this broker leads. Connects the share partition state machine to the clock, the
 * persister and waiting fetches.
 *
 * It lives no longer than the leadership, and the next leader loads the same state from the persister. Acknowledgements are
 * persisted before they are confirmed to members, and writes from an older leader epoch are rejected.
 */
import type { Clock, Offset, Timer, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, isError, type ShareLockResult } from '@jackdaw/protocol';
import {
  LockHolders,
  logBatches,
  SharePartition,
  type Acknowledgement,
  type AcquiredRecords,
  type AcquireRequest,
  type DeadLetters,
  type LockRequest,
  type RecordAction,
  type SharePartitionKey,
  type SharePersister,
  type ShareSettings,
  type ShareWrite,
} from '@jackdaw/share';
import { runWhileLeader, type LeaderTask } from '../host/leader-tasks.ts';
import type { PartitionRead } from '../../core/fetch/read-partition.ts';
import type { TimestampSearches } from '../../core/fetch/timestamp-searches.ts';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';
import type { Failure } from './dead-letter-content.ts';
import { type DeadLetterContext, DeadLetterWriter } from './dead-letter-writer.ts';
import { JobControl } from './job-control.ts';
import { readKeys, type KeyReader } from './read-keys.ts';
import type { ShareGroupConfig } from './share-group-config.ts';
import type { CountStoredRanges, ShareStateCharges } from './share-state-charges.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { startOffsetOf } from './start-offset.ts';
import { WriteQueue } from './write-queue.ts';

export interface SharePartitionLeaderOptions {
  readonly key: SharePartitionKey;
  readonly leaderPartition: LeaderPartition;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly persister: SharePersister;
  readonly charges: ShareStateCharges;
  readonly searches: Pick<TimestampSearches, 'run'>;
  readonly deadLetters: DeadLetterContext;
  readonly config: () => ShareGroupConfig;
  /** True if any member of the group has a session on this broker. */
  readonly hasMembers: () => boolean;
  readonly hasSession: (memberId: string) => boolean;
  /** Called when this instance stops serving. The next fetch creates a new one. */
  readonly onEnded: () => void;
  readonly onWaitingFull: (groupId: string, partitionName: string) => void;
}

/** The errors that the persister returns when another leader has taken over. */
const fencedErrors: ReadonlySet<number> = new Set([ErrorCode.FENCED_LEADER_EPOCH, ErrorCode.FENCED_STATE_EPOCH]);
/** Transient errors, for example while the share coordinator moves. Members get no error and simply fetch again. */
const retriableErrors: ReadonlySet<number> = new Set([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  // The group has just been created or deleted.
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT,
]);

/** The backoff after a failure. */
const retryBackoffMs = 500;
/**
 * The delay before progress is written as a checkpoint. While members are busy, their next acknowledgement persists the same
 * progress and makes the checkpoint unnecessary.
 */
const checkpointDelayMs = 1_000;
/** Backoffs end by the wall clock, which can jump, so a partition with waiting records looks at it this often. */
const clockCheckIntervalMs = 1_000;
/** How long available records are reserved for the one waiting member that was told about them. */
const offerMs = 10;
/** How long a lock holder keeps its locks after its session has ended. A live one checks in every second, and renews them. */
const reconnectMs = 3_000;

export class SharePartitionLeader implements LeaderTask {
  readonly leaderPartition: LeaderPartition;
  /** Resolves when loading has succeeded or failed. */
  readonly loaded: Promise<void>;
  readonly #options: SharePartitionLeaderOptions;
  readonly #chargeId: string;
  readonly #writes: WriteQueue;
  readonly #deadLetters: DeadLetterWriter;
  readonly #jobs: JobControl;
  readonly #detach: () => void;
  readonly #waiting = new Set<() => void>();
  /** Null until the state has been loaded. */
  #state: SharePartition | null = null;
  #holders = new LockHolders([], 0);
  #isOrdered = false;
  #isReadingKeys = false;
  /** The requests that wait for the load. They have no session, which would keep the partition loaded. */
  #waitingRequests = 0;
  /** Set while an offer is open. */
  #offerTimer: Timer | null = null;
  /** The error code with which this instance stopped, or NONE while it is active. */
  #endedWith: ErrorCode = ErrorCode.NONE;
  #timer: Timer | null = null;
  #timerDueMs = Infinity;
  #checkpointTimer: Timer | null = null;
  /** Records waiting to be dead-lettered, in arrival order. */
  readonly #unwritten: DeadLetters[] = [];
  #isWritingDeadLetters = false;
  /** The average record size in the last read, used to size the next read. */
  recordBytes = 1_000;
  /** Incremented whenever waiting fetches are woken. */
  changes = 0;
  timedOutRecords = 0;

  constructor(options: SharePartitionLeaderOptions) {
    const { key, leaderPartition, persister } = options;
    this.leaderPartition = leaderPartition;
    this.#options = options;
    this.#chargeId = `${key.topicId}:${key.partition}:${key.groupId}`;
    this.#writes = new WriteQueue(persister, { key, leaderEpoch: leaderPartition.leader.leaderEpoch });
    const isActive = (): boolean => this.#endedWith === ErrorCode.NONE;
    const failureOf = (offset: Offset): Failure => ({
      error: this.#state?.errorOf(offset),
      details: this.#state?.errorDetailsOf(offset),
    });
    this.#deadLetters = new DeadLetterWriter({ ...options, ...options.deadLetters, isActive, failureOf });
    this.#jobs = new JobControl({ ...options, reader: () => this.#reader() });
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

  /** The number of dead-letter records written by this instance, and the number still pending. */
  get deadLetters(): { readonly written: number; readonly waiting: number } {
    const waiting = this.#unwritten.reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);
    return { written: this.#deadLetters.written, waiting };
  }

  /** Unloads the partition if the group has no members here and reloading it from the persister would lose nothing. */
  maybeEnd(): void {
    const isDone = this.#writes.isIdle && !this.#isWritingDeadLetters && this.#waitingRequests === 0;
    const isIdle = isDone && this.state !== null && this.#nextDueMs(this.#options.clock.monotonicMs()) === Infinity;
    if (!isIdle || this.#options.hasMembers()) return;
    // Persist the remaining progress before unloading. `maybeEnd` runs again once the checkpoint has been written.
    if (this.state?.needsCheckpoint === true) this.#checkpoint();
    else this.end(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  }

  async #load(): Promise<void> {
    const { key, leaderPartition, persister, clock, config, searches } = this.#options;
    const found = await persister.read(key, leaderPartition.leader.leaderEpoch).catch(() => ErrorCode.UNKNOWN_SERVER_ERROR);
    if (isError(found)) return this.#fail(found);
    const isNew = found.startOffset < 0;
    const startOffset = isNew
      ? await startOffsetOf(leaderPartition, config().autoOffsetReset, clock, searches)
      : found.startOffset;
    if (typeof startOffset !== 'number') return this.#fail(startOffset.errorCode);
    if (isNew) {
      // Persist the start offset now. Otherwise the next leader would start at its own log end and skip records.
      const write = { ...found, startOffset, deliveryCompleteCount: 0 };
      const errorCode = await this.#writes.write(write);
      if (errorCode !== ErrorCode.NONE) return this.#fail(errorCode);
    }
    if (this.#endedWith !== ErrorCode.NONE) return undefined;
    const settings = (): ShareSettings => {
      const current = config();
      return { ...current, hasDeadLetters: current.deadLetterTopic !== null };
    };
    this.#isOrdered = config().isOrdered;
    this.#jobs.configure();
    this.#holders = new LockHolders(found.lockHolders ?? [], clock.monotonicMs());
    this.#state = new SharePartition({
      state: { ...found, startOffset },
      settings,
      isOrdered: this.#isOrdered,
      nowMs: clock.monotonicMs(),
      wallOffsetMs: () => clock.wallMs() - clock.monotonicMs(),
      keepsOutcomes: () => this.#jobs.keepsOutcomes,
    });
    // Queue the pending dead-letter records before applying the log start offset, so that those whose originals retention has
    // deleted are still dead-lettered.
    this.#sendDeadLetters();
    this.onLogStart();
    return undefined;
  }

  /** Returns the offset to read from for a member owned by this user, or null if the member can acquire nothing. */
  nextOffset(memberId: string, owner: string): Offset | null {
    const { clock, charges } = this.#options;
    const { state } = this;
    if (state === null || this.#holders.deadlineMs !== null || this.#holders.isBeingAdded(memberId)) return null;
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
    const acquired = this.state?.acquire({ ...request, nowMs, room: Math.min(allowance, charges.roomFor(owner)) }) ?? [];
    this.#jobs.onDelivered(acquired, nowMs);
    this.#charge(acquired.length > 0 ? owner : undefined);
    this.#setTimer();
    this.#scheduleCheckpoint();
    if (acquired.length > 0) this.#endOffer();
    return acquired;
  }

  /**
   * Returns true if a member that only waits should fetch now. Until it has, or for a moment, other members are not told, so that
   * one new record does not make every idle member fetch.
   */
  offer(memberId: string, owner: string): boolean {
    if (this.#offerTimer !== null) return false;
    const offset = this.nextOffset(memberId, owner) ?? Infinity;
    if (offset >= this.#readableEnd() && this.nextUnreadKey(owner) === null) return false;
    this.#offerTimer = this.#options.timers.setTimer(offerMs, () => this.#endOffer());
    return true;
  }

  #endOffer(): void {
    if (this.#offerTimer === null) return;
    this.#offerTimer.cancel();
    this.#offerTimer = null;
    this.#wake();
  }

  #readableEnd(): Offset {
    const { bounds } = this.leaderPartition.replica;
    const isCommittedOnly = this.#options.config().isolationLevel.toLowerCase() === 'read_committed';
    return (isCommittedOnly ? bounds.lastStableOffsetFor(false) : bounds.highWatermarkFor(false)) ?? -1;
  }

  // Keys ------------------------------------------------------------------------------------------------------------

  /** Returns the offset at which a fetch should call `readKeys`, or null. */
  nextUnreadKey(owner: string): Offset | null {
    const { state } = this;
    if (!this.#isOrdered || this.#isReadingKeys || state === null) return null;
    const offset = state.nextUnreadKey();
    if (offset === null || offset >= this.#readableEnd()) return null;
    const isKnown = offset < state.endOffset || offset === state.startOffset;
    return isKnown || this.#options.charges.roomFor(owner) > 0 ? offset : null;
  }

  /** Learns the keys of the records that `readLog` returns. Other fetches wait for the result instead of repeating the read. */
  async readKeys(
    fromOffset: Offset,
    readLog: () => Promise<PartitionRead>,
  ): Promise<Pick<PartitionRead, 'errorCode' | 'download'>> {
    this.#isReadingKeys = true;
    try {
      const read = await readLog();
      if (read.sizeBytes === 0) return read;
      const keys = await readKeys(this.#reader(), fromOffset, logBatches(read.records, read.abortedTransactions));
      this.state?.addKeys(keys);
      this.#changed();
      return { errorCode: ErrorCode.NONE };
    } finally {
      this.#isReadingKeys = false;
    }
  }

  #reader(): KeyReader {
    const { copier, topicConfigs } = this.#options.deadLetters;
    return { copier, maxDecompressedBytes: topicConfigs.decompressionCeilingBytes };
  }

  /** Applies a change of the group's config. A new order needs a new load, after which members regain their locks. */
  onConfigChanged(): void {
    if (this.state === null) return;
    this.#jobs.configure();
    if (this.#options.config().isOrdered === this.#isOrdered) this.#changed();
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

  // Acknowledgements and locks --------------------------------------------------------------------------------------

  /** Registers a member that keeps its locks across a leader change. Returns false if it must first check in. */
  addHolder(memberId: string): boolean {
    const holders = this.#holders;
    // The member gets records even if the write fails. It then only lacks the protection.
    if (this.state !== null && holders.add(memberId)) void this.#writeHolders(() => holders.onAdded(memberId));
    return !holders.isAwaited(memberId);
  }

  async #writeHolders(onDone?: () => void): Promise<void> {
    if (this.state !== null) await this.#write({ ...this.state.position(), lockHolders: this.#holders.memberIds }, onDone);
  }

  #pruneHolders(): void {
    const isPresent = (id: string): boolean => this.#options.hasSession(id) || this.state?.holdsLocks(id) === true;
    if (this.#holders.prune(isPresent)) void this.#writeHolders();
  }

  /** Resolves to each update's result once the acknowledgements have been persisted. */
  updateLocks(
    { isCheckIn, ...request }: Omit<LockRequest, 'nowMs' | 'maxOffset'> & { readonly isCheckIn: boolean },
    owner: string,
  ): Promise<readonly ShareLockResult[] | ErrorCode> {
    const { clock, charges, hasSession } = this.#options;
    const { memberId } = request;
    return this.#whenLoaded(async (state, visibleEnd) => {
      const nowMs = clock.monotonicMs();
      const maxOffset = charges.roomFor(owner) > 0 ? visibleEnd : state.endOffset;
      const outcome = state.updateLocks({ ...request, maxOffset, nowMs });
      if (isError(outcome)) return outcome;
      // Check-ins have their own connection, so a crashed worker's last one can arrive after its session has ended.
      const mayHaveCrashed = this.#holders.isReconnecting(memberId, nowMs) && !hasSession(memberId);
      if (mayHaveCrashed) state.shortenLocks(memberId, nowMs + reconnectMs);
      this.#charge();
      this.#setTimer();
      if (isCheckIn && this.#holders.checkIn(memberId)) this.#wake();
      const errorCode = outcome.write === null ? ErrorCode.NONE : await this.#write(outcome.write);
      return errorCode === ErrorCode.NONE ? outcome.results : errorCode;
    });
  }

  /** Serves a request that has no share session. */
  async #whenLoaded<T>(serve: (state: SharePartition, visibleEnd: Offset) => T | Promise<T>): Promise<T | ErrorCode> {
    if (this.#state === null) {
      this.#waitingRequests++;
      await this.loaded;
      this.#waitingRequests--;
      // This request may turn out to change nothing, and then no write unloads the partition.
      queueMicrotask(() => this.maybeEnd());
    }
    const { state } = this;
    if (state === null) return this.#codeFor(this.#endedWith);
    const { leader, replica } = this.leaderPartition;
    const visibleEnd = replica.bounds.highWatermarkFor(false);
    return leader.isHighWatermarkReady && visibleEnd !== null ? await serve(state, visibleEnd) : ErrorCode.OFFSET_NOT_AVAILABLE;
  }

  /** Resolves to an error code once the acknowledgements have been persisted. */
  async acknowledge(memberId: string, requested: readonly Acknowledgement[]): Promise<ErrorCode> {
    const { clock } = this.#options;
    const ranges =
      this.state !== null && this.#jobs.releasesJobs(requested)
        ? await this.#jobs.applyPolicies(this.state, memberId, requested)
        : requested;
    const { state } = this;
    if (state === null)
      return this.#endedWith === ErrorCode.NONE ? ErrorCode.INVALID_RECORD_STATE : this.#codeFor(this.#endedWith);
    const write = state.acknowledge(memberId, ranges, clock.monotonicMs());
    if (isError(write)) return write;
    this.#setTimer();
    return write === null ? ErrorCode.NONE : this.#write(write);
  }

  /** Releases the records of a member whose session has ended, so that other members can acquire them. */
  async release(memberId: string): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    const mayReconnect = this.#holders.has(memberId) && this.#options.config().isRenewEnabled;
    if (mayReconnect) this.#holders.onSessionEnded(memberId, nowMs + reconnectMs);
    if (mayReconnect || this.#jobs.isQueue) {
      // A job's lock always ends in `#tick`, which reads its settings. A tick in progress must not see this lock as expired.
      this.state?.shortenLocks(memberId, nowMs + (mayReconnect ? reconnectMs : 1));
      this.#pruneHolders();
      return this.#setTimer();
    }
    const write = this.state?.release(memberId, nowMs) ?? null;
    const writing = write === null ? null : this.#write(write);
    this.#pruneHolders();
    if (writing === null) return;
    this.#wake();
    await writing;
  }

  /** True until the members have checked in with a new leader. Meanwhile, the records that they hold look available. */
  get awaitsHolders(): boolean {
    return this.#holders.deadlineMs !== null;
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
      if (this.awaitsHolders) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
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
    this.#wake();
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
    return this.#codeFor(errorCode);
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

  /** Maps a persister error to the error for members, like Kafka's `SharePartition.fetchPersisterError`. */
  #codeFor(errorCode: ErrorCode): ErrorCode {
    if (fencedErrors.has(errorCode)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return retriableErrors.has(errorCode) ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode;
  }

  // Dead letters ----------------------------------------------------------------------------------------------------

  #sendDeadLetters(): void {
    for (const range of this.state?.takeDeadLetters() ?? []) this.#unwritten.push(range);
    if (this.#unwritten.length > 0 && !this.#isWritingDeadLetters) void this.#writeDeadLetters();
  }

  /** Writes the pending dead-letter records, and then archives the originals. */
  async #writeDeadLetters(): Promise<void> {
    this.#isWritingDeadLetters = true;
    while (this.#unwritten.length > 0 && this.state !== null) {
      // Ranges are written together, because each round reads the log and rewrites the share state.
      const next = ascendingPrefix(this.#unwritten);
      await this.#deadLetters.write(next, (part) => this.#archive(part));
      // Archive any remaining records, which no longer need to be dead-lettered.
      await this.#archive(next);
      this.#unwritten.splice(0, next.length);
    }
    this.#isWritingDeadLetters = false;
    this.maybeEnd();
  }

  async #archive(deadLetters: readonly DeadLetters[]): Promise<void> {
    for (let write = this.state?.archive(deadLetters) ?? null; write !== null; write = this.state?.archive(deadLetters) ?? null) {
      if ((await this.#write(write)) === ErrorCode.NONE) return;
      await sleep(this.#options.timers, retryBackoffMs);
    }
  }

  // Waiting fetches -------------------------------------------------------------------------------------------------

  /** Registers a listener that is called whenever more records may be available. */
  listen(listener: () => void): void {
    this.#waiting.add(listener);
  }

  unlisten(listener: () => void): void {
    this.#waiting.delete(listener);
  }

  /** Stops serving and unloads the partition. */
  end(errorCode: ErrorCode): void {
    this.#stop(errorCode);
    this.#options.onEnded();
    this.#wake();
  }

  /** Stops serving, but stays registered during the backoff, so that fetches see the error instead of triggering another load. */
  #fail(errorCode: ErrorCode): void {
    if (this.#endedWith !== ErrorCode.NONE) return;
    this.#stop(fencedErrors.has(errorCode) ? ErrorCode.NOT_LEADER_OR_FOLLOWER : errorCode);
    this.#timer = this.#options.timers.setTimer(retryBackoffMs, () => this.end(errorCode));
    this.#wake();
  }

  #stop(errorCode: ErrorCode): void {
    this.#timer?.cancel();
    this.#checkpointTimer?.cancel();
    this.#offerTimer?.cancel();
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
    this.#sendDeadLetters();
    this.#setTimer();
    this.#scheduleCheckpoint();
    this.#wake();
    this.maybeEnd();
  }

  #wake(): void {
    this.changes++;
    for (const listener of [...this.#waiting]) listener();
  }

  #nextDueMs(nowMs: number): number {
    const pacedMs = this.#jobs.blockedUntilMs(nowMs) ?? Infinity;
    return Math.min(this.state?.nextDueMs ?? Infinity, this.#holders.deadlineMs ?? Infinity, pacedMs);
  }

  /** Schedules a timer for the next lock expiry or delayed redelivery. */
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
    this.#holders.tick(nowMs);
    this.#pruneHolders();
    this.#changed();
  }
}

/**
 * Returns a function that asks the share coordinator how many ranges it stores for this partition. It is not a method, because
 * the returned closure must not keep the unloaded partition in memory.
 */
function storedRangeCounter({ key, leaderPartition: { leader }, persister }: SharePartitionLeaderOptions): CountStoredRanges {
  const { leaderEpoch } = leader;
  return async () => {
    const found = await persister.read(key, leaderEpoch);
    if (!isError(found)) return found.batches.length;
    return retriableErrors.has(found) ? Infinity : 0;
  };
}

function ascendingPrefix(ranges: readonly DeadLetters[]): DeadLetters[] {
  const end = ranges.findIndex(({ firstOffset }, i) => i > 0 && firstOffset <= (ranges[i - 1] as DeadLetters).lastOffset);
  return ranges.slice(0, end === -1 ? ranges.length : end);
}

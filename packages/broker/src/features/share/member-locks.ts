/**
 * What members do with the records that they have acquired from a share partition: acknowledge them, renew or regain their locks,
 * and release them when their session ends. An acknowledgement is persisted before it is confirmed (D13).
 */
import { ErrorCode, isError, type ShareLockResult } from '@jackdaw/protocol';
import { LockHolders, type Acknowledgement, type LockRequest } from '@jackdaw/share';
import type { JobControl } from './job-control.ts';
import { memberErrorOf } from './persister-errors.ts';
import type { SharePartitionAccess, SharePartitionLeaderOptions } from './share-partition-context.ts';
import type { WaitingFetches } from './waiting-fetches.ts';

/** How long a lock holder keeps its locks after its session has ended. A live one checks in every second, and renews them. */
const reconnectMs = 3_000;

export class MemberLocks {
  readonly #options: SharePartitionLeaderOptions;
  readonly #partition: SharePartitionAccess;
  readonly #jobs: JobControl;
  readonly #fetches: WaitingFetches;
  #holders = new LockHolders([], 0);

  constructor(options: SharePartitionLeaderOptions, partition: SharePartitionAccess, jobs: JobControl, fetches: WaitingFetches) {
    this.#options = options;
    this.#partition = partition;
    this.#jobs = jobs;
    this.#fetches = fetches;
  }

  /** When the wait for the holders' check-ins times out, or null if the leader is not waiting. */
  get checkInDeadlineMs(): number | null {
    return this.#holders.deadlineMs;
  }

  /** True until the members have checked in with a new leader. Meanwhile, the records that they hold look available. */
  get awaitsHolders(): boolean {
    return this.#holders.deadlineMs !== null;
  }

  mayAcquire(memberId: string): boolean {
    return !this.awaitsHolders && !this.#holders.isBeingAdded(memberId);
  }

  onLoaded(storedHolders: readonly string[]): void {
    this.#holders = new LockHolders(storedHolders, this.#options.clock.monotonicMs());
  }

  tick(nowMs: number): void {
    this.#holders.tick(nowMs);
    this.#pruneHolders();
  }

  /** Registers a member that keeps its locks across a leader change. Returns false if it must first check in. */
  addHolder(memberId: string): boolean {
    const holders = this.#holders;
    // The member gets records even if the write fails. It then only lacks the protection.
    if (this.#partition.state() !== null && holders.add(memberId)) void this.#writeHolders(() => holders.onAdded(memberId));
    return !holders.isAwaited(memberId);
  }

  async #writeHolders(onDone?: () => void): Promise<void> {
    const state = this.#partition.state();
    if (state !== null) await this.#partition.write({ ...state.position(), lockHolders: this.#holders.memberIds }, onDone);
  }

  #pruneHolders(): void {
    const isPresent = (id: string): boolean => this.#options.hasSession(id) || this.#partition.state()?.holdsLocks(id) === true;
    if (this.#holders.prune(isPresent)) void this.#writeHolders();
  }

  /** Resolves to each update's result once the acknowledgements have been persisted. */
  update(
    { isCheckIn, ...request }: Omit<LockRequest, 'nowMs' | 'maxOffset'> & { readonly isCheckIn: boolean },
    owner: string,
  ): Promise<readonly ShareLockResult[] | ErrorCode> {
    const { clock, charges, hasSession } = this.#options;
    const { memberId } = request;
    return this.#partition.whenLoaded(async (state, visibleEnd) => {
      const nowMs = clock.monotonicMs();
      const maxOffset = charges.roomFor(owner) > 0 ? visibleEnd : state.endOffset;
      const outcome = state.updateLocks({ ...request, maxOffset, nowMs });
      if (isError(outcome)) return outcome;
      // Check-ins have their own connection, so a crashed worker's last one can arrive after its session has ended.
      const mayHaveCrashed = this.#holders.isReconnecting(memberId, nowMs) && !hasSession(memberId);
      if (mayHaveCrashed) state.shortenLocks(memberId, nowMs + reconnectMs);
      this.#partition.charge();
      this.#partition.setTimer();
      if (isCheckIn && this.#holders.checkIn(memberId)) this.#fetches.wake();
      const errorCode = outcome.write === null ? ErrorCode.NONE : await this.#partition.write(outcome.write);
      return errorCode === ErrorCode.NONE ? outcome.results : errorCode;
    });
  }

  /** Resolves to an error code once the acknowledgements have been persisted. */
  async acknowledge(memberId: string, requested: readonly Acknowledgement[]): Promise<ErrorCode> {
    const { clock } = this.#options;
    const before = this.#partition.state();
    const ranges =
      before !== null && this.#jobs.releasesJobs(requested)
        ? await this.#jobs.applyPolicies(before, memberId, requested)
        : requested;
    const state = this.#partition.state();
    if (state === null) {
      const endedWith = this.#partition.endedWith();
      return endedWith === ErrorCode.NONE ? ErrorCode.INVALID_RECORD_STATE : memberErrorOf(endedWith);
    }
    const write = state.acknowledge(memberId, ranges, clock.monotonicMs());
    if (isError(write)) return write;
    this.#partition.setTimer();
    return write === null ? ErrorCode.NONE : this.#partition.write(write);
  }

  /** Releases the records of a member whose session has ended, so that other members can acquire them. */
  async release(memberId: string): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs();
    const mayReconnect = this.#holders.has(memberId) && this.#options.config().isRenewEnabled;
    if (mayReconnect) this.#holders.onSessionEnded(memberId, nowMs + reconnectMs);
    if (mayReconnect || this.#jobs.isQueue) {
      // A job's lock always ends in the leader's tick, which reads the job's settings. A tick in progress must not see this
      // lock as expired.
      this.#partition.state()?.shortenLocks(memberId, nowMs + (mayReconnect ? reconnectMs : 1));
      this.#pruneHolders();
      return this.#partition.setTimer();
    }
    const write = this.#partition.state()?.release(memberId, nowMs) ?? null;
    const writing = write === null ? null : this.#partition.write(write);
    this.#pruneHolders();
    if (writing === null) return;
    this.#fetches.wake();
    await writing;
  }
}

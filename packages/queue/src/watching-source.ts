/**
 * The job source for Jackdaw clusters. It waits for each leader with a request that acquires nothing, and then fetches without
 * waiting, so an idle or frozen leader reserves none of the worker's slots. `LockKeeper` sends the outcomes on other connections.
 */
import { isRetriable, ShareSession, type SharedPartition, type ShareFetchResult } from '@jackdaw/client';
import { HeldJob } from './held-job.ts';
import type { Demand, JobSource, JobSourceOptions, PartitionsByLeader } from './job-source.ts';
import { failureBackoffMs, maxFetchBytes, retryBackoffMs } from './leader-session.ts';
import { LockKeeper } from './lock-keeper.ts';

interface Leader {
  readonly nodeId: number;
  readonly session: ShareSession;
  /** The fetch that is in flight and can acquire jobs. */
  fetch: { readonly partitions: readonly SharedPartition[]; readonly maxRecords: number } | null;
  isBusy: boolean;
  hasBacklog: boolean;
  fetchedAtMs: number;
  notBeforeMs: number;
}

const lane = 'jobs';
/** A frozen leader is noticed only once a wait is overdue, so waits are short if another broker could take over. */
const waitMs = { replicated: 3_000, singleBroker: 20_000 } as const;
/** After this long, a fetch's slots go to other leaders. Jobs that it still returns wait for a free slot. */
const reservationMs = 250;

export class WatchingSource implements JobSource {
  readonly #options: JobSourceOptions;
  readonly #locks: LockKeeper;
  readonly #leaders = new Map<number, Leader>();
  #byLeader: PartitionsByLeader = new Map();
  #isClosed = false;

  constructor(options: JobSourceOptions) {
    this.#options = options;
    this.#locks = new LockKeeper(options);
  }

  get isSettled(): boolean {
    return this.#locks.size === 0 && [...this.#leaders.values()].every(({ fetch }) => fetch === null);
  }

  holds(job: HeldJob): boolean {
    return this.#locks.holds(job);
  }

  onFinished(job: HeldJob): void {
    this.#locks.onFinished(job);
  }

  dispatch(current: PartitionsByLeader, { idleSlots, isSequential }: Demand, nowMs: number): void {
    // While the metadata is being refreshed, which a frozen broker can delay, the leaders that were last known still serve.
    if (current.size > 0) this.#byLeader = current;
    let reserved = 0;
    let mayCheckIn = true;
    let hasBacklog = false;
    for (const leader of this.#leaders.values()) {
      const { nodeId, fetch, fetchedAtMs } = leader;
      hasBacklog ||= leader.hasBacklog;
      if (fetch === null || nowMs >= fetchedAtMs + reservationMs) continue;
      reserved += fetch.maxRecords;
      // A former leader may still return jobs, which the check-in with its successor must list.
      if (fetch.partitions.length > (this.#byLeader.get(nodeId)?.length ?? 0)) mayCheckIn = false;
      this.#options.wake(fetchedAtMs + reservationMs - nowMs);
    }
    this.#fetchOrWait(isSequential && reserved > 0 ? 0 : idleSlots - reserved, nowMs);
    this.#locks.dispatch(this.#byLeader, { mayCheckIn, hasBacklog }, nowMs);
  }

  #fetchOrWait(freeSlots: number, nowMs: number): void {
    let next: { leader: Leader; partitions: readonly SharedPartition[]; urgency: number } | undefined;
    for (const [nodeId, partitions] of this.#byLeader) {
      const leader = this.#leaderOf(nodeId);
      // Fetch more often from a leader with more partitions, so that all partitions advance at a similar rate.
      const urgency = (nowMs - leader.fetchedAtMs) * partitions.length;
      if (leader.isBusy) continue;
      if (nowMs < leader.notBeforeMs) this.#options.wake(leader.notBeforeMs - nowMs);
      else if (!leader.hasBacklog) void this.#send(leader, partitions, 0);
      else if (urgency > (next?.urgency ?? -1)) next = { leader, partitions, urgency };
    }
    if (next === undefined || freeSlots <= 0) return;
    next.leader.fetchedAtMs = nowMs;
    void this.#send(next.leader, next.partitions, freeSlots);
    if (this.#byLeader.size > 1) this.#options.wake(reservationMs);
  }

  /** Disconnecting ends the waits, and makes the leaders release the jobs that are still held. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#locks.close();
    this.#options.cluster.closeLane(lane);
    return Promise.resolve();
  }

  /** Fetches up to `maxRecords` jobs, or if that is 0, waits until the leader has any. */
  async #send(leader: Leader, partitions: readonly SharedPartition[], maxRecords: number): Promise<void> {
    const { cluster, onJobs } = this.#options;
    const isWaitOnly = maxRecords === 0;
    const maxWaitMs = isWaitOnly ? waitMs[cluster.brokers.size > 1 ? 'replicated' : 'singleBroker'] : 0;
    leader.isBusy = true;
    leader.fetch = isWaitOnly ? null : { partitions, maxRecords };
    let result: ShareFetchResult | undefined;
    try {
      result = await leader.session.fetch(partitions, { maxWaitMs, maxRecords, isWaitOnly });
      if (result.failure !== null || result.hasPartitionErrors) this.#onFailed(leader, result.failure, result.hasRecords);
    } catch (error) {
      this.#onFailed(leader, error, false);
    }
    const acquired = result?.acquired ?? [];
    leader.isBusy = false;
    leader.fetch = null;
    leader.hasBacklog = isWaitOnly ? result?.hasRecords === true : acquired.length >= maxRecords;
    const lock = { sinceMs: cluster.options.platform.clock.monotonicMs(), durationMs: leader.session.lockTimeoutMs };
    const jobs = acquired.map((one) => new HeldJob(one, lock));
    for (const job of jobs) this.#locks.hold(job, leader.nodeId);
    onJobs(jobs);
  }

  /** `error` is null for a partition's retriable error, such as a leader change. */
  #onFailed(leader: Leader, error: unknown, hasRecords: boolean): void {
    if (this.#isClosed) return;
    const { cluster, onFailure, refreshMetadata } = this.#options;
    const backoffMs = error === null || isRetriable(error) ? retryBackoffMs : failureBackoffMs;
    // One failing partition must not slow down the leader's others.
    if (!hasRecords) leader.notBeforeMs = cluster.options.platform.clock.monotonicMs() + backoffMs;
    this.#locks.checkInSoon(leader.nodeId);
    refreshMetadata();
    if (error !== null) onFailure(error);
  }

  #leaderOf(nodeId: number): Leader {
    const known = this.#leaders.get(nodeId);
    if (known !== undefined) return known;
    const { cluster, groupId, memberId } = this.#options;
    const options = { groupId, memberId, lane, maxBytes: maxFetchBytes, acquireMode: 'record_limit', keepsLocks: true } as const;
    const session = new ShareSession(cluster, nodeId, options);
    const leader = { nodeId, session, fetch: null, isBusy: false, hasBacklog: false, fetchedAtMs: 0, notBeforeMs: 0 };
    this.#leaders.set(nodeId, leader);
    return leader;
  }
}

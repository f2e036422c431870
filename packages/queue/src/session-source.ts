/**
 * The job source for Apache Kafka. It uses only share sessions, so a job loses its lock when its partition's leader changes, and
 * cannot have a backoff of its own.
 */
import { setRepeating, type Timer } from '@jackdaw/base';
import type { SharedPartition } from '@jackdaw/client';
import type { HeldJob } from './held-job.ts';
import type { Demand, JobSource, JobSourceOptions, PartitionsByLeader } from './job-source.ts';
import { LeaderSession, type FetchPlan } from './leader-session.ts';
import { planFetches, shortPollMs } from './plan-fetches.ts';

/**
 * How often locks are checked for renewal. This must be well below a third of the shortest lock that Kafka allows, which is one
 * second.
 */
const lockCheckIntervalMs = 200;
const unsupportedRetry =
  "Apache Kafka does not support a job's own attempts, backoff or retry delay, so the queue's settings were used.";

export class SessionSource implements JobSource {
  readonly #options: JobSourceOptions;
  readonly #sessions = new Map<number, LeaderSession>();
  readonly #lockTimer: Timer;
  #reservedCount = 0;

  constructor(options: JobSourceOptions) {
    this.#options = options;
    this.#lockTimer = setRepeating(options.cluster.options.platform.scheduler, lockCheckIntervalMs, () => {
      for (const session of this.#sessions.values()) session.checkLocks();
      options.wake();
    });
  }

  get isSettled(): boolean {
    return [...this.#sessions.values()].every(({ isBusy, heldCount }) => !isBusy && heldCount === 0);
  }

  holds(job: HeldJob): boolean {
    return [...this.#sessions.values()].some((session) => session.holds(job));
  }

  onFinished(job: HeldJob): void {
    const { releaseDelayMs, deliveryCountLimit } = job.failure;
    if (job.outcome === 'release' && (releaseDelayMs ?? deliveryCountLimit) !== undefined) {
      this.#options.problems.report(unsupportedRetry);
    }
    for (const session of this.#sessions.values()) session.onFinished(job);
  }

  dispatch(byLeader: PartitionsByLeader, { idleSlots: idle, isSequential }: Demand, nowMs: number): void {
    const { wake } = this.#options;
    const leaders = Array.from(byLeader, ([nodeId, partitions]) => this.#leaderState(nodeId, partitions, nowMs));
    const slots = { idle, reserved: this.#reservedCount, isSequential };
    for (const { leader, maxRecords, maxWaitMs } of planFetches(leaders, slots, nowMs)) {
      void this.#fetch(leader.session, { partitions: leader.partitions, maxRecords, maxWaitMs });
    }
    // If slots are free but no fetch is in flight, poll again soon. No event signals that a leader's backoff has ended or that it
    // is due for a fetch.
    if (idle > 0 && this.#reservedCount === 0 && leaders.length > 0) wake(shortPollMs);
    for (const session of this.#sessions.values()) {
      if (session.hasUnsent && isReady(session, nowMs)) void session.acknowledge().then(() => wake());
    }
  }

  async close(): Promise<void> {
    this.#lockTimer.cancel();
    await Promise.all(Array.from(this.#sessions.values(), (session) => session.close()));
  }

  #leaderState(nodeId: number, partitions: readonly SharedPartition[], nowMs: number) {
    const session = this.#sessionOf(nodeId);
    const { hasBacklog, fetchedAtMs, unfinishedCount } = session;
    const mayFetch = isReady(session, nowMs) && session.canAcknowledgeInFetch(partitions);
    return { session, partitions, isReady: mayFetch, hasBacklog, fetchedAtMs, hasRunningJobs: unfinishedCount > 0 };
  }

  async #fetch(session: LeaderSession, plan: FetchPlan): Promise<void> {
    this.#reservedCount += plan.maxRecords;
    const jobs = await session.fetch(plan);
    this.#reservedCount -= plan.maxRecords;
    this.#options.onJobs(jobs);
  }

  #sessionOf(nodeId: number): LeaderSession {
    const known = this.#sessions.get(nodeId);
    if (known !== undefined) return known;
    const { cluster, groupId, topic, memberId, onFailure } = this.#options;
    const onProblem = (error: unknown): void => {
      onFailure(error);
      // The partitions may have a new leader.
      cluster.forgetTopic(topic);
    };
    const session = new LeaderSession({ cluster, nodeId, groupId, memberId, onProblem });
    this.#sessions.set(nodeId, session);
    return session;
  }
}

function isReady({ isBusy, notBeforeMs }: LeaderSession, nowMs: number): boolean {
  return !isBusy && nowMs >= notBeforeMs;
}

/**
 * A connected worker's main loop: keeps the free slots filled with jobs, and sends their outcomes to the leaders.
 *
 * Every event (a response, a finished handler, a timer) schedules one `#dispatch`, which decides what to send from the current
 * state. It runs at the end of the event-loop turn, so that jobs that finish together are acknowledged together.
 */
import { setRepeating, type Timer } from '@jackdaw/base';
import { isRetriable, KafkaError, queueNames, ShareMembership, type Cluster, type SharedPartition } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { CrashIsolation } from './crash-isolation.ts';
import type { HeldJob, JobOutcome } from './held-job.ts';
import { LeaderSession, type FetchPlan } from './leader-session.ts';
import { planFetches, shortPollMs } from './plan-fetches.ts';
import type { ProblemReporter } from './problem-reporter.ts';

export interface JobDispatcherOptions {
  readonly cluster: Cluster;
  readonly queue: string;
  readonly concurrency: number;
  /** Returns the group's `share.delivery.count.limit`. */
  readonly maxAttempts: () => number;
  /** Runs the handler. It must not reject. */
  readonly run: (job: HeldJob) => Promise<JobOutcome>;
  readonly problems: ProblemReporter;
}

/**
 * How often locks are checked for renewal. This must be well below a third of the shortest lock that Kafka allows, which is one
 * second.
 */
const lockCheckIntervalMs = 200;
const metadataBackoffMs = 100;
const joinBackoffMs = 500;

export class JobDispatcher {
  readonly #options: JobDispatcherOptions;
  readonly #membership: ShareMembership;
  readonly #sessions = new Map<number, LeaderSession>();
  readonly #isolation: CrashIsolation;
  readonly #lockTimer: Timer;
  #wakeTimer: Timer | undefined;
  #isDispatchScheduled = false;
  #runningCount = 0;
  #reservedCount = 0;
  #refreshNotBeforeMs = 0;
  #joinNotBeforeMs = 0;
  /** Set by `drain`, which ends the fetching. */
  #onDrained: (() => void) | undefined;
  #isClosed = false;

  constructor(options: JobDispatcherOptions) {
    const { cluster, queue, problems } = options;
    const { groupId, topic } = queueNames(queue);
    this.#options = options;
    this.#isolation = new CrashIsolation(options.maxAttempts, this.#nowMs());
    this.#membership = new ShareMembership(cluster, {
      groupId,
      topics: [topic],
      rack: null,
      onHeartbeat: () => this.#scheduleDispatch(),
      onError: (error) => problems.onFailure(error),
    });
    this.#lockTimer = setRepeating(cluster.options.platform.scheduler, lockCheckIntervalMs, () => {
      for (const session of this.#sessions.values()) session.checkLocks();
      this.#scheduleDispatch();
    });
    this.#scheduleDispatch();
  }

  /** Stops fetching, and resolves once every acquired job has finished and its outcome has been sent. */
  drain(): Promise<void> {
    return new Promise((resolve) => {
      this.#onDrained = resolve;
      this.#scheduleDispatch();
    });
  }

  /** Releases any unfinished jobs and leaves the group. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#lockTimer.cancel();
    this.#wakeTimer?.cancel();
    this.#membership.stop();
    await Promise.all(Array.from(this.#sessions.values(), (session) => session.close()));
    await this.#membership.leave();
  }

  #scheduleDispatch(): void {
    if (this.#isDispatchScheduled) return;
    this.#isDispatchScheduled = true;
    this.#options.cluster.options.platform.scheduler.defer(() => {
      this.#isDispatchScheduled = false;
      if (!this.#isClosed) this.#dispatch();
    });
  }

  #dispatch(): void {
    const nowMs = this.#nowMs();
    if (this.#onDrained === undefined) this.#fillSlots(nowMs);
    const sessions = [...this.#sessions.values()];
    for (const session of sessions) {
      if (session.hasUnsent && isReady(session, nowMs)) void session.acknowledge().then(() => this.#scheduleDispatch());
    }
    if (this.#runningCount === 0 && sessions.every(({ isBusy, heldCount }) => !isBusy && heldCount === 0)) this.#onDrained?.();
  }

  #fillSlots(nowMs: number): void {
    if (!this.#membership.hasJoined && nowMs >= this.#joinNotBeforeMs) {
      this.#joinNotBeforeMs = nowMs + joinBackoffMs;
      this.#membership.heartbeatNow();
    }
    // Fetch from every partition. Otherwise the jobs in a busy worker's partitions would wait while others are idle, and those of
    // a crashed worker would wait for its session to time out.
    const { byLeader, isComplete } = this.#membership.leaders('assigned topics');
    if (!isComplete) this.#refreshMetadata(nowMs);
    if (this.#isolation.isPaused(nowMs)) return;
    const leaders = Array.from(byLeader, ([nodeId, partitions]) => this.#leaderState(nodeId, partitions, nowMs));
    const idle = this.#options.concurrency - this.#runningCount;
    const slots = { idle, reserved: this.#reservedCount, isSequential: this.#isolation.isSequential(nowMs) };
    for (const { leader, maxRecords, maxWaitMs } of planFetches(leaders, slots, nowMs)) {
      void this.#fetch(leader.session, { partitions: leader.partitions, maxRecords, maxWaitMs });
    }
    // If slots are free but no fetch is in flight, poll again soon. No event signals that a leader's backoff has ended or that it
    // is due for a fetch.
    if (idle > 0 && this.#reservedCount === 0 && leaders.length > 0) this.#wakeSoon();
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
    if (this.#isClosed) return;
    for (const job of jobs) {
      this.#isolation.onAcquired(job, () => session.holds(job), this.#nowMs());
      void this.#run(session, job);
    }
    this.#scheduleDispatch();
  }

  async #run(session: LeaderSession, job: HeldJob): Promise<void> {
    this.#runningCount++;
    job.outcome = await this.#options.run(job);
    this.#runningCount--;
    session.onFinished(job);
    this.#scheduleDispatch();
  }

  #sessionOf(nodeId: number): LeaderSession {
    const known = this.#sessions.get(nodeId);
    if (known !== undefined) return known;
    const { cluster, queue, problems } = this.#options;
    const { groupId, topic } = queueNames(queue);
    const onProblem = (error: unknown): void => {
      // INVALID_REQUEST may mean a newly added partition, which has no share state until the coordinator notices it. A heartbeat
      // makes the coordinator do so.
      const mayBeNewPartition = error instanceof KafkaError && error.code === ErrorCode.INVALID_REQUEST;
      if (mayBeNewPartition) this.#membership.heartbeatNow();
      problems.onFailure(error, mayBeNewPartition || isRetriable(error));
      // The partitions may have a new leader.
      cluster.forgetTopic(topic);
    };
    const session = new LeaderSession({ cluster, nodeId, groupId, memberId: this.#membership.memberId, onProblem });
    this.#sessions.set(nodeId, session);
    return session;
  }

  #refreshMetadata(nowMs: number): void {
    if (nowMs < this.#refreshNotBeforeMs) return;
    const { cluster, queue, problems } = this.#options;
    this.#refreshNotBeforeMs = Infinity;
    void cluster
      .fetchMetadata([queueNames(queue).topic])
      .catch((error: unknown) => problems.onFailure(error))
      .then(() => {
        this.#refreshNotBeforeMs = this.#nowMs() + metadataBackoffMs;
        this.#scheduleDispatch();
      });
  }

  #wakeSoon(): void {
    this.#wakeTimer ??= this.#options.cluster.options.platform.scheduler.setTimer(shortPollMs, () => {
      this.#wakeTimer = undefined;
      this.#scheduleDispatch();
    });
  }

  #nowMs(): number {
    return this.#options.cluster.options.platform.clock.monotonicMs();
  }
}

function isReady({ isBusy, notBeforeMs }: LeaderSession, nowMs: number): boolean {
  return !isBusy && nowMs >= notBeforeMs;
}

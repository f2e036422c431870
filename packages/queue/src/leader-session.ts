/**
 * The jobs that a worker holds on one partition leader: fetches them, renews their locks and acknowledges their outcomes.
 *
 * A share session allows one request at a time. Outcomes therefore travel with the next fetch when there is one, which also
 * halves the number of requests.
 */
import {
  isRetriable,
  KafkaError,
  partitionKey,
  ShareSession,
  type AcknowledgementErrors,
  type AcknowledgeType,
  type AcquiredRecord,
  type Cluster,
  type SharedPartition,
} from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { HeldJob, loseLocks, notRenewed } from './held-job.ts';

export interface LeaderSessionOptions {
  readonly cluster: Cluster;
  readonly nodeId: number;
  readonly groupId: string;
  readonly memberId: string;
  /** Called when jobs lose their locks, and when a request fails. */
  readonly onProblem: (error: unknown) => void;
}

export interface FetchPlan {
  readonly partitions: readonly SharedPartition[];
  readonly maxRecords: number;
  readonly maxWaitMs: number;
}

interface JobAcknowledgement {
  readonly job: HeldJob;
  readonly acquired: AcquiredRecord;
  readonly type: AcknowledgeType;
}

export const maxFetchBytes = 50 * 1024 * 1024;
/** A lock is renewed after this part of its duration, which leaves time for several retries. */
const renewalFraction = 1 / 3;
export const retryBackoffMs = 100;
/** The backoff after an error that needs an operator, such as a missing ACL. */
export const failureBackoffMs = 1_000;
/** With these errors the leader could not persist an acknowledgement, and the records are still acquired. */
const unpersistedErrors: ReadonlySet<number> = new Set([ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.REQUEST_TIMED_OUT]);

export class LeaderSession {
  readonly #options: LeaderSessionOptions;
  readonly #lane: string;
  readonly #session: ShareSession;
  readonly #held = new Map<string, HeldJob>();
  /** The jobs whose outcome or lock renewal is waiting to be sent. */
  readonly #unsent = new Set<HeldJob>();
  /** True while a request is in flight. */
  isBusy = false;
  /** No request may be sent before this time. */
  notBeforeMs = 0;
  /** When the last fetch was sent. */
  fetchedAtMs = -Infinity;
  /** True if the last fetch returned all the jobs that it asked for. */
  hasBacklog = false;

  constructor(options: LeaderSessionOptions) {
    const { cluster, nodeId, groupId, memberId } = options;
    this.#options = options;
    this.#lane = `jobs-${nodeId}`;
    const sessionOptions = { groupId, memberId, lane: this.#lane, maxBytes: maxFetchBytes, acquireMode: 'record_limit' } as const;
    this.#session = new ShareSession(cluster, nodeId, sessionOptions);
  }

  get heldCount(): number {
    return this.#held.size;
  }

  /** The number of held jobs whose handler has not finished, or an upper bound for it. */
  get unfinishedCount(): number {
    return this.#held.size - this.#unsent.size;
  }

  get hasUnsent(): boolean {
    return this.#unsent.size > 0;
  }

  holds(job: HeldJob): boolean {
    return this.#held.get(job.key) === job;
  }

  /** Queues the job's outcome, unless its lock was lost. */
  onFinished(job: HeldJob): void {
    if (this.holds(job)) this.#unsent.add(job);
  }

  /** Queues the lock renewals that are due, and gives up locks that have expired. */
  checkLocks(): void {
    const nowMs = this.#nowMs();
    const expired: HeldJob[] = [];
    for (const job of this.#held.values()) {
      const usedFraction = (nowMs - job.lock.sinceMs) / job.lock.durationMs;
      if (usedFraction >= 1) expired.push(job);
      else if (usedFraction >= renewalFraction && job.outcome === null) this.#unsent.add(job);
    }
    this.#loseLocks(expired, notRenewed);
  }

  /** Returns whether a fetch of these partitions can carry everything that is unsent. */
  canAcknowledgeInFetch(partitions: readonly SharedPartition[]): boolean {
    for (const { outcome, acquired } of this.#unsent) {
      const { topicId, partition } = acquired.sharePartition;
      if (outcome === null || !partitions.some((one) => one.partition === partition && one.topicId === topicId)) return false;
    }
    return true;
  }

  /** Acquires jobs, and sends the unsent outcomes. Never rejects. */
  async fetch({ partitions, maxRecords, maxWaitMs }: FetchPlan): Promise<HeldJob[]> {
    const acknowledgements = this.#beginRequest();
    const sentAtMs = this.#nowMs();
    this.fetchedAtMs = sentAtMs;
    try {
      const result = await this.#session.fetch(partitions, { maxWaitMs, maxRecords, acknowledgements });
      this.#onAcknowledged(acknowledgements, result.acknowledgementErrors, sentAtMs);
      if (result.failure !== null) this.#backOff(result.failure);
      this.hasBacklog = result.acquired.length >= maxRecords;
      const isEarly = result.acquired.length === 0 && this.#nowMs() - sentAtMs < maxWaitMs / 2;
      // An early empty response means a retriable partition error or a quota. Do not spin on it.
      if (isEarly) this.notBeforeMs = Math.max(this.notBeforeMs, sentAtMs + Math.min(maxWaitMs, retryBackoffMs));
      return result.acquired.map((acquired) => this.#hold(acquired));
    } catch (error) {
      this.#onSessionFailed(error);
      return [];
    } finally {
      this.isBusy = false;
    }
  }

  /** Sends the unsent outcomes and lock renewals. Never rejects. */
  async acknowledge(): Promise<void> {
    const acknowledgements = this.#beginRequest();
    const sentAtMs = this.#nowMs();
    const errors = await this.#session.acknowledge(acknowledgements);
    if (this.#session.isOpen) this.#onAcknowledged(acknowledgements, errors, sentAtMs);
    else this.#onSessionFailed([...errors.values()][0]);
    this.isBusy = false;
  }

  /** Closes the share session. The leader releases any jobs that are still held. Never rejects. */
  async close(): Promise<void> {
    this.#loseLocks([...this.#held.values()], 'the worker was closed');
    await this.#session.close().catch(() => undefined);
  }

  #beginRequest(): JobAcknowledgement[] {
    this.isBusy = true;
    const acknowledgements = Array.from(
      this.#unsent,
      (job) => ({ job, acquired: job.acquired, type: job.outcome ?? 'renew' }) as const,
    );
    this.#unsent.clear();
    return acknowledgements;
  }

  #hold(acquired: AcquiredRecord): HeldJob {
    const job = new HeldJob(acquired, { sinceMs: this.#nowMs(), durationMs: this.#session.lockTimeoutMs });
    const earlierAttempt = this.#held.get(job.key);
    if (earlierAttempt !== undefined) this.#loseLocks([earlierAttempt], 'the broker has delivered the job again');
    this.#held.set(job.key, job);
    return job;
  }

  #onAcknowledged(acknowledgements: readonly JobAcknowledgement[], errors: AcknowledgementErrors, sentAtMs: number): void {
    const lost = new Map<Error, HeldJob[]>();
    for (const { job, acquired, type } of acknowledgements) {
      if (!this.holds(job)) continue;
      const error = errors.get(partitionKey(acquired.record.topic, acquired.record.partition));
      if (error === undefined && type === 'renew') job.lock = { sinceMs: sentAtMs, durationMs: this.#session.lockTimeoutMs };
      else if (error === undefined) this.#forget(job);
      else if (error instanceof KafkaError && unpersistedErrors.has(error.code)) {
        this.#unsent.add(job);
        this.notBeforeMs = this.#nowMs() + retryBackoffMs;
      } else if (lost.get(error)?.push(job) === undefined) lost.set(error, [job]);
    }
    for (const [error, jobs] of lost) this.#loseLocks(jobs, error);
  }

  #onSessionFailed(error: unknown): void {
    // Disconnecting makes the leader release the jobs now, instead of when their locks expire.
    this.#options.cluster.closeLane(this.#lane);
    this.hasBacklog = false;
    this.#loseLocks([...this.#held.values()], error);
    this.#backOff(error);
  }

  #backOff(error: unknown): void {
    this.notBeforeMs = this.#nowMs() + (isRetriable(error) ? retryBackoffMs : failureBackoffMs);
    this.#options.onProblem(error);
  }

  #loseLocks(jobs: readonly HeldJob[], cause: unknown): void {
    if (jobs.length === 0) return;
    for (const job of jobs) this.#forget(job);
    this.#options.onProblem(loseLocks(jobs, cause));
  }

  #forget(job: HeldJob): void {
    this.#held.delete(job.key);
    this.#unsent.delete(job);
  }

  #nowMs(): number {
    return this.#options.cluster.options.platform.clock.monotonicMs();
  }
}

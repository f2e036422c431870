/**
 * What a job queue adds to a share partition: the jobs' own attempts and backoffs, the rate limit, and an operator's retries and
 * removals. `SharePartitionLeader` consults it, and persists the changes.
 */
import { rethrowIfAssertion, type Clock } from '@jackdaw/base';
import { supportsIdPartitioning, queueKindIn, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, queueNames } from '@jackdaw/protocol';
import { acknowledgeType, DeliveryPacer, lengthOf } from '@jackdaw/share';
import type { Acknowledgement, OffsetRange, RecordAction, SharePartition, SharePartitionKey, ShareWrite } from '@jackdaw/share';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';
import { readJobPolicies, withPolicies, type JobPolicies } from './job-policies.ts';
import type { KeyReader } from './read-keys.ts';
import type { ShareGroupConfig } from './share-group-config.ts';

export interface JobControlOptions {
  readonly key: SharePartitionKey;
  readonly leaderPartition: LeaderPartition;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  readonly config: () => ShareGroupConfig;
  readonly reader: () => KeyReader;
}

/** Persists a write, and calls `onDone` before any waiting fetch is woken. */
type Persist = (write: ShareWrite, onDone: () => void) => Promise<ErrorCode>;

/** True if the share group's members handle the topic's records as jobs. */
export function isQueueGroup(image: MetadataImage, groupId: string, topicName: string): boolean {
  return groupId === queueNames(topicName).groupId && queueKindIn(image, topicName) !== 'none';
}

export class JobControl {
  readonly #options: JobControlOptions;
  /** The removals and early retries that are being persisted. Nothing is delivered meanwhile. */
  #pendingAlterations = 0;
  #lastAlteration: Promise<ErrorCode> = Promise.resolve(ErrorCode.NONE);
  #topicSpacingMs = 0;
  readonly #pacer = new DeliveryPacer(() => {
    if (this.#topicSpacingMs === 0) return null;
    const { image, key, clock } = this.#options;
    const partitionCount = image().topicsById.get(key.topicId)?.partitions.size ?? 1;
    return { spacingMs: this.#topicSpacingMs, partition: key.partition, partitionCount, wallMs: clock.wallMs() };
  });

  constructor(options: JobControlOptions) {
    this.#options = options;
  }

  get isQueue(): boolean {
    const { key, leaderPartition, image } = this.#options;
    return isQueueGroup(image(), key.groupId, leaderPartition.replica.topicName);
  }

  /**
   * Whether a fetch gets at most the records that it asked for, even in batch mode. A worker could not finish a whole batch of
   * jobs before their locks expire.
   */
  get limitsFetches(): boolean {
    const { key, leaderPartition, image } = this.#options;
    const { topicName } = leaderPartition.replica;
    return key.groupId === queueNames(topicName).groupId && queueKindIn(image(), topicName) === 'queue';
  }

  /** Whether removing a job that has never run frees its id. */
  get freesIds(): boolean {
    return supportsIdPartitioning(this.#options.image());
  }

  /** Resolves once the removals and early retries so far have been persisted, or have failed. */
  get lastAlteration(): Promise<ErrorCode> {
    return this.#lastAlteration;
  }

  get hasRateLimit(): boolean {
    return this.#topicSpacingMs > 0;
  }

  /** Applies the group's current rate limit. */
  configure(): void {
    this.#topicSpacingMs = this.#options.config().deliverySpacingMs;
  }

  /** The most records that may be acquired now. */
  allowance(nowMs: number): number {
    return this.#pendingAlterations > 0 ? 0 : this.#pacer.allowance(nowMs);
  }

  /** Returns when the rate limit allows the next delivery, or null if it does now. */
  blockedUntilMs(nowMs: number): number | null {
    return this.#pacer.blockedUntilMs(nowMs);
  }

  onDelivered(ranges: readonly OffsetRange[], nowMs: number): void {
    for (const range of ranges) this.#pacer.onDelivered(lengthOf(range), nowMs);
  }

  skipTime(skippedMs: number, backlog: number): void {
    this.#pacer.skipTime(skippedMs, backlog, this.#options.clock.monotonicMs());
  }

  releasesJobs(requested: readonly Acknowledgement[]): boolean {
    return requested.some(({ type }) => type === acknowledgeType.release) && this.isQueue;
  }

  /** Adds the jobs' own attempts and backoffs to a member's releases. */
  async applyPolicies(
    state: SharePartition,
    memberId: string,
    requested: readonly Acknowledgement[],
  ): Promise<Acknowledgement[]> {
    const policies = await this.readPolicies(state.runs.filter((run) => run.memberId === memberId));
    return withPolicies(requested, policies, { ...this.#options.config(), statuses: state.statuses });
  }

  /** Never rejects for a failed read, because the locks must end even then. */
  readPolicies(runs: readonly OffsetRange[]): Promise<JobPolicies> {
    const { reader, leaderPartition } = this.#options;
    const ranges = runs.map(({ firstOffset, lastOffset }) => ({ firstOffset, lastOffset }));
    return readJobPolicies(reader(), leaderPartition, ranges).catch((error: unknown): JobPolicies => {
      rethrowIfAssertion(error);
      return new Map();
    });
  }

  /** Ends the backoffs in a range, or removes its records that are not acquired. Resolves once that is persisted. */
  async alter(
    state: SharePartition,
    action: RecordAction,
    range: OffsetRange,
    persist: Persist,
  ): Promise<{ count: number } | ErrorCode> {
    const { count, write } = state.alter(action, range);
    if (write === null) return { count };
    this.#pendingAlterations++;
    this.#lastAlteration = persist(write, () => this.#pendingAlterations--);
    const errorCode = await this.#lastAlteration;
    return errorCode === ErrorCode.NONE ? { count } : errorCode;
  }
}

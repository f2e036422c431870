/**
 * Tracks which jobs of a queue are unfinished, so that `retention.ms` keeps them and their ids stay taken.
 *
 * Each replica applies retention by itself, so each asks the share coordinator for the workers' start offset. Until it has
 * a response, it keeps everything.
 */
import { noOwner, type Clock, type Offset } from '@jackdaw/base';
import { overdueQueueWarning } from '@jackdaw/client';
import { coordinatorTopics, hasQueueConfigs, queueKindIn, type ConfigView, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, isError, type JobIdScope } from '@jackdaw/protocol';
import type { SharePartition } from '@jackdaw/share';
import type { Partition } from '../../core/replica/partition.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { ShareStateClient } from '../../core/share-state/share-state-client.ts';
import type { IdState, JobProgress, QueueProgress } from '../dedup/dedup-broker.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import { jobIdScopeIn } from '../delivery/id-scope.ts';
import type { SharePartitions } from './share-partitions.ts';

export interface UnfinishedJobsOptions {
  readonly clock: Clock;
  readonly view: ConfigView;
  readonly image: () => MetadataImage;
  readonly replicas: Pick<ReplicaManager, 'ofTopic'>;
  readonly partitions: Pick<SharePartitions, 'get' | 'open'>;
  readonly shareStates: Pick<ShareStateClient, 'summarize'>;
  readonly onError: (topic: string, error: unknown) => void;
}

const maxRefreshIntervalMs = 10_000;

export class UnfinishedJobs implements BrokerFeature, QueueProgress {
  readonly #options: UnfinishedJobsOptions;
  /** The first unfinished offset of each replica, if the last request for it succeeded. */
  readonly #startOffsets = new WeakMap<Partition, Offset>();
  /** For each queue, the monotonic time from which its offsets may be requested again. Infinity during a request. */
  readonly #refreshAtMs = new Map<string, number>();

  constructor(options: UnfinishedJobsOptions) {
    this.#options = options;
  }

  isQueue(topicName: string): boolean {
    return queueKindIn(this.#options.image(), topicName) !== 'none';
  }

  hasRunningJob(replica: Partition): boolean {
    const runs = this.#options.partitions.get(replica.topicName, replica)?.state?.runs;
    return runs?.some(({ memberId }) => memberId !== null) === true && this.isQueue(replica.topicName);
  }

  limitExpiry(replica: Partition): Offset {
    const image = this.#options.image();
    // A mirrored topic follows its source's log start offset, and has no workers here until it is promoted.
    if (queueKindIn(image, replica.topicName) !== 'queue' || image.mirrors.copyOf(replica.topicName) !== null) return Infinity;
    void this.#maybeRefresh(replica.topicName);
    return this.#startOffsets.get(replica) ?? 0;
  }

  hasQueueConfigs(topicName: string): boolean {
    return hasQueueConfigs(this.#options.image(), topicName);
  }

  idScopeOf(topicName: string): JobIdScope {
    return jobIdScopeIn(this.#options.image(), topicName);
  }

  onMetadata(): void {
    const image = this.#options.image();
    for (const queue of this.#refreshAtMs.keys()) if (image.topicByName(queue) === null) this.#refreshAtMs.delete(queue);
  }

  warnings(): string[] {
    return this.overdueQueues().map(overdueQueueWarning);
  }

  /** Returns the queues with a partition that this broker leads, and that keeps expired jobs. */
  overdueQueues(): string[] {
    return [...this.#refreshAtMs.keys()].filter((queue) =>
      [...this.#options.replicas.ofTopic(queue)].some((replica) => this.#keepsExpiredJobs(replica)),
    );
  }

  loadedProgressOf(replica: Partition): JobProgress | null {
    const state = this.#options.partitions.get(replica.topicName, replica)?.state ?? null;
    return state && progressOf(state);
  }

  async progressOf(replica: Partition): Promise<JobProgress | null> {
    const loaded = this.loadedProgressOf(replica);
    if (loaded !== null) return loaded;
    const { topicName, topicId, partition } = replica;
    const [startOffset = null] = await this.#fetchStartOffsets(topicName, [replica]);
    if (startOffset === null) return null;
    if (startOffset < 0)
      return { startOffset: 0, isFinished: (offset) => offset < replica.bounds.logStartOffset, idStateOf: () => 'taken' };
    const leader = this.#options.partitions.open(topicName, { topicId, partition }, noOwner);
    if (leader === null || isError(leader)) return null;
    const progress = await leader.inspect(progressOf);
    return isError(progress) ? null : progress;
  }

  #keepsExpiredJobs(replica: Partition): boolean {
    if (replica.leader === null || !this.#startOffsets.has(replica)) return false;
    const { logStartOffset, cleanupLimit } = replica.bounds;
    const offset = Math.max(this.limitExpiry(replica), logStartOffset);
    const nowMs = this.#options.clock.wallMs();
    return offset < cleanupLimit && replica.reader.retentionOutlook(offset, { nowMs, cleanupLimit })?.expiresInMs === 0;
  }

  async #maybeRefresh(queue: string): Promise<void> {
    const { clock, view, onError } = this.#options;
    if (clock.monotonicMs() < (this.#refreshAtMs.get(queue) ?? -Infinity)) return;
    this.#refreshAtMs.set(queue, Infinity);
    const replicas = [...this.#options.replicas.ofTopic(queue)];
    const offsets = await this.#fetchStartOffsets(queue, replicas).catch((error: unknown) => onError(queue, error));
    for (const [index, replica] of replicas.entries()) {
      const offset = offsets?.[index] ?? null;
      if (offset === null) this.#startOffsets.delete(replica);
      else this.#startOffsets.set(replica, Math.max(offset, 0));
    }
    const intervalMs = Math.min(view.number('log.retention.check.interval.ms') / 2, maxRefreshIntervalMs);
    this.#refreshAtMs.set(queue, clock.monotonicMs() + intervalMs);
  }

  /** An offset is −1 if no worker has fetched from the partition, and null if its coordinator is unavailable. */
  async #fetchStartOffsets(queue: string, replicas: readonly Partition[]): Promise<(Offset | null)[]> {
    const { image, shareStates } = this.#options;
    // A request would create the state topic.
    if (image().topicByName(coordinatorTopics.share.name) === null) return replicas.map(() => -1);
    const keys = replicas.map(({ topicId, partition }) => ({ topicId, partition }));
    const summaries = await shareStates.summarize(queue, keys);
    return summaries.map((summary) => (isError(summary) || summary.errorCode !== ErrorCode.NONE ? null : summary.startOffset));
  }
}

/** A job that is being dead-lettered never runs again, and its id must be free by the time that its dead letter can be seen. */
function progressOf(state: SharePartition): JobProgress {
  const { statuses } = state;
  let outcomeAt: ReturnType<SharePartition['outcomeReader']> | undefined;
  let forgottenEnd: Offset | undefined;
  const isFinished = (offset: Offset): boolean => ['finished', 'dying'].includes(statuses.at(offset).state);
  const idStateOf = (offset: Offset): IdState => {
    if (offset < (forgottenEnd ??= state.forgottenWithdrawalsEnd)) return isFinished(offset) ? 'unknown' : 'taken';
    return (outcomeAt ??= state.outcomeReader())(offset).outcome === 'withdrawn' ? 'free' : 'taken';
  };
  return { startOffset: statuses.startOffset, isFinished, idStateOf };
}

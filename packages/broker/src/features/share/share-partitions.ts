/**
 * The share partitions on this broker, one for each group and partition that it leads. Each is created on first use, and
 * removed when leadership is lost or the group has no members left here.
 */
import { Ledger, type Clock, type Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, isError, queueNames } from '@jackdaw/protocol';
import type { SharePersister } from '@jackdaw/share';
import type { TimestampSearches } from '../../core/fetch/timestamp-searches.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import { findLeaderPartition } from '../../core/replica/topic-lookup.ts';
import type { DeadLetterContext } from './dead-letter-writer.ts';
import { SharePartitionLeader } from './share-partition-leader.ts';
import type { ShareGroupConfig } from './share-group-config.ts';
import type { ShareStateCharges } from './share-state-charges.ts';

export interface SharePartitionsOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly replicas: ReplicaManager;
  readonly persister: SharePersister;
  readonly charges: ShareStateCharges;
  readonly searches: Pick<TimestampSearches, 'run'>;
  readonly deadLetters: DeadLetterContext;
  readonly configOf: (groupId: string) => ShareGroupConfig;
  /** Called while a partition delivers no new records, because too many are waiting for a backoff or a key. */
  readonly onWaitingFull: (groupId: string, partitionName: string) => void;
  /** True if any member of the group has a session on this broker. */
  readonly hasMembers: (groupId: string) => boolean;
  readonly hasSession: (groupId: string, memberId: string) => boolean;
}

export interface TopicPartitionId {
  readonly topicId: string;
  readonly partition: number;
}

/**
 * The most share partitions that one user may be loading at once. A client can name any group, and each load sends requests to a
 * share coordinator. A busy broker sends about one such request per event-loop turn, so a higher limit would delay other users'
 * inter-broker requests by seconds.
 */
const maxLoadsPerUser = 50;

export class SharePartitions {
  readonly #options: SharePartitionsOptions;
  readonly #groups = new Map<string, Map<string, SharePartitionLeader>>();
  readonly #loads = new Ledger(Infinity);

  constructor(options: SharePartitionsOptions) {
    this.#options = options;
  }

  configOf(groupId: string): ShareGroupConfig {
    return this.#options.configOf(groupId);
  }

  /** Returns the share partition, creating it on first use, or an error code. Null if the user must wait for its other loads. */
  open(groupId: string, topicPartition: TopicPartitionId, owner: string): SharePartitionLeader | ErrorCode | null {
    const known = this.get(groupId, topicPartition);
    if (known !== undefined) return known;
    const { image, replicas, configOf, hasMembers, hasSession, ...shared } = this.#options;
    const topic = image().topicsById.get(topicPartition.topicId);
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
    const leaderPartition = findLeaderPartition({ replicas }, topic, topicPartition.partition);
    if (isError(leaderPartition)) return leaderPartition;
    if (this.#loads.usedBy(owner) >= maxLoadsPerUser) return null;
    const name = nameOf(topicPartition);
    const group = this.#groups.get(groupId) ?? new Map<string, SharePartitionLeader>();
    this.#groups.set(groupId, group);
    const created: SharePartitionLeader = new SharePartitionLeader({
      ...shared,
      image,
      key: { groupId, ...topicPartition },
      leaderPartition,
      config: () => configOf(groupId),
      hasMembers: () => hasMembers(groupId),
      hasSession: (memberId) => hasSession(groupId, memberId),
      onEnded: () => {
        if (group.get(name) === created) group.delete(name);
        if (group.size === 0 && this.#groups.get(groupId) === group) this.#groups.delete(groupId);
      },
    });
    group.set(name, created);
    this.#loads.add(owner, 1);
    void created.loaded.finally(() => this.#loads.add(owner, -1));
    return created;
  }

  get(groupId: string, topicPartition: TopicPartitionId): SharePartitionLeader | undefined {
    return this.#groups.get(groupId)?.get(nameOf(topicPartition));
  }

  *all(): Iterable<readonly [groupId: string, partition: SharePartitionLeader]> {
    for (const [groupId, group] of this.#groups) for (const partition of group.values()) yield [groupId, partition];
  }

  /** Releases the records acquired by a member that has left. */
  async release(groupId: string, memberId: string): Promise<void> {
    const partitions = [...(this.#groups.get(groupId)?.values() ?? [])];
    await Promise.all(partitions.map((partition) => partition.locks.release(memberId)));
    for (const partition of partitions) partition.maybeEnd();
  }

  onConfigChanged(groupId: string): void {
    for (const partition of [...(this.#groups.get(groupId)?.values() ?? [])]) partition.onConfigChanged();
  }

  /**
   * Unloads the partitions of a queue that has just been promoted. Its mirror has written the jobs' states to the share
   * coordinator, so a state that was loaded earlier would deliver finished jobs.
   */
  onMirrorStateChanged(topicName: string): void {
    if (this.#options.image().mirrors.topics.get(topicName)?.state !== 'promoted') return;
    for (const partition of [...(this.#groups.get(queueNames(topicName).groupId)?.values() ?? [])]) {
      if (partition.leaderPartition.replica.topicName === topicName) partition.abort();
    }
  }

  close(): void {
    for (const [, partition] of [...this.all()]) partition.abort();
  }
}

function nameOf({ topicId, partition }: TopicPartitionId): string {
  return `${topicId}-${partition}`;
}

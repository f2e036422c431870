/**
 * What the latest heartbeats say about which partitions have recent or waiting writes. The hints only set the order in which many
 * partitions change, so a missing or wrong one cannot make an election unsafe. They are not replicated.
 */

import type { NodeId } from '@jackdaw/base';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';
import { coordinatorTopicNamed } from '../coordinator-topics.ts';
import type { TopicImage } from '../image-parts.ts';

type Report = Pick<BrokerHeartbeatRequest, 'busyPartitions' | 'uncommittedTails'>;

export class BusyHints {
  /** A dead broker's report stays, because it names the partitions that its failover must handle first. */
  readonly #reports = new Map<NodeId, Report>();
  /** By topic id. Built on demand, because most heartbeats are followed by no failover. */
  #partitions: Map<string, Set<number>> | null = null;
  #version = 0;

  /** Changes whenever more partitions may have become busy. */
  get version(): number {
    return this.#version;
  }

  record({ brokerId, busyPartitions, uncommittedTails }: BrokerHeartbeatRequest): void {
    this.#reports.set(brokerId, { busyPartitions, uncommittedTails });
    this.#partitions = null;
    if (busyPartitions.length + uncommittedTails.length > 0) this.#version++;
  }

  /** A coordinator's partition always counts as busy, because its clients wait for it even if they write nothing. */
  isBusy(topic: TopicImage, partitionId: number): boolean {
    this.#partitions ??= this.#collect();
    return this.#partitions.get(topic.id)?.has(partitionId) === true || coordinatorTopicNamed(topic.name) !== undefined;
  }

  #collect(): Map<string, Set<number>> {
    const byTopic = new Map<string, Set<number>>();
    const add = (topicId: string, partition: number): void => {
      byTopic.set(topicId, (byTopic.get(topicId) ?? new Set<number>()).add(partition));
    };
    for (const { busyPartitions, uncommittedTails } of this.#reports.values()) {
      for (const { topicId, partitions } of busyPartitions) for (const partition of partitions) add(topicId, partition);
      for (const { topicId, partition } of uncommittedTails) add(topicId, partition);
    }
    return byTopic;
  }
}

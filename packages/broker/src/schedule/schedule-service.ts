/**
 * Runs a delivery loop for each schedule or retry partition while this broker leads it.
 */
import { configResourceTypes, scheduledTopicOf, type MetadataDelta } from '@jackdaw/metadata';
import type { Writer } from '@jackdaw/schedule';
import type { Partition, PartitionListener } from '../replica/partition.ts';
import { ScheduleLeader, type ScheduleStats } from './schedule-leader.ts';
import { ScheduleBudget, type ScheduleBudgetOptions } from './schedule-budget.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';
import type { WaitingRecords } from './waiting-records.ts';

interface TrackedReplica {
  readonly listener: PartitionListener;
  scheduleLeader: ScheduleLeader | null;
}

export class ScheduleService {
  readonly #broker: () => SchedulingBroker;
  /** This broker's replicas of schedule and retry topics, both leaders and followers. */
  readonly #replicas = new Map<Partition, TrackedReplica>();
  /** The names of the topics that are configured as schedule or retry topics. */
  readonly #topics = new Set<string>();
  readonly #budget: ScheduleBudget;
  #isClosed = false;

  constructor(limit: Omit<ScheduleBudgetOptions, 'sizes'>, broker: () => SchedulingBroker) {
    this.#broker = broker;
    this.#budget = new ScheduleBudget({ ...limit, sizes: () => this.#sizes() });
  }

  /** Reserves memory for a batch that is about to be appended. Returns null, or the reason to reject the batch. */
  tryReserve(replica: Partition, writer: Writer, bytes: number): string | null {
    const scheduleLeader = this.#replicas.get(replica)?.scheduleLeader;
    const unloadedReason = scheduleLeader?.unloadedReason ?? null;
    if (unloadedReason !== null && bytes > 0) return unloadedReason;
    const isMeasured = scheduleLeader?.watchNextAppend() ?? ((): boolean => true);
    return this.#budget.tryAdd({ writer, bytes, isMeasured });
  }

  *#sizes(): Generator<readonly [writer: Writer, bytes: number]> {
    for (const { scheduleLeader } of this.#replicas.values()) if (scheduleLeader !== null) yield* scheduleLeader.sizes();
  }

  /** Yields statistics for the partitions that this broker leads. */
  *stats(): Generator<ScheduleStats & Pick<Partition, 'topicName' | 'partition'>> {
    for (const [{ topicName, partition }, { scheduleLeader }] of this.#replicas)
      if (scheduleLeader !== null) yield { topicName, partition, ...scheduleLeader.stats };
  }

  /** Returns the partition's pending records, or null unless this broker leads it. */
  waitingIn(replica: Partition): WaitingRecords | null {
    return this.#replicas.get(replica)?.scheduleLeader?.waiting ?? null;
  }

  /** Called after partitions and configurations have been updated from the metadata. */
  onMetadata(delta: MetadataDelta): void {
    if (this.#isClosed) return;
    const { image } = this.#broker();
    for (const { resourceType, resourceName } of delta.changedConfigs.values()) {
      if (resourceType !== configResourceTypes.topic) continue;
      // This is cheaper than computing the whole config, which matters when ten thousand topics arrive at once.
      const isScheduled = scheduledTopicOf(image().overridesOf(resourceType, resourceName)) !== null;
      if (isScheduled) this.#topics.add(resourceName);
      else if (!this.#topics.delete(resourceName)) continue;
      this.#refreshTopic(resourceName);
    }
    if (this.#topics.size === 0 && this.#replicas.size === 0) return;
    for (const { topicName } of delta.partitions()) if (this.#topics.has(topicName)) this.#refreshTopic(topicName);
    for (const replica of this.#replicas.keys()) if (replica.isRemoved) this.#untrack(replica);
    for (const name of this.#topics) if (image().topicByName(name) === null) this.#topics.delete(name);
  }

  close(): void {
    this.#isClosed = true;
    for (const replica of [...this.#replicas.keys()]) this.#untrack(replica);
  }

  #refreshTopic(topicName: string): void {
    const { replicas, topicConfigs } = this.#broker();
    const isScheduled = topicConfigs.scheduledOf(topicName) !== null;
    for (const replica of replicas.ofTopic(topicName)) {
      const isKnown = this.#replicas.has(replica);
      if (isScheduled && !isKnown) this.#track(replica);
      if (!isScheduled && isKnown) this.#untrack(replica);
    }
  }

  #track(replica: Partition): void {
    const listener = {
      onRoleChanged: () => this.#onRole(replica),
      onHighWatermark: () => this.#replicas.get(replica)?.scheduleLeader?.wake(),
    };
    this.#replicas.set(replica, { listener, scheduleLeader: null });
    replica.listen(listener);
    this.#onRole(replica);
  }

  #onRole(replica: Partition): void {
    const known = this.#replicas.get(replica);
    if (known === undefined) return;
    known.scheduleLeader?.close();
    const { leader } = replica;
    known.scheduleLeader = leader === null ? null : new ScheduleLeader({ replica, leader, broker: this.#broker() }, this.#budget);
  }

  #untrack(replica: Partition): void {
    const known = this.#replicas.get(replica);
    if (known === undefined) return;
    this.#replicas.delete(replica);
    replica.unlisten(known.listener);
    known.scheduleLeader?.close();
  }
}

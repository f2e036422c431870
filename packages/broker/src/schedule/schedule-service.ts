/**
 * Runs a delivery loop for each schedule or retry partition while this broker leads it.
 */
import { configResourceTypes, scheduledTopicOf, type MetadataDelta } from '@jackdaw/metadata';
import type { Writer } from '@jackdaw/schedule';
import type { Partition, PartitionListener } from '../replica/partition.ts';
import { LedSchedule, type ScheduleStats } from './led-schedule.ts';
import { ScheduleBudget, type ScheduleBudgetOptions } from './schedule-budget.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';
import type { WaitingRecords } from './waiting-records.ts';

interface HostedSchedule {
  readonly listener: PartitionListener;
  led: LedSchedule | null;
}

export class ScheduleService {
  readonly #broker: () => SchedulingBroker;
  /** This broker's replicas of schedule and retry topics, both leaders and followers. */
  readonly #hosted = new Map<Partition, HostedSchedule>();
  /** The names of the topics that are configured as schedule or retry topics. */
  readonly #topics = new Set<string>();
  readonly #budget: ScheduleBudget;
  #isClosed = false;

  constructor(limit: Omit<ScheduleBudgetOptions, 'sizes'>, broker: () => SchedulingBroker) {
    this.#broker = broker;
    this.#budget = new ScheduleBudget({ ...limit, sizes: () => this.#sizes() });
  }

  /** Reserves memory for a batch that is about to be appended. Returns null, or the reason to reject the batch. */
  tryReserve(hosted: Partition, writer: Writer, bytes: number): string | null {
    const isMeasured = this.#hosted.get(hosted)?.led?.watchNextAppend() ?? ((): boolean => true);
    return this.#budget.tryAdd({ writer, bytes, isMeasured });
  }

  *#sizes(): Generator<readonly [writer: Writer, bytes: number]> {
    for (const { led } of this.#hosted.values()) if (led !== null) yield* led.sizes();
  }

  /** Yields statistics for the partitions that this broker leads. */
  *stats(): Generator<ScheduleStats & Pick<Partition, 'topicName' | 'partition'>> {
    for (const [{ topicName, partition }, { led }] of this.#hosted)
      if (led !== null) yield { topicName, partition, ...led.stats };
  }

  /** Returns the partition's pending records, or null unless this broker leads it. */
  waitingIn(hosted: Partition): WaitingRecords | null {
    return this.#hosted.get(hosted)?.led?.waiting ?? null;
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
      this.#lookAt(resourceName);
    }
    if (this.#topics.size === 0 && this.#hosted.size === 0) return;
    for (const { topicName } of delta.partitions()) if (this.#topics.has(topicName)) this.#lookAt(topicName);
    for (const hosted of this.#hosted.keys()) if (hosted.isRemoved) this.#forget(hosted);
    for (const name of this.#topics) if (image().topicByName(name) === null) this.#topics.delete(name);
  }

  close(): void {
    this.#isClosed = true;
    for (const hosted of [...this.#hosted.keys()]) this.#forget(hosted);
  }

  #lookAt(topicName: string): void {
    const { replicas, topicConfigs } = this.#broker();
    const isScheduled = topicConfigs.scheduledOf(topicName) !== null;
    for (const hosted of replicas.ofTopic(topicName)) {
      const isKnown = this.#hosted.has(hosted);
      if (isScheduled && !isKnown) this.#follow(hosted);
      if (!isScheduled && isKnown) this.#forget(hosted);
    }
  }

  #follow(hosted: Partition): void {
    const listener = {
      onRoleChanged: () => this.#onRole(hosted),
      onHighWatermark: () => this.#hosted.get(hosted)?.led?.wake(),
    };
    this.#hosted.set(hosted, { listener, led: null });
    hosted.listen(listener);
    this.#onRole(hosted);
  }

  #onRole(hosted: Partition): void {
    const known = this.#hosted.get(hosted);
    if (known === undefined) return;
    known.led?.close();
    const { leader } = hosted;
    known.led = leader === null ? null : new LedSchedule({ hosted, leader, broker: this.#broker() });
  }

  #forget(hosted: Partition): void {
    const known = this.#hosted.get(hosted);
    if (known === undefined) return;
    this.#hosted.delete(hosted);
    hosted.unlisten(known.listener);
    known.led?.close();
  }
}

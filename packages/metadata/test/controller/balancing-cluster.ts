/**
 * A controller with simulated brokers that send load reports and complete reassignments as time passes.
 */

import assert from 'node:assert/strict';
import { ApiKey, type AlterPartitionRequest, type BrokerHeartbeatRequest } from '@jackdaw/protocol';
import { isReassigning, type ControllerEvent, type MetadataRecord, type PartitionRegistration } from '../../src/index.ts';
import { TestController, type TestControllerOptions } from '../fixtures.ts';

export const gib = 1024 ** 3;
const stepMs = 500;

export class BalancingCluster {
  readonly test: TestController;
  /** The brokers that send heartbeats and replicate. Remove one to simulate a failure. */
  readonly alive: Set<number>;
  /** The size of every partition. */
  sizeBytes = gib;
  produceP99Ms = -1;
  /** Whether new replicas catch up, so that reassignments complete. */
  isCopying = true;
  /** The highest number of concurrent reassignments seen. */
  mostMoving = 0;
  readonly records: MetadataRecord[] = [];
  readonly events: ControllerEvent[] = [];
  readonly #asked = new Set<number>();

  constructor(brokerIds: readonly number[], options: TestControllerOptions = {}) {
    this.test = TestController.withBrokers(brokerIds, options);
    this.alive = new Set(brokerIds);
  }

  join(brokerId: number, rack: string | null = null): void {
    this.test.startBroker(brokerId, { rack });
    this.alive.add(brokerId);
  }

  /** Sets a cluster-wide config, or deletes it if the value is null. */
  configure(name: string, value: string | null): void {
    const configs = [{ name, value, configOperation: value === null ? 1 : 0 }];
    const request = { resources: [{ resourceType: 4, resourceName: '', configs }], validateOnly: false };
    const { response } = this.test.handle(ApiKey.IncrementalAlterConfigs, request);
    const { responses } = response as { responses: readonly { errorCode: number; errorMessage: string | null }[] };
    assert.equal(responses[0]?.errorCode, 0, String(responses[0]?.errorMessage));
  }

  /** Advances time, running heartbeats, ticks and replication. */
  pass(durationMs: number): void {
    for (let passed = 0; passed < durationMs; passed += stepMs) this.#step();
  }

  /** Advances time until the balancer is idle. */
  settle(): void {
    let quietMs = 0;
    for (let steps = 0; quietMs < 15_000; steps++) {
      assert.ok(steps < 20_000, 'the balancer does not come to an end');
      quietMs = this.#step() ? 0 : quietMs + stepMs;
    }
  }

  get partitions(): { name: string; registration: PartitionRegistration }[] {
    return [...this.test.image.topicsById.values()].flatMap((topic) =>
      [...topic.partitions].map(([id, registration]) => ({ name: `${topic.name}-${id}`, registration })),
    );
  }

  countOf(brokerId: number, of: 'replicas' | 'leader'): number {
    return this.partitions.filter(({ registration: { replicas, leader } }) =>
      of === 'leader' ? leader === brokerId : replicas.includes(brokerId),
    ).length;
  }

  /** Runs one simulation step. Returns whether the controller's tick wrote any records. */
  #step(): boolean {
    const { test } = this;
    test.nowMs += stepMs;
    for (const id of this.alive) this.#beat(id);
    const { records, events } = test.tick();
    this.records.push(...records);
    this.events.push(...events);
    const moving = this.partitions.filter(({ registration }) => isReassigning(registration)).length;
    this.mostMoving = Math.max(this.mostMoving, moving);
    if (this.isCopying) this.#copy();
    return records.length > 0;
  }

  #beat(brokerId: number): void {
    const load: Partial<BrokerHeartbeatRequest> = {
      diskTotalBytes: 10_000 * gib,
      diskFreeBytes: 5_000 * gib,
      produceP99Ms: this.produceP99Ms,
      partitionSizes: this.#asked.has(brokerId) ? this.#sizesOn(brokerId) : null,
    };
    const { wantsPartitionSizes } = this.test.heartbeat(brokerId, load).response as { wantsPartitionSizes: boolean };
    if (wantsPartitionSizes) this.#asked.add(brokerId);
    else this.#asked.delete(brokerId);
  }

  #sizesOn(brokerId: number): BrokerHeartbeatRequest['partitionSizes'] {
    return [...this.test.image.topicsById.values()].map((topic) => ({
      topicId: topic.id,
      partitions: [...topic.partitions]
        .filter(([, { replicas }]) => replicas.includes(brokerId))
        .map(([partition]) => ({ partition, sizeBytes: this.sizeBytes })),
    }));
  }

  /** Simulates leaders adding caught-up replicas to the ISR. */
  #copy(): void {
    for (const topic of this.test.image.topicsById.values()) {
      for (const [partitionIndex, before] of topic.partitions) {
        const isr = before.replicas.filter((id) => this.alive.has(id) && this.test.image.isActiveBroker(id));
        if (before.leader < 0 || isr.length === before.isr.length) continue;
        const partition: AlterPartitionRequest['topics'][number]['partitions'][number] = {
          partitionIndex,
          leaderEpoch: before.leaderEpoch,
          partitionEpoch: before.partitionEpoch,
          leaderRecoveryState: 0,
          newIsr: [],
          newIsrWithEpochs: isr.map((brokerId) => ({ brokerId, brokerEpoch: this.test.epochOf(brokerId) })),
        };
        const { leader: brokerId } = before;
        const body = {
          brokerId,
          brokerEpoch: this.test.epochOf(brokerId),
          topics: [{ topicId: topic.id, partitions: [partition] }],
        };
        this.test.handle(ApiKey.AlterPartition, body, 3);
      }
    }
  }
}

/** A test helper: a simulated cluster of three brokers and a controller, with the operations that tests of schedules need. */
import assert from 'node:assert/strict';
import type { Partition } from '@jackdaw/broker';
import { alterConfigs, apis, Consumer, createTopics, listOffsets, Producer, type ProducerRecord } from '@jackdaw/client';
import { configResourceTypes } from '@jackdaw/metadata';
import type { SimNode } from '../../src/node/sim-node.ts';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

export type Configs = Readonly<Record<string, string>>;

export function withCluster(work: (cluster: SchedulingCluster) => void): Promise<void> {
  return inOwnTurn(() => {
    const cluster = new SchedulingCluster();
    try {
      cluster.startAll();
      work(cluster);
      assert.deepEqual(cluster.sweep.cluster.fatals, []);
    } finally {
      cluster.sweep.close();
    }
  });
}

export function scheduleHeaders(after: string, to: string, id?: string): { key: string; value: string }[] {
  const headers = { 'deliver-after': after, 'deliver-to': to, ...(id !== undefined && { 'deliver-id': id }) };
  return Object.entries(headers).map(([key, value]) => ({ key, value }));
}

export class SchedulingCluster {
  readonly sweep = new SweepCluster({ replicas: 3, seed: 1, wallOffsetMs: 0, minIsr: 1 });

  get brokers(): SimNode[] {
    return this.sweep.cluster.nodes.filter(({ isBroker }) => isBroker);
  }

  node(id: number): SimNode {
    return this.sweep.cluster.node(id);
  }

  replicaOn(id: number, topic: string, partition = 0): Partition | undefined {
    return this.node(id).services?.replicas.get(topic, partition);
  }

  startAll(): void {
    const { nodes } = this.sweep.cluster;
    for (const node of nodes) node.start();
    this.sweep.until('the brokers start', () => nodes.every(({ broker }) => broker !== null));
  }

  /** Makes every leader rebuild its state from the log. */
  restartBrokers(downtimeMs = 0): void {
    for (const node of this.brokers) node.kill('killed', 'processOnly');
    this.#advanceClocks(downtimeMs);
    this.startAll();
  }

  /** Advances the wall clocks, and then leaves time for cleanup and deliveries. */
  skip(durationMs: number): void {
    this.#advanceClocks(durationMs);
    this.sweep.run(8_000);
  }

  create(name: string, configs: Configs = {}, assignments = [[1, 2, 3]]): void {
    const [created] = this.sweep.withClient('create', (client) => createTopics(client, [{ name, assignments, configs }]));
    assert.equal(created?.error, undefined);
    this.#awaitMetadata();
  }

  /** Sends the records together, with the brokers' time as their timestamp. */
  produce(records: readonly ProducerRecord[]): void {
    const timestamp = Math.floor(this.sweep.wallMs);
    this.sweep.withClient('produce', async (client) => {
      const producer = new Producer(client, { batchSizeBytes: 1 << 19 });
      await Promise.all(records.map((record) => producer.send({ timestamp, ...record })));
    });
  }

  /** Returns the values that consumers can read now. */
  values(topic: string, partition = 0): string[] {
    return this.sweep.withClient(`consume ${topic}`, async (client) => {
      const offsetAt = async (at: 'earliest' | 'latest') =>
        (await listOffsets(client, [{ topic, partition, at }]))[0]?.offset ?? 0;
      const [start, end] = [await offsetAt('earliest'), await offsetAt('latest')];
      const consumer = new Consumer(client, { maxWaitMs: 100 });
      consumer.assign([{ topic, partition, start: 'earliest' }]);
      const values: string[] = [];
      for (let next = start; next < end;) {
        for (const { offset, value } of await consumer.poll(200)) {
          values.push(Buffer.from(value ?? []).toString());
          next = offset + 1;
        }
      }
      return values;
    });
  }

  /** Sends IncrementalAlterConfigs; null deletes a config, and the name '' means the brokers' defaults. Returns any error. */
  alter(name: string, configs: Readonly<Record<string, string | null>>): string | null {
    const changes = Object.entries(configs).map(
      ([key, value]) => ({ key, value, operation: value === null ? 'delete' : 'set' }) as const,
    );
    const resource = { type: name === '' ? 'broker' : 'topic', name } as const;
    const { error } = this.sweep.withClient('alter configs', (client) => alterConfigs(client, resource, changes));
    this.#awaitMetadata();
    return error?.message ?? null;
  }

  /** Sends the legacy AlterConfigs to broker 3. Returns any error. */
  replaceConfigs(resourceName: string, all: Configs): string | null {
    const configs = Object.entries(all).map(([name, value]) => ({ name, value }));
    const request = { resources: [{ resourceType: configResourceTypes.topic, resourceName, configs }], validateOnly: false };
    const { responses } = this.sweep.withClient('replace configs', (client) => client.callNode(3, apis.alterConfigs, request));
    this.#awaitMetadata();
    return responses[0]?.errorMessage ?? null;
  }

  #advanceClocks(durationMs: number): void {
    for (const { clockFault } of this.sweep.cluster.nodes) clockFault.wallOffsetMs += durationMs;
  }

  #awaitMetadata(): void {
    this.sweep.run(200);
  }
}

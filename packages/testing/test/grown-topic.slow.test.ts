/**
 * Tests adding partitions to a topic while a group consumes it, and scaling the group to match.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, createPartitions, GroupConsumer, Producer } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

/** The simulated processing time per record. */
const workMs = 1;
const backlog = 3_000;

/** A consumer group whose members process records until it is closed. */
class Group {
  readonly members: GroupConsumer[] = [];
  readonly read = new Set<string>();
  readonly partitionsRead = new Set<number>();
  readonly #clients: Cluster[] = [];
  readonly #polling: Promise<void>[] = [];
  readonly #bootstrapServers: string;
  isHeld = false;
  lastReadMs = 0;
  #isOver = false;

  constructor(bootstrapServers: string) {
    this.#bootstrapServers = bootstrapServers;
  }

  grow(by: number): void {
    for (let i = 0; i < by; i++) this.#polling.push(this.#join());
  }

  async close(): Promise<void> {
    this.#isOver = true;
    await Promise.allSettled(this.#polling);
    await Promise.all(this.members.map((member) => member.close()));
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  async #join(): Promise<void> {
    // Refresh metadata often, so that new partitions are found quickly. The default is five minutes, as in Kafka's clients.
    const client = await Cluster.connect({ bootstrapServers: this.#bootstrapServers, metadataMaxAgeMs: 300 });
    this.#clients.push(client);
    const options = { groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest', maxWaitMs: 50 } as const;
    const member = new GroupConsumer(client, { ...options, heartbeatIntervalMs: 100, autoCommitIntervalMs: 100 });
    this.members.push(member);
    while (!this.#isOver) {
      for (const { value, partition } of this.isHeld ? [] : await member.poll(50)) {
        await sleep(workMs);
        this.read.add(Buffer.from(value ?? []).toString());
        this.partitionsRead.add(partition);
        this.lastReadMs = performance.now();
      }
      if (this.isHeld) await sleep(workMs);
    }
  }
}

test('no record is missed when a topic and its group grow from 3 to 12 partitions and members', async (context) => {
  const cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 3 } } });
  const group = new Group(cluster.bootstrapServers);
  const producer = new Producer(await cluster.client());
  const sent: string[] = [];
  /** Sends `rounds` rounds of one record per partition. */
  const send = async (partitions: number, rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      const values = Array.from({ length: partitions }, (_, i) => `value ${sent.length + i}`);
      sent.push(...values);
      await Promise.all(values.map((value, partition) => producer.send({ topic: 'orders', partition, value })));
    }
  };
  /** Measures the records per second at which the group consumes a backlog spread over all partitions. */
  const speed = async (partitions: number): Promise<number> => {
    const hasOneEach = (): boolean =>
      group.members.length === partitions && group.members.every(({ assignment }) => assignment.length === 1);
    await cluster.waitFor('a partition for each member', () => Promise.resolve(hasOneEach()));
    group.isHeld = true;
    const values = Array.from({ length: backlog }, (_, i) => `value ${sent.length + i}`);
    sent.push(...values);
    await cluster.produce(
      'orders',
      values.map((value, i) => ({ partition: i % partitions, value })),
    );
    const startedMs = performance.now();
    group.isHeld = false;
    await untilRead();
    return (backlog * 1000) / (group.lastReadMs - startedMs);
  };
  const untilRead = (): Promise<void> =>
    cluster.waitFor('all records', () => Promise.resolve(group.read.size >= sent.length), 60_000);
  try {
    group.grow(3);
    await send(3, 20);
    await untilRead();
    const before = await speed(3);
    const [grown] = await createPartitions(await cluster.client(), [{ name: 'orders', partitions: 12 }]);
    assert.equal(grown?.error, undefined);
    // These records are written before any member knows about the new partitions.
    await send(12, 20);
    group.grow(9);
    await send(12, 20);
    await untilRead();
    assert.equal(group.partitionsRead.size, 12);
    const after = await speed(12);
    assert.deepEqual([...group.read].toSorted(), sent.toSorted());
    const [slow, fast] = [before, after].map((rate) => Math.round(rate));
    context.diagnostic(
      `3 members read ${slow} records a second, and 12 read ${fast}: ${(after / before).toFixed(1)} times as many`,
    );
  } finally {
    await group.close();
    await producer.close();
    await cluster.stop();
  }
});

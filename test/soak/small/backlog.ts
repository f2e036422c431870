/** A backlog: many producers write as fast as the brokers let them, and several consumers then read it all at once. */
import assert from 'node:assert/strict';
import { Prng } from '@jackdaw/base';
import { Producer, type Cluster } from '@jackdaw/client';
import type { FaultCluster } from '../../faults/cluster.ts';
import { SequenceChecker } from '../checkers.ts';
import { readRange, stallTimeoutMs } from '../workloads/workload.ts';

/** Each partition has a producer and a consumer, each with its own connections. */
const partitionCount = 48;
const recordsPerPartition = 30;
const valueBytes = 100_000;

export class Backlog {
  readonly topic: string;
  readonly #connect: () => Promise<Cluster>;
  readonly #block: Buffer;

  constructor(topic: string, connect: () => Promise<Cluster>, seed: number) {
    this.topic = topic;
    this.#connect = connect;
    this.#block = Buffer.from(new Prng(seed).bytes(valueBytes + partitionCount * recordsPerPartition));
  }

  async write(cluster: FaultCluster): Promise<void> {
    const { topic } = this;
    await cluster.createTopic(topic, { partitions: partitionCount });
    await this.#forEachPartition(async (client, partition, checker) => {
      const options = { acks: -1, idempotent: true, batchSizeBytes: 1_000_000, deliveryTimeoutMs: stallTimeoutMs } as const;
      const producer = new Producer(client, options);
      const send = async (sequence: number): Promise<void> =>
        checker.onAcknowledged(sequence, (await producer.send({ topic, partition, ...checker.contentsAt(sequence) })).offset);
      await Promise.all(Array.from({ length: recordsPerPartition }, (_, sequence) => send(sequence)));
      await producer.close();
    });
  }

  read(): Promise<void> {
    return this.#forEachPartition(async (client, partition, checker) => {
      await readRange(client, { topic: this.topic, partition, start: 0, end: recordsPerPartition }, (one) => checker.check(one));
      assert.ok(checker.checked === recordsPerPartition, `${checker.name} ends at offset ${checker.checked}`);
    });
  }

  async #forEachPartition(work: (client: Cluster, partition: number, checker: SequenceChecker) => Promise<void>): Promise<void> {
    const run = async (partition: number): Promise<void> => {
      const checker = new SequenceChecker(`${this.topic}-${partition}`, (sequence) => {
        const start = sequence * partitionCount + partition;
        return { key: String(sequence), value: this.#block.subarray(start, start + valueBytes) };
      });
      const client = await this.#connect();
      await work(client, partition, checker);
      await client.close();
    };
    await Promise.all(Array.from({ length: partitionCount }, (_, partition) => run(partition)));
  }
}

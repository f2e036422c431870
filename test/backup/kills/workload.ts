/**
 * The applications of the kill test, and the check of a restored cluster against them.
 *
 * A transaction writes its number to every partition of the tiered topic `payments` and to the compacted topic `balances`, and
 * commits it as the offset of the group `billing`. The group `audit` commits the offset of each record of `events` at once.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  commitOffsets,
  ConnectionError,
  Consumer,
  createTopics,
  fetchOffsets,
  KafkaError,
  listOffsets,
  Producer,
  TimeoutError,
  TransactionalProducer,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';

const partitions = [0, 1, 2];
const valueBytes = 10_000;
const timeoutMs = 120_000;
const tiered = { 'remote.storage.enable': 'true', 'local.retention.ms': '1000', 'segment.bytes': '1048576' };
const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' };

export class Workload {
  /** The numbers of the transactions whose commit was acknowledged, in order. */
  readonly committed: number[] = [];
  readonly #cluster: Cluster;
  #next = 0;
  #isRunning = true;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async createTopics(): Promise<void> {
    const topics = [
      { name: 'payments', partitions: partitions.length, replicationFactor: 3, configs: tiered },
      { name: 'balances', partitions: 1, replicationFactor: 3, configs: compacted },
      { name: 'events', partitions: 1, replicationFactor: 3 },
    ];
    for (const { error } of await createTopics(this.#cluster, topics)) assert.equal(error, undefined);
  }

  /** Resolves after `stop`. */
  async run(): Promise<void> {
    await Promise.all([this.#repeat(() => this.#transact()), this.#repeat(() => this.#audit())]);
  }

  stop(): void {
    this.#isRunning = false;
  }

  async moreCommits(count: number): Promise<void> {
    const target = this.committed.length + count;
    await retryUntil(`${count} more commits`, () => this.committed.length >= target, { timeoutMs });
  }

  /** Checks a restored cluster, and returns the number of its last transaction. */
  async check(restored: Cluster): Promise<number> {
    const [first = [], ...others] = await Promise.all(partitions.map((index) => readNumbers(restored, 'payments', index)));
    const last = first.at(-1) ?? assert.fail('there is no transaction');
    for (const numbers of others) assert.deepEqual(numbers, first, 'a transaction is in some partitions only');
    assert.equal((await readNumbers(restored, 'balances', 0)).at(-1), last, 'the compacted topic has another state');
    assert.deepEqual(first.filter(isAborted), [], 'an aborted transaction is back');
    const present = new Set(first);
    assert.deepEqual(
      this.committed.filter((number) => number < last && !present.has(number)),
      [],
      'a transaction is missing',
    );
    assert.equal(await offsetOf(restored, 'billing'), last, 'the transactional offset differs from the records');
    const [events, audited] = [await readNumbers(restored, 'events', 0), await offsetOf(restored, 'audit')];
    assert.ok(audited > 0 && audited <= events.length, `the group is at offset ${audited} of ${events.length} records`);
    return last;
  }

  async #transact(): Promise<void> {
    const producer = await TransactionalProducer.open(this.#cluster, { transactionalId: 'writer' });
    try {
      while (this.#isRunning) {
        const number = this.#next++;
        const value = String(number).padEnd(valueBytes);
        producer.begin();
        await Promise.all([
          ...partitions.map((partition) => producer.send({ topic: 'payments', partition, value })),
          producer.send({ topic: 'balances', key: 'total', value: String(number) }),
        ]);
        await producer.sendOffsets('billing', [{ topic: 'payments', partition: 0, offset: number }]);
        await (isAborted(number) ? producer.abort() : producer.commit());
        if (!isAborted(number)) this.committed.push(number);
      }
    } finally {
      await producer.close();
    }
  }

  async #audit(): Promise<void> {
    const producer = new Producer(this.#cluster);
    try {
      while (this.#isRunning) {
        const { offset } = await producer.send({ topic: 'events', value: '0' });
        await commitOffsets(this.#cluster, 'audit', { offsets: [{ topic: 'events', partition: 0, offset: offset + 1 }] });
      }
    } finally {
      await producer.close();
    }
  }

  /** Restarts a client that fails because a broker is down. */
  async #repeat(client: () => Promise<void>): Promise<void> {
    while (this.#isRunning) {
      await client().catch((error: unknown) => {
        if (!(error instanceof KafkaError || error instanceof TimeoutError || error instanceof ConnectionError)) throw error;
      });
      await sleep(500);
    }
  }
}

function isAborted(number: number): boolean {
  return number % 4 === 3;
}

async function offsetOf(cluster: Cluster, group: string): Promise<number> {
  const [committed] = await retryUntil(`the offset of ${group}`, () => fetchOffsets(cluster, group), { timeoutMs });
  return committed?.offset ?? -1;
}

/** Reads up to the high watermark with `read_committed`, so a transaction that was left open makes it time out. */
async function readNumbers(cluster: Cluster, topic: string, partition: number): Promise<number[]> {
  const findEnd = async (): Promise<number> => {
    const [end] = await listOffsets(cluster, [{ topic, partition, at: 'latest' }]);
    assert.ok(end !== undefined && end.offset >= 0);
    return end.offset;
  };
  const endOffset = await retryUntil(`the end of ${topic}-${partition}`, findEnd, { timeoutMs });
  const consumer = new Consumer(cluster, { isolationLevel: 'read_committed', autoOffsetReset: 'none' });
  consumer.assign([{ topic, partition, start: 0 }]);
  const numbers: number[] = [];
  try {
    for (const deadline = performance.now() + timeoutMs; (consumer.position(topic, partition) ?? 0) < endOffset;) {
      assert.ok(performance.now() < deadline, `${topic}-${partition} cannot be read to its end`);
      for (const { value } of await consumer.poll(200)) numbers.push(Number(Buffer.from(value ?? []).toString()));
    }
  } finally {
    await consumer.close();
  }
  return numbers;
}

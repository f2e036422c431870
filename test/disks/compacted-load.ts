/**
 * Writes to a compacted topic whose segments are cleaned every second, and checks that compaction keeps each key's last value.
 *
 * Each round overwrites a few keys, and writes one key that is never written again. A loss in an old segment thus stays visible.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, Consumer, listOffsets, Producer } from '@jackdaw/client';
import type { FaultCluster } from '../faults/cluster.ts';

const topic = 'compacted';
const configs = {
  'cleanup.policy': 'compact',
  'segment.ms': '1000',
  'min.cleanable.dirty.ratio': '0.01',
  'min.insync.replicas': '2',
};
const overwrittenKeys = ['a', 'b', 'c', 'd'];
const pauseMs = 20;
const readTimeoutMs = 60_000;

export class CompactedLoad {
  readonly #client: Cluster;
  /** The last acknowledged value of each key, which is the number of a round. */
  readonly #acknowledged = new Map<string, number>();
  readonly #writing: Promise<void>;
  #round: Promise<unknown> = Promise.resolve();
  #isPaused = false;
  #isStopped = false;

  private constructor(client: Cluster) {
    this.#client = client;
    this.#writing = this.#write();
  }

  static async start(cluster: FaultCluster): Promise<CompactedLoad> {
    await cluster.createTopic(topic, { partitions: 1, configs });
    const timeouts = { connectTimeoutMs: 2_000, requestTimeoutMs: 5_000, retryBackoffMs: 50 };
    return new CompactedLoad(await Cluster.connect({ bootstrapServers: cluster.bootstrap, clientId: topic, ...timeouts }));
  }

  /** Throws if a key lacks its last acknowledged value. Returns how many records compaction removed. */
  async check(): Promise<number> {
    // A write during the read could let compaction remove a value in favor of one beyond the end offset.
    this.#isPaused = true;
    try {
      await this.#round;
      return await this.#readAndCompare();
    } finally {
      this.#isPaused = false;
    }
  }

  async #readAndCompare(): Promise<number> {
    const expected = this.#acknowledged;
    const [end] = await listOffsets(this.#client, [{ topic, partition: 0, at: 'latest' }]);
    const endOffset = end?.offset ?? assert.fail(`${topic} has no end offset`);
    const consumer = new Consumer(this.#client, { autoOffsetReset: 'none', maxWaitMs: 200 });
    consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
    const found = new Map<string, number>();
    let removed = endOffset;
    try {
      for (const deadlineMs = performance.now() + readTimeoutMs; (consumer.position(topic, 0) ?? 0) < endOffset;) {
        assert(performance.now() < deadlineMs, `${topic} cannot be read beyond offset ${consumer.position(topic, 0)}`);
        for (const { key, value, offset } of await consumer.poll(500)) {
          found.set(Buffer.from(key ?? []).toString(), Number(Buffer.from(value ?? []).toString()));
          if (offset < endOffset) removed--;
        }
      }
    } finally {
      await consumer.close();
    }
    const lost = [...expected].filter(([key, round]) => (found.get(key) ?? -1) < round);
    assert.equal(lost.length, 0, `${topic} has lost ${lost.length} of ${expected.size} keys, such as ${lost[0]?.[0]}`);
    return removed;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#client.close();
    await this.#writing;
  }

  async #write(): Promise<void> {
    const producer = new Producer(this.#client, { idempotent: true, deliveryTimeoutMs: 10_000, requestTimeoutMs: 5_000 });
    for (let round = 0; !this.#isStopped; round++) {
      const send = async (key: string): Promise<void> => {
        await producer.send({ topic, partition: 0, key, value: String(round) });
        this.#acknowledged.set(key, round);
      };
      // A send that fails may or may not have been written, and the check expects nothing of it.
      if (!this.#isPaused) await (this.#round = Promise.allSettled([...overwrittenKeys, `once-${round}`].map(send)));
      await sleep(pauseMs);
    }
  }
}

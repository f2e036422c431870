/** A cluster of one broker, with the topics that trials read and write. */
import { Consumer, fetchBatches, listOffsets, Producer, type Cluster } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { codecIdOf, eachBatch, readBatchHeader } from '@jackdaw/protocol';
import { BenchCluster, type ClusterShape } from '../cluster/bench-cluster.ts';
import type { Side } from '../cluster/side.ts';
import { BenchError } from '../run/bench-error.ts';
import { Digest, expectCount } from './digest.ts';
import { groupOrders, type Input } from './orders.ts';
import { workTimeoutMs } from './shell.ts';

export interface Topic extends AsyncDisposable {
  readonly name: string;
}

export type BrokerOptions = Pick<ClusterShape, 'settings' | 'isEncrypted' | 'hasConsole'>;

const batchSizeBytes = 256 * 1_024;
const maxBatchBytes = 1_024 * 1_024;
/** How much a topic's filler sends before it waits for acknowledgements. */
const unacknowledgedBytes = 8_000_000;

export class SingleBroker implements AsyncDisposable {
  readonly cluster: BenchCluster;
  #topicCount = 0;
  #source: { readonly input: Input; readonly topic: Topic } | undefined;

  private constructor(cluster: BenchCluster) {
    this.cluster = cluster;
  }

  static async start(side: Side, options: BrokerOptions = {}): Promise<SingleBroker> {
    // Every trial deletes its topic, and waits until the files are gone.
    const settings = ['log.segment.delete.delay.ms=100', ...(options.settings ?? [])];
    return new SingleBroker(await BenchCluster.start(side, { ...options, settings, nodes: 1, hasProbe: false }));
  }

  admin(): Promise<Cluster> {
    return this.cluster.admin();
  }

  /** Reserves a name for a topic that the caller creates. Disposing of the result deletes the topic. */
  nameTopic(name = `orders-${++this.#topicCount}`): Topic {
    return { name, [Symbol.asyncDispose]: () => this.cluster.dropTopics([name]) };
  }

  async createTopic({ partitions }: Input, configs: Readonly<Record<string, string>> = {}): Promise<Topic> {
    const topic = this.nameTopic();
    await this.cluster.createTopics([{ name: topic.name, partitions, replicationFactor: 1, configs }]);
    return topic;
  }

  /** Creates a topic with the input's keyed records. */
  async createFilledTopic(input: Input, configs: Readonly<Record<string, string>> = {}): Promise<Topic> {
    const topic = await this.createTopic(input, configs);
    const producer = new Producer(await this.admin(), { batchSizeBytes, lingerMs: 100 });
    try {
      for (const orders of groupOrders(input, unacknowledgedBytes)) {
        await Promise.all(orders.map(({ key, value }) => producer.send({ topic: topic.name, key, value })));
      }
    } finally {
      await producer.close();
    }
    return topic;
  }

  /** Returns the name of a filled topic that rows may only read. It is kept until a row has another input. */
  async sourceTopic(input: Input): Promise<string> {
    if (this.#source?.input !== input) {
      await this.#source?.topic[Symbol.asyncDispose]();
      this.#source = { input, topic: await this.createFilledTopic(input) };
    }
    return this.#source.topic.name;
  }

  /** Returns the sum of the topic's end offsets. */
  async countOffsets(topic: string, input: Input): Promise<number> {
    const queries = partitionsOf(input).map((partition) => ({ topic, partition, at: 'latest' as const }));
    return (await listOffsets(await this.admin(), queries)).reduce((sum, { offset }) => sum + offset, 0);
  }

  async expectRecordCount(topic: string, input: Input): Promise<void> {
    expectCount(await this.countOffsets(topic, input), input.count, `the topic ${topic}`);
  }

  /** Throws unless one of the topic's first batches has this codec. librdkafka silently drops a codec that it cannot use. */
  async expectCodec(topic: string, input: Input, codec: string): Promise<void> {
    const from = partitionsOf(input).map((partition) => ({ partition, offset: 0 }));
    // A first batch of one record may be uncompressed, so each partition needs room for a whole batch after it.
    const params = { topic, from, isolationLevel: 'read_uncommitted', maxBytes: from.length * 2 * maxBatchBytes } as const;
    const hasCodec = (await fetchBatches(await this.admin(), params)).some(({ bytes }) =>
      eachBatch(bytes).some((position) => readBatchHeader(bytes, position).codec === codecIdOf(codec)),
    );
    if (!hasCodec) throw new BenchError(`the topic ${topic} has no batch with the codec ${codec}`);
  }

  /** Reads all committed records of the topic, and throws unless they are the input's, with or without their keys. */
  async expectRecords(topic: string, input: Input, selection: 'values' | 'keyed'): Promise<void> {
    const admin = await this.admin();
    const ends = await listOffsets(
      admin,
      partitionsOf(input).map((partition) => ({ topic, partition, at: 'latest' })),
    );
    const digest = new Digest();
    const decoder = new TextDecoder();
    const consumer = new Consumer(admin, { isolationLevel: 'read_committed' });
    try {
      consumer.assign(ends.map(({ partition }) => ({ topic, partition, start: 0 })));
      const readMore = async (): Promise<boolean> => {
        for (const { key, value } of await consumer.poll(100)) {
          const text = decoder.decode(value ?? undefined);
          digest.add(key === null ? text : `${decoder.decode(key)}\t${text}`);
        }
        return ends.every(({ partition, offset }) => (consumer.position(topic, partition) ?? 0) >= offset);
      };
      await until(`the end of ${topic}`, readMore, { timeoutMs: workTimeoutMs, intervalMs: 0 });
    } finally {
      await consumer.close();
    }
    digest.expectEqual(input.digests[selection], `the topic ${topic}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.close();
  }
}

export function partitionsOf({ partitions }: Input): number[] {
  return Array.from({ length: partitions }, (_, partition) => partition);
}

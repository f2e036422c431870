/** Writes numbered records with acks=all at a steady rate, and checks that every acknowledged one can be read back. */
import { Cluster, Consumer, listOffsets, Producer, type ClientOptions } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { timeoutMs } from './release.ts';

export const topic = 'orders';
export const partitionCount = 6;
const intervalMs = 50;
const partitions = Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }));

export interface LoadReport {
  /** Acknowledged since the previous report. */
  readonly written: number;
  /** The number of records acknowledged since the load started that cannot be read back. */
  readonly lost: number;
  readonly duplicated: number;
  /** Writes that failed since the previous report, although the producer retries. */
  readonly errors: readonly string[];
  readonly longestWaitMs: number;
}

export class Load {
  readonly #acknowledged: number[] = [];
  readonly #pending = new Set<Promise<void>>();
  #client: { readonly options: ClientOptions; readonly cluster: Cluster; readonly producer: Producer } | null = null;
  #timer: NodeJS.Timeout | undefined;
  #next = 0;
  #reportedCount = 0;
  #errors: string[] = [];
  #longestWaitMs = 0;

  /** Starts writing, or moves to another listener. */
  async connect(options: ClientOptions): Promise<void> {
    const cluster = await retryUntil('a connection', () => Cluster.connect(options), { timeoutMs });
    const previous = this.#client;
    const producer = new Producer(cluster, { deliveryTimeoutMs: timeoutMs, autoCreateTopics: false });
    this.#client = { options, cluster, producer };
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#write(producer), intervalMs);
    await previous?.producer.close();
    await previous?.cluster.close();
  }

  async report(): Promise<LoadReport> {
    await Promise.all(this.#pending);
    const expected = [...this.#acknowledged];
    const result = { written: expected.length - this.#reportedCount, errors: this.#errors, longestWaitMs: this.#longestWaitMs };
    this.#reportedCount = expected.length;
    this.#errors = [];
    this.#longestWaitMs = 0;
    const values = await this.#readAll();
    const found = new Set(values);
    return { ...result, lost: expected.filter((value) => !found.has(value)).length, duplicated: values.length - found.size };
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#client?.producer.abandon();
    await this.#client?.cluster.close();
  }

  #write(producer: Producer): void {
    const value = this.#next++;
    const startMs = performance.now();
    const write = producer
      .send({ topic, partition: value % partitionCount, value: String(value) })
      .then(
        () => void this.#acknowledged.push(value),
        (error: unknown) => void this.#errors.push(String(error)),
      )
      .finally(() => {
        this.#longestWaitMs = Math.max(this.#longestWaitMs, performance.now() - startMs);
        this.#pending.delete(write);
      });
    this.#pending.add(write);
  }

  /** Reads with a new client, which has to find the cluster through the service. */
  async #readAll(): Promise<number[]> {
    if (this.#client === null) throw new Error('the load has not started');
    const { options } = this.#client;
    const cluster = await retryUntil('a connection', () => Cluster.connect(options), { timeoutMs });
    const consumer = new Consumer(cluster);
    try {
      const queries = partitions.map((partition) => ({ ...partition, at: 'latest' as const }));
      const ends = await retryUntil('the end offsets', () => listOffsets(cluster, queries), { timeoutMs });
      consumer.assign(partitions.map((partition) => ({ ...partition, start: 'earliest' })));
      const values: number[] = [];
      const poll = async (): Promise<true | undefined> => {
        for (const { value } of await consumer.poll(200)) values.push(Number(Buffer.from(value ?? []).toString()));
        return ends.every(({ partition, offset }) => (consumer.position(topic, partition) ?? -1) >= offset) || undefined;
      };
      await retryUntil('all records', poll, { timeoutMs });
      return values;
    } finally {
      await consumer.close();
      await cluster.close();
    }
  }
}

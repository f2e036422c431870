/**
 * The applications that use the source cluster while it is mirrored.
 *
 * `events` is written by an idempotent producer and trimmed by retention. `table` is compacted, and written in transactions that
 * delete keys and sometimes abort. A consumer group and a share group follow the end of `events`.
 */
import {
  alterShareOffsets,
  commitOffsets,
  createTopics,
  KafkaError,
  listOffsets,
  Producer,
  TimeoutError,
  TransactionalProducer,
  ConnectionError,
  type Cluster,
} from '@jackdaw/client';
import type { TwoClusters } from './two-clusters.ts';

export const eventPartitions = [0, 1];
export const groups = ['billing', 'workers'] as const;
/** Every record of an aborted transaction has this value. */
export const abortedValue = 'aborted';
export const deleteRetentionMs = 15_000;

const topics = [
  { name: 'events', partitions: eventPartitions.length, configs: { 'segment.ms': '3000', 'retention.ms': '30000' } },
  {
    name: 'table',
    partitions: 1,
    configs: {
      'cleanup.policy': 'compact',
      'segment.ms': '2000',
      'min.cleanable.dirty.ratio': '0',
      'delete.retention.ms': String(deleteRetentionMs),
    },
  },
];

export class SourceApplications {
  readonly #clusters: TwoClusters;
  readonly #source: Cluster;
  #running: Promise<void>[] = [];
  #isStopping = false;
  #written = 0;

  constructor(clusters: TwoClusters, source: Cluster) {
    this.#clusters = clusters;
    this.#source = source;
  }

  async start(): Promise<void> {
    await this.#clusters.until('Start', 60_000, async () => {
      const results = await createTopics(this.#source, topics);
      return (
        results.find(({ error }) => error !== undefined && error.codeName !== 'TOPIC_ALREADY_EXISTS')?.error?.message ?? null
      );
    });
    this.#running = [
      this.#repeat(() => this.#writeEvents()),
      this.#repeat(() => this.#writeTable()),
      this.#repeat(() => this.#commit()),
    ];
  }

  /** Stops the applications, and leaves no transaction open. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#running);
    await this.#clusters.retrying('fence the producer', async () => (await this.#openTransactions()).close());
  }

  /** Restarts an application that fails because a source broker is down. */
  async #repeat(application: () => Promise<void>): Promise<void> {
    while (!this.#isStopping) {
      await application().catch((error: unknown) => {
        const isExpected = error instanceof KafkaError || error instanceof TimeoutError || error instanceof ConnectionError;
        if (!isExpected) this.#clusters.fail(error);
      });
      await this.#clusters.sleep(500);
    }
  }

  async #writeEvents(): Promise<void> {
    const { prng } = this.#clusters;
    const producer = new Producer(this.#source);
    while (!this.#isStopping) {
      const value = `event ${this.#written++} ${'x'.repeat(prng.below(2_000))}`;
      await producer.send({ topic: 'events', partition: prng.below(eventPartitions.length), value });
      await this.#clusters.sleep(prng.between(100, 800));
    }
    await producer.close();
  }

  async #writeTable(): Promise<void> {
    const { prng } = this.#clusters;
    const producer = await this.#openTransactions();
    while (!this.#isStopping) {
      const isAborted = prng.chance(0.3);
      producer.begin();
      for (let i = prng.between(1, 3); i > 0; i--) {
        const value = isAborted ? abortedValue : prng.chance(0.3) ? null : `row ${this.#written++}`;
        await producer.send({ topic: 'table', partition: 0, key: `key ${prng.below(20)}`, value });
      }
      await this.#clusters.sleep(prng.between(200, 2_500));
      await (isAborted ? producer.abort() : producer.commit());
    }
    await producer.close();
  }

  async #commit(): Promise<void> {
    const queries = eventPartitions.map((partition) => ({ topic: 'events', partition, at: 'latest' as const }));
    const offsets = (await listOffsets(this.#source, queries)).map(({ topic, partition, offset }) => ({
      topic,
      partition,
      offset,
    }));
    await commitOffsets(this.#source, 'billing', { offsets });
    await alterShareOffsets(this.#source, 'workers', offsets);
    await this.#clusters.sleep(2_000);
  }

  #openTransactions(): Promise<TransactionalProducer> {
    return TransactionalProducer.open(this.#source, { transactionalId: 'table-writer' });
  }
}

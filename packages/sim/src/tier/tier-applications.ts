/**
 * The applications of a tier run, and their record of what was acknowledged.
 *
 * Partition 0 of `events` is written by an idempotent producer, and partition 1 in transactions that sometimes abort. A reader
 * goes through both from the start again and again, and compares what it gets with the record (H1, H4).
 */
import { Buffer } from 'node:buffer';
import {
  ConnectionError,
  Consumer,
  createTopics,
  KafkaError,
  Producer,
  TimeoutError,
  TransactionalProducer,
  type Cluster,
} from '@jackdaw/client';
import { CheckFailure } from '../checks/check.ts';
import type { TierStage } from './tier-stage.ts';

export const topic = 'events';
export const tieredConfigs = {
  'remote.storage.enable': 'true',
  'retention.ms': '-1',
  'local.retention.ms': '2000',
  'segment.ms': '1500',
};

const abortedValue = 'aborted';

export interface PartitionRecord {
  readonly partition: number;
  /** The values of the acknowledged and committed records, by offset. */
  readonly acknowledged: Map<number, string>;
  /** The highest offset that a DeleteRecords request has named. */
  deletableBelow: number;
  /** The highest offset that such a request has confirmed. */
  deletedBelow: number;
}

export class TierApplications {
  readonly partitions: readonly [PartitionRecord, PartitionRecord] = [newRecord(0), newRecord(1)];
  readonly #stage: TierStage;
  readonly #cluster: Cluster;
  #running: Promise<void>[] = [];
  #isStopping = false;
  #written = 0;

  constructor(stage: TierStage, cluster: Cluster) {
    this.#stage = stage;
    this.#cluster = cluster;
  }

  async start(): Promise<void> {
    const configs = { ...tieredConfigs, 'min.insync.replicas': '2' };
    await this.#stage.until('Start', 60_000, async () => {
      const [created] = await createTopics(this.#cluster, [{ name: topic, partitions: 2, configs }]);
      return created?.error === undefined || created.error.codeName === 'TOPIC_ALREADY_EXISTS' ? null : created.error.message;
    });
    const reader = await this.#stage.connect();
    this.#running = [
      this.#repeat(() => this.#writePlain()),
      this.#repeat(() => this.#writeTransactions()),
      ...this.partitions.map((record) => this.#repeat(() => this.#read(reader, record, () => this.#isStopping))),
    ];
  }

  /** Stops the applications, and leaves no transaction open. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#running);
    await this.#stage.retrying('fence the producer', async () => (await this.#openTransactions()).close());
  }

  /** Reads each partition from its start to its last acknowledged record. */
  async readAll(): Promise<void> {
    const { loop } = this.#stage.world;
    const deadlineMs = loop.nowMs + 120_000;
    const isGivenUp = (): boolean => {
      if (loop.nowMs > deadlineMs) throw new CheckFailure('FinalRead', 'the acknowledged records cannot be read');
      return false;
    };
    for (const record of this.partitions) await this.#stage.retrying('read', () => this.#read(this.#cluster, record, isGivenUp));
  }

  /** Restarts an application that fails because a broker or the store is down. */
  async #repeat(application: () => Promise<void>): Promise<void> {
    while (!this.#isStopping) {
      await application().catch((error: unknown) => {
        const isExpected = error instanceof KafkaError || error instanceof TimeoutError || error instanceof ConnectionError;
        if (!isExpected) this.#stage.fail(error);
      });
      await this.#stage.sleep(this.#stage.prng.between(500, 6_000));
    }
  }

  async #read(cluster: Cluster, record: PartitionRecord, isGivenUp: () => boolean): Promise<void> {
    const { partition, acknowledged, deletedBelow } = record;
    const expected = [...acknowledged.keys()].sort((a, b) => a - b);
    const name = `${topic}-${partition}`;
    const onOffsetOutOfRange = (_partition: unknown, offset: number): void => {
      if (offset >= record.deletableBelow) this.#stage.fail(new CheckFailure('OffsetStaysInRange', `${name} at ${offset}`));
    };
    const consumer = new Consumer(cluster, { isolationLevel: 'read_committed', autoOffsetReset: 'earliest', onOffsetOutOfRange });
    // Sometimes start at a fixed offset. Unlike `earliest`, it needs no ListOffsets request, so the consumer fetches even while a
    // new leader does not know the log start offset yet.
    consumer.assign([{ topic, partition, start: this.#stage.prng.chance(0.5) ? 'earliest' : record.deletableBelow }]);
    try {
      while ((expected.at(-1) ?? -1) >= record.deletableBelow && !isGivenUp()) {
        for (const { offset, value } of await consumer.poll(500)) {
          const text = Buffer.from(value ?? []).toString();
          const skipped = expected.splice(0, expected.findLastIndex((one) => one <= offset) + 1).filter((one) => one < offset);
          const lost = skipped.find((one) => one >= record.deletableBelow);
          if (lost !== undefined) throw new CheckFailure('AcknowledgedIsKept', `${name} has no record at ${lost}`);
          if (offset < deletedBelow) throw new CheckFailure('DeletedStaysDeleted', `${name} has a record at ${offset}`);
          if (text === abortedValue) throw new CheckFailure('AbortedStaysAborted', `${name} at ${offset}`);
          if ((acknowledged.get(offset) ?? text) !== text)
            throw new CheckFailure('AcknowledgedIsKept', `${name} differs at ${offset}`);
        }
      }
    } finally {
      await consumer.close();
    }
  }

  async #writePlain(): Promise<void> {
    const producer = new Producer(this.#cluster);
    while (!this.#isStopping) {
      const value = this.#newValue();
      const { offset } = await producer.send({ topic, partition: 0, value });
      if (offset >= 0) this.partitions[0].acknowledged.set(offset, value);
      await this.#stage.sleep(this.#stage.prng.chance(0.03) ? 4_000 : this.#stage.prng.between(100, 800));
    }
    await producer.close();
  }

  async #writeTransactions(): Promise<void> {
    const { prng } = this.#stage;
    const producer = await this.#openTransactions();
    while (!this.#isStopping) {
      const isAborted = prng.chance(0.4);
      const sent: [number, string][] = [];
      producer.begin();
      for (let i = prng.between(1, 4); i > 0; i--) {
        const value = isAborted ? abortedValue : this.#newValue();
        sent.push([(await producer.send({ topic, partition: 1, value })).offset, value]);
        await this.#stage.sleep(prng.between(100, 2_500));
      }
      await (isAborted ? producer.abort() : producer.commit());
      for (const [offset, value] of isAborted ? [] : sent) if (offset >= 0) this.partitions[1].acknowledged.set(offset, value);
    }
    await producer.close();
  }

  #newValue(): string {
    return `${this.#written++} ${'x'.repeat(this.#stage.prng.below(500))}`;
  }

  #openTransactions(): Promise<TransactionalProducer> {
    return TransactionalProducer.open(this.#cluster, { transactionalId: 'writer' });
  }
}

function newRecord(partition: number): PartitionRecord {
  return { partition, acknowledged: new Map(), deletableBelow: 0, deletedBelow: 0 };
}

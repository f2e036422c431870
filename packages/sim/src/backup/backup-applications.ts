/**
 * The client applications of a simulated backup run. They remember what was acknowledged, for comparison with the restored data.
 *
 * - Each transactional writer puts a transaction's number into every partition of `ledger`, and into its group's offset.
 * - `events` is tiered, and a group commits the offset of each of its records at once.
 * - `state` is compacted aggressively, and gets tombstones.
 * - `later` is a schedule topic that delivers to `due`.
 */
import {
  commitOffsets,
  ConnectionError,
  createTopics,
  KafkaError,
  Producer,
  TimeoutError,
  TransactionalProducer,
  type Cluster,
  type NewTopic,
} from '@jackdaw/client';
import { tieredConfigs } from '../tier/tier-applications.ts';
import type { TierStage } from '../tier/tier-stage.ts';

export const writers = ['writer-a', 'writer-b'];
export const ledgerPartitions = [0, 1, 2];
export const eventsGroup = 'events-reader';

export interface Entry {
  readonly key: string | null;
  readonly value: string | null;
}

const compacted = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' };
const topics: readonly NewTopic[] = [
  { name: 'ledger', partitions: ledgerPartitions.length },
  { name: 'events', partitions: 1, configs: tieredConfigs },
  { name: 'state', partitions: 1, configs: compacted },
  { name: 'due', partitions: 1 },
  { name: 'later', partitions: 1, configs: { 'jackdaw.schedule.enable': 'true' } },
  { name: 'idle', partitions: 3 },
];

export class BackupApplications {
  /** The acknowledged records by offset. */
  readonly events = new Map<number, Entry>();
  readonly state = new Map<number, Entry>();
  readonly scheduled = new Map<number, Entry>();
  /**
   * The committed and the aborted transactions, each written as `WRITER NUMBER`. A transaction whose commit or abort got no
   * response is in neither set.
   */
  readonly committed = new Set<string>();
  readonly aborted = new Set<string>();
  readonly #stage: TierStage;
  readonly #cluster: Cluster;
  #running: Promise<void>[] = [];
  #isStopping = false;
  #counter = 0;

  constructor(stage: TierStage, cluster: Cluster) {
    this.#stage = stage;
    this.#cluster = cluster;
  }

  async start(): Promise<void> {
    await this.#stage.until('Start', 60_000, async () => {
      const created = await createTopics(this.#cluster, topics);
      return (
        created.find(({ error }) => error !== undefined && error.codeName !== 'TOPIC_ALREADY_EXISTS')?.error?.message ?? null
      );
    });
    this.#running = [
      ...writers.map((writer) => this.#repeat(() => this.#writeTransactions(writer))),
      this.#repeat(() => this.#produce((producer) => this.#writeEvent(producer))),
      this.#repeat(() => this.#produce((producer) => this.#writeState(producer))),
      this.#repeat(() => this.#produce((producer) => this.#schedule(producer))),
    ];
  }

  /** Stops the applications, and leaves no transaction open. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#running);
    for (const transactionalId of writers) {
      await this.#stage.retrying('fence', async () =>
        (await TransactionalProducer.open(this.#cluster, { transactionalId })).close(),
      );
    }
  }

  /** Restarts an application that fails because a broker is down. */
  async #repeat(application: () => Promise<void>): Promise<void> {
    while (!this.#isStopping) {
      await application().catch((error: unknown) => {
        const isExpected = error instanceof KafkaError || error instanceof TimeoutError || error instanceof ConnectionError;
        if (!isExpected) this.#stage.fail(error);
      });
      await this.#stage.sleep(500);
    }
  }

  async #produce(write: (producer: Producer) => Promise<void>): Promise<void> {
    const producer = new Producer(this.#cluster);
    while (!this.#isStopping) {
      await write(producer);
      await this.#stage.sleep(this.#stage.prng.below(300));
    }
    await producer.close();
  }

  async #writeEvent(producer: Producer): Promise<void> {
    const entry = { key: null, value: String(this.#counter++) };
    const { offset } = await producer.send({ topic: 'events', ...entry });
    if (offset >= 0) this.events.set(offset, entry);
    await commitOffsets(this.#cluster, eventsGroup, { offsets: [{ topic: 'events', partition: 0, offset: offset + 1 }] });
  }

  /**
   * Writes a value or a tombstone to the compacted topic. The range of keys keeps moving on, so that some deleted keys are never
   * written again.
   */
  async #writeState(producer: Producer): Promise<void> {
    const { prng } = this.#stage;
    const key = `key-${Math.floor(this.state.size / 10) + prng.below(4)}`;
    const entry = { key, value: prng.chance(0.4) ? null : String(this.#counter++) };
    const { offset } = await producer.send({ topic: 'state', ...entry });
    if (offset >= 0) this.state.set(offset, entry);
  }

  async #schedule(producer: Producer): Promise<void> {
    const entry = { key: null, value: String(this.#counter++) };
    const headers = [
      { key: 'deliver-after', value: String(this.#stage.prng.below(4_000)) },
      { key: 'deliver-to', value: 'due' },
    ];
    const { offset } = await producer.send({ topic: 'later', ...entry, headers });
    if (offset >= 0) this.scheduled.set(offset, entry);
  }

  async #writeTransactions(writer: string): Promise<void> {
    const { prng } = this.#stage;
    const producer = await TransactionalProducer.open(this.#cluster, { transactionalId: writer });
    while (!this.#isStopping) {
      const number = this.#counter++;
      const value = `${writer} ${number}`;
      const isAborted = prng.chance(0.25);
      if (isAborted) this.aborted.add(value);
      producer.begin();
      await Promise.all(ledgerPartitions.map((partition) => producer.send({ topic: 'ledger', partition, value })));
      await producer.sendOffsets(writer, [{ topic: 'idle', partition: 0, offset: number }]);
      await this.#stage.sleep(prng.below(300));
      await (isAborted ? producer.abort() : producer.commit());
      if (!isAborted) this.committed.add(value);
    }
    await producer.close();
  }
}

/**
 * The clients that run on the source until the migration: a plain producer, a transactional one that aborts some transactions,
 * and a consumer group that reads both.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { GroupConsumer, Producer, TransactionalProducer, type Cluster } from '@jackdaw/client';

export const group = 'billing';
/** The compression codecs, which are used in rotation. */
const compressions = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

export class Programs {
  #isOver = false;
  #sent = 0;
  readonly #work: Promise<void>[];

  constructor(cluster: Cluster) {
    this.#work = [this.#produce(cluster), this.#transact(cluster), this.#consume(cluster)];
  }

  async stop(): Promise<number> {
    this.#isOver = true;
    await Promise.all(this.#work);
    return this.#sent;
  }

  async #produce(cluster: Cluster): Promise<void> {
    const producers = compressions.map((compression) => new Producer(cluster, { compression }));
    for (let i = 0; !this.#isOver; i++) {
      const producer = producers[i % producers.length] as Producer;
      const value = Buffer.alloc(500, `order ${this.#sent}`);
      const records = Array.from({ length: 50 }, (_, n) => ({ topic: 'orders', key: Buffer.from(`${this.#sent + n}`), value }));
      const customers = Array.from({ length: 5 }, (_, n) => ({ topic: 'customers', key: Buffer.from(`${n}`), value }));
      await Promise.all([...records, ...customers].map((record) => producer.send(record)));
      this.#sent += records.length + customers.length;
      await sleep(10);
    }
    await Promise.all(producers.map((producer) => producer.close()));
  }

  async #transact(cluster: Cluster): Promise<void> {
    const producers = await Promise.all(
      compressions.map((compression) =>
        TransactionalProducer.open(cluster, { transactionalId: `ledger-${compression}`, compression }),
      ),
    );
    for (let i = 0; !this.#isOver; i++) {
      const producer = producers[i % producers.length] as TransactionalProducer;
      producer.begin();
      await Promise.all(
        [0, 1].map((partition) => producer.send({ topic: 'ledger', partition, value: Buffer.from(`entry ${i}`) })),
      );
      await (i % 3 === 2 ? producer.abort() : producer.commit());
      this.#sent += 2;
      await sleep(20);
    }
    await Promise.all(producers.map((producer) => producer.close()));
  }

  async #consume(cluster: Cluster): Promise<void> {
    const consumer = new GroupConsumer(cluster, { groupId: group, topics: ['orders', 'ledger'], autoOffsetReset: 'earliest' });
    while (!this.#isOver) {
      await consumer.poll(200);
      await consumer.commit();
    }
    await consumer.close();
  }
}

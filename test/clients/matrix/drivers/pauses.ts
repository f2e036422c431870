/**
 * The load of kafkajs or of Jackdaw's client for the sick-broker benchmark. The first argument names the library, and
 * bench/sick-broker/client-loads.ts describes the others and the output.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, GroupConsumer, Producer, TransactionalProducer } from '@jackdaw/client';
import kafkajs from 'kafkajs';

type Send = (records: { partition: number; value: string }[]) => Promise<unknown>;

interface Library {
  producer(): Promise<Send>;
  /** The returned function sends its records in one transaction. */
  transactionalProducer(): Promise<Send>;
  consume(): Promise<void>;
}

const [name, bootstrap = '', source = '', topic = '', groupId = '', transactionalId = '', ...settings] = process.argv.slice(2);
const partitions = [0, 1, 2];
const periodMs = 500;
const library = name === 'kafkajs' ? kafkajsLibrary() : jackdawLibrary();
await Promise.all([produce(), library.consume(), transact()]);

async function produce(): Promise<void> {
  const send = await library.producer();
  for (let n = 0; ; n++) {
    for (const partition of partitions) {
      send([{ partition, value: `${groupId} produce ${n}` }]).then(
        () => report('produce', partition, n),
        (error: unknown) => report('produce', partition, n, error),
      );
    }
    await sleep(periodMs);
  }
}

async function transact(): Promise<void> {
  let send: Send | undefined;
  for (let n = 0; ; n++) {
    try {
      send ??= await library.transactionalProducer();
      await send(partitions.map((partition) => ({ partition, value: `${groupId} transact ${n}` })));
      report('transact', 0, n);
    } catch (error) {
      report('transact', 0, n, error);
      send = undefined;
    }
    await sleep(periodMs);
  }
}

function report(role: string, partition: number, n: number, error?: unknown): void {
  if (error !== undefined) console.error(error instanceof Error ? error.message : error);
  console.log(`${role} ${partition} ${n} ${error === undefined ? 'ok' : 'error'}`);
}

function kafkajsLibrary(): Library {
  const options = Object.fromEntries(
    settings.map((setting) => setting.split('=')).map(([key = '', value]) => [key, Number(value)]),
  );
  const kafka = new kafkajs.Kafka({ ...options, brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING });
  return {
    async producer() {
      const producer = kafka.producer(options);
      await producer.connect();
      return (messages) => producer.send({ topic, messages });
    },
    async transactionalProducer() {
      const producer = kafka.producer({ ...options, transactionalId, idempotent: true, maxInFlightRequests: 1 });
      await producer.connect();
      return async (messages) => {
        const transaction = await producer.transaction();
        // When kafkajs retries a send to several brokers, it skips a partition that has moved to one that already responded.
        for (const message of messages) await transaction.send({ topic, messages: [message] });
        await transaction.commit();
      };
    },
    async consume() {
      const consumer = kafka.consumer({ ...options, groupId });
      consumer.on(consumer.events.CRASH, ({ payload }) => report('consume', 0, 0, payload.error));
      await consumer.connect();
      await consumer.subscribe({ topics: [source] });
      await consumer.run({ eachMessage: async ({ partition, message }) => report('consume', partition, Number(message.offset)) });
    },
  };
}

function connect(): Promise<Cluster> {
  return Cluster.connect({ bootstrapServers: bootstrap });
}

function jackdawLibrary(): Library {
  return {
    async producer() {
      const producer = new Producer(await connect(), {});
      return (records) => Promise.all(records.map((record) => producer.send({ topic, ...record })));
    },
    async transactionalProducer() {
      const producer = await TransactionalProducer.open(await connect(), { transactionalId });
      return async (records) => {
        producer.begin();
        await Promise.all(records.map((record) => producer.send({ topic, ...record })));
        await producer.commit();
      };
    },
    async consume() {
      const consumer = new GroupConsumer(await connect(), { groupId, topics: [source] });
      for (;;) for (const { partition, offset } of await consumer.poll(1_000)) report('consume', partition, offset);
    },
  };
}

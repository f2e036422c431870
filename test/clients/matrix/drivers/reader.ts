/** Reads logs with a JavaScript client. ../../log-kinds/readers.ts describes the arguments and the output. */
import type * as kafkajs from 'kafkajs';
import type { Platformatic } from '../../platformatic-api.ts';
import { bootstrap, requireClient } from './driver-support.ts';

interface ConfluentLibrary {
  readonly KafkaJS: {
    readonly Kafka: new (settings: object) => {
      consumer(settings: object): Pick<kafkajs.Consumer, 'connect' | 'subscribe' | 'run'>;
    };
  };
}

interface RdkafkaLibrary {
  readonly KafkaConsumer: {
    createReadStream(settings: object, topicSettings: object, options: { topics: string[] }): AsyncIterable<ReadRecord>;
  };
}

interface ReadRecord {
  readonly topic: string;
  readonly offset: number | bigint | string;
  readonly key?: Buffer | string | null;
  readonly value?: Buffer | string | null;
}

const [, names = '', groupId = '', library = '', isolation = '', size = ''] = process.argv.slice(2);
const topics = names.split(',');
const maxBytes = Number(size);
const isCommitted = isolation === 'read_committed';
const librdkafkaSettings = {
  'bootstrap.servers': bootstrap.join(','),
  'group.id': groupId,
  'isolation.level': isolation,
  'max.partition.fetch.bytes': maxBytes,
};
const earliest = { 'auto.offset.reset': 'earliest' };

const libraries: Record<string, () => Promise<void>> = {
  async kafkajs() {
    const { Kafka, logLevel } = requireClient('kafkajs') as typeof kafkajs;
    const kafka = new Kafka({ brokers: [...bootstrap], logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({
      groupId,
      readUncommitted: !isCommitted,
      maxBytesPerPartition: maxBytes,
      maxWaitTimeInMs: 100,
    });
    await consumer.subscribe({ topics, fromBeginning: true });
    await consumer.run({ eachMessage });
  },
  async 'confluent-javascript'() {
    const { KafkaJS } = requireClient('@confluentinc/kafka-javascript') as ConfluentLibrary;
    const consumer = new KafkaJS.Kafka({ log_level: 0 }).consumer({ ...librdkafkaSettings, ...earliest });
    await consumer.connect();
    await consumer.subscribe({ topics });
    await consumer.run({ eachMessage });
  },
  async 'node-rdkafka'() {
    const { KafkaConsumer } = requireClient('node-rdkafka') as RdkafkaLibrary;
    for await (const record of KafkaConsumer.createReadStream(librdkafkaSettings, earliest, { topics })) printRecord(record);
  },
  async platformatic() {
    const { Consumer, stringDeserializers } = requireClient('@platformatic/kafka') as Platformatic;
    const connection = { clientId: groupId, bootstrapBrokers: bootstrap, retries: 30, retryDelay: 500 };
    const timing = { maxWaitTime: 100, heartbeatInterval: 3_000 };
    const consumer = new Consumer({ ...connection, ...timing, groupId, deserializers: stringDeserializers });
    const options = { topics, mode: 'earliest', autocommit: false, maxBytes, isolationLevel: Number(isCommitted) };
    for await (const record of (await consumer.consume(options)) as unknown as AsyncIterable<ReadRecord>) printRecord(record);
  },
};
await libraries[library]?.();

function eachMessage({ topic, message }: kafkajs.EachMessagePayload): Promise<void> {
  printRecord({ topic, ...message });
  return Promise.resolve();
}

function printRecord({ topic, offset, key, value }: ReadRecord): void {
  console.log(`record ${topic} ${offset} ${String(key ?? '')} ${String(value ?? '')}`);
}

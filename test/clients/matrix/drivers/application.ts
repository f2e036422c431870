/** Producers and consumers for the failover measurement. ../../failover/libraries.ts describes the arguments and the output. */
import { once, type EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type * as kafkajs from 'kafkajs';
import type { Message, Platformatic } from '../../platformatic-api.ts';

type Send = (ids: readonly string[]) => Promise<unknown>;

interface Library {
  readonly producer: () => Promise<Send>;
  readonly consumer: () => Promise<unknown>;
}

interface ConfluentLibrary {
  readonly KafkaJS: {
    readonly Kafka: new (settings: object) => { producer(): kafkajs.Producer; consumer(settings: object): kafkajs.Consumer };
  };
}

interface RdkafkaProducer extends EventEmitter {
  connect(): void;
  setPollInterval(ms: number): void;
  produce(
    topic: string,
    partition: null,
    value: Buffer,
    key: string,
    timestamp: number,
    done: (error: Error | null) => void,
  ): void;
}

interface RdkafkaLibrary {
  readonly HighLevelProducer: new (settings: object) => RdkafkaProducer;
  readonly KafkaConsumer: new (
    settings: object,
    topicSettings: object,
  ) => EventEmitter & { connect(): void; subscribe(topics: string[]): void; consume(): void };
}

type Decorator = (...target: unknown[]) => void;

/** The parts of NestJS's three packages that a microservice uses. */
interface Nest {
  readonly NestFactory: { createMicroservice(module: unknown, options: object): Promise<{ listen(): Promise<void> }> };
  readonly ClientKafka: new (options: object) => {
    connect(): Promise<unknown>;
    emit(topic: string, message: object): { toPromise(): Promise<unknown> };
  };
  readonly Transport: { readonly KAFKA: number };
  readonly Controller: () => Decorator;
  readonly Module: (metadata: object) => Decorator;
  readonly EventPattern: (topic: string) => Decorator;
  readonly Payload: () => Decorator;
  readonly Ctx: () => Decorator;
}

const [servers = '', topic = '', groupId = '', libraryName = '', role = ''] = process.argv.slice(2);
const brokers = servers.split(',');
// driver-support.ts has the same function, but it loads the test harness, and this program runs dozens of times at once.
const requireClient = createRequire(`${process.cwd()}/`);

const kafkajsLibrary = withKafkajsApi(() => {
  const { Kafka } = requireClient('kafkajs') as typeof kafkajs;
  const kafka = new Kafka({ brokers });
  return { producer: () => kafka.producer(), consumer: () => kafka.consumer({ groupId }) };
});

const platformatic: Library = {
  producer() {
    const { Producer, stringSerializers } = requireClient('@platformatic/kafka') as Platformatic;
    const producer = new Producer({ clientId: 'shop', bootstrapBrokers: brokers, serializers: stringSerializers });
    return Promise.resolve((ids) => producer.send({ messages: ids.map((id) => ({ topic, key: id, value: id })) }));
  },
  async consumer() {
    const stream = (await platformaticConsumer().consume({ topics: [topic] })) as unknown as AsyncIterable<Message>;
    for await (const message of stream) handle(message.partition, message.offset, message.value);
  },
};

const libraries: Record<string, Library> = {
  kafkajs: kafkajsLibrary,
  'kafkajs-batches': kafkajsLibrary,
  'kafkajs-threshold': kafkajsLibrary,
  platformatic,
  'platformatic-loop': {
    producer: platformatic.producer,
    // The loop that docs/start/clients.md recommends.
    async consumer() {
      const consumer = platformaticConsumer();
      const options = { topics: [topic], mode: 'committed', fallbackMode: 'earliest', autocommit: false } as const;
      for (;;) {
        try {
          const stream = (await consumer.consume(options)) as unknown as AsyncIterable<Message & { commit(): Promise<void> }>;
          for await (const message of stream) {
            handle(message.partition, message.offset, message.value);
            await message.commit();
          }
        } catch (error) {
          console.error(String(error));
          await sleep(500);
        }
      }
    },
  },
  'confluent-javascript': withKafkajsApi(() => {
    const { KafkaJS } = requireClient('@confluentinc/kafka-javascript') as ConfluentLibrary;
    const kafka = new KafkaJS.Kafka({ 'bootstrap.servers': servers });
    return { producer: () => kafka.producer(), consumer: () => kafka.consumer({ 'group.id': groupId }) };
  }),
  'node-rdkafka': {
    async producer() {
      const { HighLevelProducer } = requireClient('node-rdkafka') as RdkafkaLibrary;
      const producer = new HighLevelProducer({ 'bootstrap.servers': servers });
      producer.connect();
      await once(producer, 'ready');
      producer.setPollInterval(100);
      const produce = promisify(producer.produce.bind(producer));
      return ([id = '']) => produce(topic, null, Buffer.from(id), id, Date.now());
    },
    async consumer() {
      const { KafkaConsumer } = requireClient('node-rdkafka') as RdkafkaLibrary;
      const consumer = new KafkaConsumer({ 'bootstrap.servers': servers, 'group.id': groupId }, {});
      consumer.connect();
      await once(consumer, 'ready');
      consumer.on('data', (record: { partition: number; offset: number; value: Buffer }) => {
        handle(record.partition, record.offset, record.value);
      });
      consumer.subscribe([topic]);
      consumer.consume();
    },
  },
  nestjs: {
    async producer() {
      const client = new (loadNest().ClientKafka)({ client: { brokers }, producerOnlyMode: true });
      await client.connect();
      return ([id]) => client.emit(topic, { key: id, value: id }).toPromise();
    },
    async consumer() {
      const { NestFactory, Transport, Controller, Module, EventPattern, Payload, Ctx } = loadNest();
      class Orders {
        onOrder(id: string, context: { getPartition(): number; getMessage(): { offset: string } }): void {
          handle(context.getPartition(), context.getMessage().offset, id);
        }
      }
      const { prototype } = Orders;
      Payload()(prototype, 'onOrder', 0);
      Ctx()(prototype, 'onOrder', 1);
      EventPattern(topic)(prototype, 'onOrder', Object.getOwnPropertyDescriptor(prototype, 'onOrder'));
      Controller()(Orders);
      const shop = function Shop(): void {};
      Module({ controllers: [Orders] })(shop);
      const options = { client: { brokers }, consumer: { groupId }, postfixId: '' };
      await (await NestFactory.createMicroservice(shop, { transport: Transport.KAFKA, options })).listen();
    },
  },
};

const library = libraries[libraryName];
if (library === undefined) throw new RangeError(`there is no application for ${libraryName}`);
if (role === 'consumer') await library.consumer();
else {
  const send = await library.producer();
  for await (const line of createInterface({ input: process.stdin })) {
    const ids = line.split(' ');
    send(ids).then(
      () => console.log(ids.map((id) => `sent ${id}`).join('\n')),
      (error: unknown) => console.log(ids.map((id) => `failed ${id} ${String(error)}`).join('\n')),
    );
  }
}

function withKafkajsApi(connect: () => { producer(): kafkajs.Producer; consumer(): kafkajs.Consumer }): Library {
  return {
    async producer() {
      const producer = connect().producer();
      await producer.connect();
      return (ids) => producer.send({ topic, messages: ids.map((id) => ({ key: id, value: id })) });
    },
    async consumer() {
      const consumer = connect().consumer();
      await consumer.connect();
      await consumer.subscribe({ topics: [topic] });
      await consumer.run({
        ...(libraryName === 'kafkajs-threshold' && { autoCommitThreshold: 1 }),
        eachMessage: ({ partition, message }) => Promise.resolve(handle(partition, message.offset, message.value)),
      });
    },
  };
}

function platformaticConsumer() {
  const { Consumer, stringDeserializers } = requireClient('@platformatic/kafka') as Platformatic;
  return new Consumer({ groupId, clientId: 'shop', bootstrapBrokers: brokers, deserializers: stringDeserializers });
}

function loadNest(): Nest {
  const packages = ['common', 'core', 'microservices'].map((name) => requireClient(`@nestjs/${name}`) as object);
  return Object.assign({}, ...packages) as Nest;
}

function handle(partition: number, offset: number | bigint | string, value: Buffer | string | null): void {
  console.log(`record ${partition} ${offset} ${String(value)}`);
}

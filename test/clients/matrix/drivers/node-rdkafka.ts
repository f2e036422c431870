/** The matrix driver for node-rdkafka. The part of its callback API that the driver uses is declared here. */
import { deepEqual, equal, rejects } from 'node:assert/strict';
import { AbsentError, bootstrap, prefix, requireClient, tryFeatures, until } from './driver-support.ts';

type Callback<T = void> = (error: Error | null, result: T) => void;
type Settings = Readonly<Record<string, unknown>>;

interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
  readonly offset?: number;
}

interface Message extends TopicPartition {
  readonly value: Buffer | null;
  readonly timestamp: number;
  readonly headers?: readonly Readonly<Record<string, Buffer>>[];
}

interface Client {
  connect(options: object, callback: Callback<unknown>): void;
  disconnect(callback: Callback<unknown>): void;
}

interface Consumer extends Client {
  subscribe(topics: readonly string[]): void;
  assign(partitions: readonly TopicPartition[]): void;
  assignments(): readonly TopicPartition[];
  consume(count: number, callback: Callback<Message[] | undefined>): void;
  setDefaultConsumeTimeout(ms: number): void;
  commitSync(partitions: readonly TopicPartition[]): void;
  committed(partitions: readonly TopicPartition[], timeoutMs: number, callback: Callback<TopicPartition[]>): void;
  offsetsForTimes(partitions: readonly TopicPartition[], timeoutMs: number, callback: Callback<TopicPartition[]>): void;
  queryWatermarkOffsets(
    topic: string,
    partition: number,
    timeoutMs: number,
    callback: Callback<{ lowOffset: number; highOffset: number }>,
  ): void;
}

interface Producer extends Client {
  produce(...args: unknown[]): void;
  initTransactions(timeoutMs: number, callback: Callback): void;
  beginTransaction(callback: Callback): void;
  sendOffsetsToTransaction(offsets: readonly TopicPartition[], group: Consumer, timeoutMs: number, callback: Callback): void;
  commitTransaction(timeoutMs: number, callback: Callback): void;
  abortTransaction(timeoutMs: number, callback: Callback): void;
}

interface Admin {
  createTopic(topic: object, callback: Callback): void;
  createPartitions(topic: string, total: number, callback: Callback): void;
  deleteTopic(topic: string, callback: Callback): void;
}

interface Library {
  readonly KafkaConsumer: new (settings: Settings, topicSettings: Settings) => Consumer;
  readonly HighLevelProducer: new (settings: Settings, topicSettings: Settings) => Producer;
  readonly AdminClient: { create(settings: Settings): Admin };
}

const { AdminClient, HighLevelProducer, KafkaConsumer } = requireClient('node-rdkafka') as Library;
const servers = { 'metadata.broker.list': bootstrap.join(',') };
const firstMs = 1_700_000_000_000;
const timeoutMs = 20_000;
const admin = AdminClient.create(servers);

interface Sent {
  readonly partition?: number;
  readonly value: string | null;
  readonly timestamp?: number;
  readonly headers?: readonly Readonly<Record<string, string>>[];
}

await tryFeatures({
  records: (topic) => roundTrip(topic, {}),
  gzip: (topic) => roundTrip(topic, { 'compression.codec': 'gzip' }),
  snappy: (topic) => roundTrip(topic, { 'compression.codec': 'snappy' }),
  lz4: (topic) => roundTrip(topic, { 'compression.codec': 'lz4' }),
  zstd: (topic) => roundTrip(topic, { 'compression.codec': 'zstd' }),
  idempotence: (topic) => roundTrip(topic, { 'enable.idempotence': true }),
  transactions,
  headers,
  groups,
  times,
  'topic-admin': topicAdmin,
});
process.exit(0);

async function roundTrip(topic: string, settings: Settings): Promise<void> {
  await create(topic, 3);
  const values = Array.from({ length: 100 }, (_, i) => `${i}:${'jackdaw '.repeat(50)}`);
  await produce(
    topic,
    values.map((value) => ({ value })),
    settings,
  );
  deepEqual((await readAll(topic, 3, values.length)).map(textOf).toSorted(), values.toSorted());
}

async function transactions(topic: string): Promise<void> {
  await create(topic, 1);
  const group = await newConsumer(topic);
  const [older, newer] = await Promise.all([
    newProducer({ 'transactional.id': topic }),
    newProducer({ 'transactional.id': topic }),
  ]);
  const begin = async (producer: Producer, value: string, offset: number): Promise<void> => {
    await called((done) => producer.beginTransaction(done));
    await called((done) => producer.produce(topic, 0, Buffer.from(value), null, null, [], done));
    const offsets = [{ topic, partition: 0, offset }];
    await called((done) => producer.sendOffsetsToTransaction(offsets, group, timeoutMs, done));
  };
  await called((done) => older.initTransactions(timeoutMs, done));
  await begin(older, 'aborted', 1);
  await called((done) => older.abortTransaction(timeoutMs, done));
  await begin(older, 'committed', 2);
  await called((done) => older.commitTransaction(timeoutMs, done));
  await begin(older, 'fenced', 3);
  await called((done) => newer.initTransactions(timeoutMs, done));
  await rejects(called((done) => older.commitTransaction(timeoutMs, done)));
  await begin(newer, 'newer', 4);
  await called((done) => newer.commitTransaction(timeoutMs, done));
  deepEqual((await readAll(topic, 1, 2)).map(textOf), ['committed', 'newer']);
  await until('the offset of the last commit', async () => {
    const asked = [{ topic, partition: 0 }];
    return (await called<TopicPartition[]>((done) => group.committed(asked, timeoutMs, done)))[0]?.offset === 4;
  });
  await disconnected(group);
}

async function headers(topic: string): Promise<void> {
  await create(topic, 1);
  await produce(topic, [{ value: 'value', timestamp: firstMs, headers: [{ a: '1' }, { a: '2' }, { empty: '' }] }]);
  await produce(topic, [{ value: null, timestamp: firstMs + 1 }]);
  const [first, second] = await readAll(topic, 1, 2);
  const read = (first?.headers ?? []).flatMap((one) => Object.entries(one).map(([name, value]) => `${name}=${String(value)}`));
  deepEqual(read, ['a=1', 'a=2', 'empty=']);
  deepEqual([first?.timestamp, second?.timestamp, second?.value], [firstMs, firstMs + 1, null]);
}

async function groups(topic: string): Promise<void> {
  await create(topic, 4);
  const round = (name: string): Sent[] =>
    Array.from({ length: 4 }, (_, partition) => ({ partition, value: `${name}-${partition}` }));
  const read = new Set<string>();
  await produce(topic, round('first'));
  const one = await join(topic);
  await until('the first member to read all', async () => (await poll(one, read)).size === 4);
  const two = await join(topic);
  await until('two partitions for each of two members', async () => {
    await Promise.all([poll(one, read), poll(two, read)]);
    return one.assignments().length === 2 && two.assignments().length === 2;
  });
  await disconnected(two);
  await until('all partitions for the one that stays', async () => {
    await poll(one, read);
    return one.assignments().length === 4;
  });
  one.commitSync(round('').map(({ partition = 0 }) => ({ topic, partition, offset: 1 })));
  await disconnected(one);
  await produce(topic, round('second'));
  const restarted = await join(topic);
  const after = new Set<string>();
  await until('what came after the restart', async () => (await poll(restarted, after)).size === 4);
  await disconnected(restarted);
  deepEqual(
    [...after].toSorted(),
    round('second').map(({ value }) => value),
  );
}

async function times(topic: string): Promise<void> {
  await create(topic, 1);
  for (const ms of [0, 1_000, 2_000]) await produce(topic, [{ value: 'x', timestamp: firstMs + ms }]);
  const consumer = await newConsumer(topic);
  const queries = [{ topic, partition: 0, offset: firstMs + 500 }];
  const found = await called<TopicPartition[]>((done) => consumer.offsetsForTimes(queries, timeoutMs, done));
  equal(found[0]?.offset, 1);
  const ends = await called<{ lowOffset: number; highOffset: number }>((done) =>
    consumer.queryWatermarkOffsets(topic, 0, timeoutMs, done),
  );
  deepEqual([ends.lowOffset, ends.highOffset], [0, 3]);
  await disconnected(consumer);
}

async function topicAdmin(topic: string): Promise<void> {
  await create(topic, 2);
  await called((done) => admin.createPartitions(topic, 5, done));
  await called((done) => admin.deleteTopic(topic, done));
  throw new AbsentError('topics are created, extended and deleted, not configured');
}

function called<T>(call: (done: Callback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    call((error, result) => (error instanceof Error ? reject(error) : resolve(result)));
  });
}

async function create(topic: string, partitions: number): Promise<void> {
  await called((done) => admin.createTopic({ topic, num_partitions: partitions, replication_factor: 3 }, done));
}

async function produce(topic: string, records: readonly Sent[], settings: Settings = {}): Promise<void> {
  const producer = await newProducer(settings);
  await Promise.all(
    records.map(({ partition = null, value, timestamp = null, headers: own = [] }) =>
      called((done) =>
        producer.produce(topic, partition, value === null ? null : Buffer.from(value), 'key', timestamp, own, done),
      ),
    ),
  );
  await disconnected(producer);
}

async function newProducer(settings: Settings): Promise<Producer> {
  const producer = new HighLevelProducer({ ...servers, ...settings }, { acks: 'all' });
  await called((done) => producer.connect({ timeout: timeoutMs }, done));
  return producer;
}

async function newConsumer(group: string): Promise<Consumer> {
  const settings = { ...servers, 'group.id': group, 'enable.auto.commit': false };
  const consumer = new KafkaConsumer(settings, { 'auto.offset.reset': 'earliest' });
  consumer.setDefaultConsumeTimeout(100);
  await called((done) => consumer.connect({ timeout: timeoutMs }, done));
  return consumer;
}

async function join(topic: string): Promise<Consumer> {
  const consumer = await newConsumer(topic);
  consumer.subscribe([topic]);
  return consumer;
}

async function disconnected(client: Client): Promise<void> {
  await called((done) => client.disconnect(done));
}

async function poll(consumer: Consumer, read: Set<string>): Promise<Set<string>> {
  for (const message of (await called<Message[] | undefined>((done) => consumer.consume(10, done))) ?? [])
    read.add(textOf(message));
  return read;
}

async function readAll(topic: string, partitions: number, count: number): Promise<Message[]> {
  const consumer = await newConsumer(`${prefix}-reader`);
  consumer.assign(Array.from({ length: partitions }, (_, partition) => ({ topic, partition, offset: 0 })));
  const read: Message[] = [];
  await until(`${count} records`, async () => {
    read.push(...((await called<Message[] | undefined>((done) => consumer.consume(100, done))) ?? []));
    return read.length >= count;
  });
  await disconnected(consumer);
  return read;
}

function textOf({ value }: Message): string {
  return String(value);
}

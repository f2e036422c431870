/** The matrix driver for the promise API of @confluentinc/kafka-javascript. The part that the driver uses is declared here. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { AbsentError, bootstrap, login, requireClient, tryFeatures, until } from './driver-support.ts';

type Settings = Readonly<Record<string, unknown>>;

interface Sent {
  readonly partition?: number;
  readonly key?: string;
  readonly value: string | null;
  readonly timestamp?: string;
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
}

interface Message {
  readonly value: Buffer | null;
  readonly timestamp: string;
  readonly headers?: Readonly<Record<string, Buffer | readonly Buffer[]>>;
}

interface PartitionOffset {
  readonly partition: number;
  readonly offset: string;
}

interface TopicOffsets {
  readonly topic: string;
  readonly partitions: readonly PartitionOffset[];
}

interface Client {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
}

interface Sender {
  send(batch: { topic: string; messages: readonly Sent[] }): Promise<unknown>;
}

interface Transaction extends Sender {
  sendOffsets(offsets: { consumer: Consumer; topics: readonly TopicOffsets[] }): Promise<void>;
  commit(): Promise<void>;
  abort(): Promise<void>;
}

interface Producer extends Client, Sender {
  transaction(): Promise<Transaction>;
}

interface Consumer extends Client {
  subscribe(subscription: { topics: readonly string[] }): Promise<void>;
  run(handlers: { eachMessage: (payload: { message: Message }) => Promise<void> }): Promise<void>;
  assignment(): readonly unknown[];
  commitOffsets(offsets: readonly (PartitionOffset & { topic: string })[]): Promise<void>;
}

interface Admin extends Client {
  createTopics(options: { topics: readonly object[] }): Promise<boolean>;
  deleteTopics(options: { topics: readonly string[] }): Promise<void>;
  listTopics(): Promise<string[]>;
  listGroups(): Promise<{ groups: { groupId: string }[] }>;
  describeGroups(groups: readonly string[]): Promise<{ groups: { members: unknown[] }[] }>;
  deleteGroups(groups: readonly string[]): Promise<unknown>;
  fetchOffsets(options: { groupId: string; topics: readonly string[] }): Promise<TopicOffsets[]>;
  fetchTopicOffsets(topic: string): Promise<{ low: string; high: string }[]>;
  fetchTopicOffsetsByTimestamp(topic: string, timestamp: number): Promise<PartitionOffset[]>;
  deleteTopicRecords(options: TopicOffsets): Promise<unknown>;
}

interface Library {
  readonly features: readonly string[];
  readonly KafkaJS: {
    readonly Kafka: new (settings: Settings) => {
      producer(settings: Settings): Producer;
      consumer(settings: Settings): Consumer;
      admin(): Admin;
    };
  };
}

const library = requireClient('@confluentinc/kafka-javascript') as Library;
const firstMs = 1_700_000_000_000;
const kafka = new library.KafkaJS.Kafka({
  'bootstrap.servers': bootstrap.join(','),
  ...(login !== null && {
    'security.protocol': 'sasl_ssl',
    'ssl.ca.pem': login.ca,
    'sasl.mechanisms': 'SCRAM-SHA-512',
    'sasl.username': login.username,
    'sasl.password': login.password,
  }),
});
const admin = await connected(kafka.admin());

await tryFeatures({
  records: (topic) => roundTrip(topic, {}),
  gzip: (topic) => withCodec(topic, 'gzip'),
  snappy: (topic) => withCodec(topic, 'snappy'),
  lz4: (topic) => withCodec(topic, 'lz4'),
  zstd: (topic) => withCodec(topic, 'zstd'),
  idempotence: (topic) => roundTrip(topic, { 'enable.idempotence': true }),
  transactions,
  headers,
  groups: (topic) => groups(topic, { 'heartbeat.interval.ms': 300 }),
  'assigned-groups': (topic) => groups(topic, { 'group.protocol': 'consumer' }),
  times,
  'topic-admin': topicAdmin,
  'group-admin': groupAdmin,
  'delete-records': deleteRecords,
});
await admin.disconnect();
process.exit(0);

async function withCodec(topic: string, codec: string): Promise<void> {
  if (!library.features.includes(codec)) throw new AbsentError('not in the tested build, which was compiled without its headers');
  await roundTrip(topic, { 'compression.codec': codec });
}

async function roundTrip(topic: string, settings: Settings): Promise<void> {
  await create(topic, 3);
  const values = Array.from({ length: 100 }, (_, i) => `${i}:${'jackdaw '.repeat(50)}`);
  const messages = values.map((value, i) => ({ key: `k${i}`, value }));
  await produce(topic, messages, settings);
  deepEqual(valuesOf(await readAll(topic, values.length)).toSorted(), values.toSorted());
}

async function transactions(topic: string): Promise<void> {
  await create(topic, 1);
  const consumer = await connected(kafka.consumer({ 'group.id': topic }));
  const newProducer = (): Promise<Producer> => connected(kafka.producer({ 'transactional.id': topic }));
  const begin = async (producer: Producer, value: string, offset: string): Promise<Transaction> => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value }] });
    await transaction.sendOffsets({ consumer, topics: [{ topic, partitions: [{ partition: 0, offset }] }] });
    return transaction;
  };
  const older = await newProducer();
  await (await begin(older, 'aborted', '1')).abort();
  await (await begin(older, 'committed', '2')).commit();
  const fenced = await begin(older, 'fenced', '3');
  const newer = await newProducer();
  await rejects(fenced.commit(), /fenced/i);
  await (await begin(newer, 'newer', '4')).commit();
  deepEqual(valuesOf(await readAll(topic, 2)), ['committed', 'newer']);
  await until('the offset of the last commit', async () => (await committedOffset(topic)) === '4');
  await Promise.allSettled([older, newer, consumer].map((client) => client.disconnect()));
}

async function headers(topic: string): Promise<void> {
  await create(topic, 1);
  await produce(topic, [
    { value: 'value', timestamp: String(firstMs), headers: { a: ['1', '2'], empty: '' } },
    { key: 'key', value: null, timestamp: String(firstMs + 1) },
  ]);
  const [first, second] = await readAll(topic, 2);
  const read = Object.entries(first?.headers ?? {}).map(([name, values]) => `${name}=${String(values)}`);
  deepEqual(read, ['a=1,2', 'empty=']);
  deepEqual([first?.timestamp, second?.timestamp, second?.value], [String(firstMs), String(firstMs + 1), null]);
}

async function groups(topic: string, settings: Settings): Promise<void> {
  await create(topic, 4);
  const round = (name: string) => Array.from({ length: 4 }, (_, partition) => ({ partition, value: `${name}-${partition}` }));
  const assigned = ({ consumer }: Member): number => consumer.assignment().length;
  await produce(topic, round('first'));
  const one = await join(topic, settings);
  await until('the first member to read all', () => one.read.length >= 4);
  const two = await join(topic, settings);
  await until('two partitions for each of two members', () => assigned(one) === 2 && assigned(two) === 2);
  await two.consumer.disconnect();
  await until('all partitions for the remaining member', () => assigned(one) === 4);
  await one.consumer.commitOffsets(round('').map(({ partition }) => ({ topic, partition, offset: '1' })));
  await one.consumer.disconnect();
  await produce(topic, round('second'));
  const restarted = await join(topic, settings);
  await until('the records after the restart', () => restarted.read.length >= 4);
  await restarted.consumer.disconnect();
  deepEqual(
    valuesOf(restarted.read).toSorted(),
    round('second').map(({ value }) => value),
  );
}

async function times(topic: string): Promise<void> {
  await create(topic, 1);
  for (const ms of [0, 1_000, 2_000]) await produce(topic, [{ value: 'x', timestamp: String(firstMs + ms) }]);
  equal((await admin.fetchTopicOffsetsByTimestamp(topic, firstMs + 500))[0]?.offset, '1');
  const [offsets] = await admin.fetchTopicOffsets(topic);
  deepEqual([offsets?.low, offsets?.high], ['0', '3']);
}

async function topicAdmin(topic: string): Promise<void> {
  await create(topic, 2);
  await admin.deleteTopics({ topics: [topic] });
  await until('the topic to be deleted', async () => !(await admin.listTopics()).includes(topic));
  throw new AbsentError('topics are created, listed and deleted, not configured or extended');
}

async function groupAdmin(topic: string): Promise<void> {
  await create(topic, 1);
  await produce(topic, [{ value: 'x' }]);
  const { consumer, read } = await join(topic, {});
  await until('a record', () => read.length === 1);
  await consumer.commitOffsets([{ topic, partition: 0, offset: '1' }]);
  const isListed = async (): Promise<boolean> => (await admin.listGroups()).groups.some(({ groupId }) => groupId === topic);
  ok(await isListed(), 'the group is listed');
  equal((await admin.describeGroups([topic])).groups[0]?.members.length, 1);
  equal(await committedOffset(topic), '1');
  await consumer.disconnect();
  await admin.deleteGroups([topic]);
  ok(!(await isListed()), 'the group is deleted');
}

async function deleteRecords(topic: string): Promise<void> {
  await create(topic, 1);
  await produce(topic, [{ value: 'a' }, { value: 'b' }, { value: 'c' }]);
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '2' }] });
  deepEqual(valuesOf(await readAll(topic, 1)), ['c']);
}

async function connected<T extends Client>(client: T): Promise<T> {
  await client.connect();
  return client;
}

async function create(topic: string, numPartitions: number): Promise<void> {
  await admin.createTopics({ topics: [{ topic, numPartitions, replicationFactor: 3 }] });
  await until('the topic to be listed', async () => (await admin.listTopics()).includes(topic));
}

async function produce(topic: string, messages: readonly Sent[], settings: Settings = {}): Promise<void> {
  const producer = await connected(kafka.producer({ acks: -1, ...settings }));
  await producer.send({ topic, messages });
  await producer.disconnect();
}

/** Returns the offset that the group with the topic's name has committed for partition 0. */
async function committedOffset(topic: string): Promise<string | undefined> {
  return (await admin.fetchOffsets({ groupId: topic, topics: [topic] }))[0]?.partitions[0]?.offset;
}

interface Member {
  readonly consumer: Consumer;
  readonly read: readonly Message[];
}

async function join(topic: string, settings: Settings): Promise<Member> {
  const defaults = { 'group.id': topic, 'auto.offset.reset': 'earliest', 'enable.auto.commit': false };
  const consumer = await connected(kafka.consumer({ ...defaults, ...settings }));
  const read: Message[] = [];
  await consumer.subscribe({ topics: [topic] });
  await consumer.run({ eachMessage: async ({ message }) => void read.push(message) });
  return { consumer, read };
}

async function readAll(topic: string, count: number): Promise<readonly Message[]> {
  const { consumer, read } = await join(topic, { 'group.id': `${topic}-reader` });
  await until(`${count} records`, () => read.length >= count);
  await consumer.disconnect();
  return read;
}

function valuesOf(messages: readonly Message[]): string[] {
  return messages.map(({ value }) => String(value));
}

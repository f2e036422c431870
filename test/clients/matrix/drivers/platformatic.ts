/** The matrix driver for @platformatic/kafka. */
import { deepEqual, equal, fail, ok, rejects } from 'node:assert/strict';
import type {
  Consumer as TextConsumer,
  Message,
  MessageToProduce,
  Platformatic,
  ProduceOptions,
  Producer as TextProducer,
  Transaction,
} from '../../platformatic-api.ts';
import { AbsentError, bootstrap, requireClient, tryFeatures, until } from './driver-support.ts';

const client = requireClient('@platformatic/kafka') as Platformatic;
const { Admin, Consumer, ConfigResourceTypes, IncrementalAlterConfigOperationTypes, ListOffsetTimestamps } = client;
const { MessagesStreamModes, ProduceAcks, Producer, stringDeserializers, stringSerializers } = client;
const firstMs = 1_700_000_000_000n;
const connection = { clientId: 'matrix', bootstrapBrokers: [...bootstrap] };
const admin = new Admin(connection);

await tryFeatures({
  records: (topic) => roundTrip(topic, {}),
  gzip: (topic) => roundTrip(topic, { compression: 'gzip' }),
  snappy: (topic) => roundTrip(topic, { compression: 'snappy' }),
  lz4: (topic) => roundTrip(topic, { compression: 'lz4' }),
  zstd: (topic) => roundTrip(topic, { compression: 'zstd' }),
  idempotence: (topic) => roundTrip(topic, { idempotent: true }),
  transactions,
  headers,
  groups,
  times,
  'topic-admin': topicAdmin,
  'group-admin': groupAdmin,
  'delete-records': deleteRecords,
});
process.exit(0);

async function roundTrip(topic: string, options: ProduceOptions): Promise<void> {
  const codec = client.compressionsAlgorithms[options.compression ?? 'none'];
  if (codec !== undefined && !codec.available) throw new AbsentError('not on this version of Node.js');
  await create(topic, 3);
  const values = Array.from({ length: 100 }, (_, i) => `${i}:${'jackdaw '.repeat(50)}`);
  await produce(
    values.map((value, i) => ({ topic, key: `k${i}`, value })),
    options,
  );
  deepEqual((await readAll(topic, values.length)).map(({ value }) => value).toSorted(), values.toSorted());
}

async function transactions(topic: string): Promise<void> {
  // By default, a new producer claims the producer id 0, so Apache Kafka also fences it if its transactional id has been used.
  const identity = { transactionalId: topic, producerId: -1n, producerEpoch: -1 };
  const options = { ...connection, ...identity, serializers: stringSerializers, idempotent: true };
  const [older, newer] = [new Producer(options), new Producer(options)];
  if (older.beginTransaction === undefined) throw new AbsentError();
  // This library commits only the offsets of records that a member of the group has read.
  const source = `${topic}-source`;
  for (const name of [topic, source]) await create(name, 1);
  await produce(['aborted', 'committed', 'fenced', 'newer'].map((value) => ({ topic: source, value })));
  const consumer = newConsumer(topic);
  const inputs = await read(consumer, source, 4);
  const begin = async (producer: TextProducer, value: string): Promise<Transaction> => {
    const transaction = await producer.beginTransaction();
    await transaction.send({ messages: [{ topic, value }] });
    await transaction.addConsumer(consumer);
    await transaction.addOffset(inputs.find((input) => input.value === value) ?? fail(`${value} was not read`));
    return transaction;
  };
  await (await begin(older, 'aborted')).abort();
  await (await begin(older, 'committed')).commit();
  const fenced = await begin(older, 'fenced');
  const last = await begin(newer, 'newer');
  await rejects(fenced.commit(), 'the older producer is fenced');
  await last.commit();
  deepEqual(
    (await readAll(topic, 2)).map(({ value }) => value),
    ['committed', 'newer'],
  );
  await until('the offset of the last commit', async () => {
    const offsets = await consumer.listCommittedOffsets({ topics: [{ topic: source, partitions: [0] }] });
    return offsets.get(source)?.[0] === 4n;
  });
  await Promise.all([closed(consumer), older.close(), newer.close()]);
}

async function headers(topic: string): Promise<void> {
  await create(topic, 1);
  await produce([{ topic, key: 'key', value: 'value', timestamp: firstMs, headers: { a: '1', empty: '' } }]);
  await produce([{ topic, key: 'key', timestamp: firstMs + 1n }]);
  const [first, second] = await readAll(topic, 2);
  deepEqual(
    [...(first?.headers ?? [])],
    [
      ['a', '1'],
      ['empty', ''],
    ],
  );
  deepEqual([first?.timestamp, second?.timestamp], [firstMs, firstMs + 1n]);
  ok(!second?.value, 'a tombstone');
}

interface Member {
  readonly consumer: TextConsumer;
  readonly read: Set<string>;
  /** The number of partitions assigned to this member. */
  assigned: number;
}

async function join(topic: string): Promise<Member> {
  const consumer = newConsumer(topic);
  const member: Member = { consumer, read: new Set(), assigned: 0 };
  consumer.on('consumer:group:join', ({ assignments = [] }) => {
    member.assigned = assignments.reduce((sum, { partitions }) => sum + partitions.length, 0);
  });
  const mode = MessagesStreamModes.COMMITTED;
  const stream = await consumer.consume({ topics: [topic], mode, fallbackMode: 'earliest', autocommit: false });
  stream.on('data', ({ value }: Message) => member.read.add(value));
  return member;
}

async function groups(topic: string): Promise<void> {
  await create(topic, 4);
  const round = (name: string) =>
    Array.from({ length: 4 }, (_, partition) => ({ topic, partition, value: `${name}-${partition}` }));
  await produce(round('first'));
  const one = await join(topic);
  await until('the first member to read all', () => one.read.size === 4);
  const two = await join(topic);
  await until('two partitions for each of two members', () => one.assigned === 2 && two.assigned === 2);
  await closed(two.consumer);
  await until('all partitions for the one that stays', () => one.assigned === 4);
  await one.consumer.commit({ offsets: round('').map(({ partition }) => ({ topic, partition, offset: 1n, leaderEpoch: 0 })) });
  await closed(one.consumer);
  await produce(round('second'));
  const restarted = await join(topic);
  await until('what came after the restart', () => restarted.read.size === 4);
  await closed(restarted.consumer);
  deepEqual(
    [...restarted.read].toSorted(),
    round('second').map(({ value }) => value),
  );
}

async function times(topic: string): Promise<void> {
  await create(topic, 1);
  for (const ms of [0n, 1_000n, 2_000n]) await produce([{ topic, value: 'x', timestamp: firstMs + ms }]);
  const consumer = newConsumer(`${topic}-reader`);
  const offsetAt = async (timestamp: bigint) => (await consumer.listOffsets({ topics: [topic], timestamp })).get(topic)?.[0];
  equal(await offsetAt(firstMs + 500n), 1n);
  deepEqual([await offsetAt(ListOffsetTimestamps.EARLIEST), await offsetAt(ListOffsetTimestamps.LATEST)], [0n, 3n]);
  await closed(consumer);
}

async function topicAdmin(topic: string): Promise<void> {
  await create(topic, 2);
  if (admin.incrementalAlterConfigs === undefined) throw new AbsentError('topics are created and deleted, not configured');
  const resource = { resourceType: ConfigResourceTypes.TOPIC, resourceName: topic };
  const set = { name: 'retention.ms', configOperation: IncrementalAlterConfigOperationTypes.SET, value: '3600000' };
  await admin.incrementalAlterConfigs({ resources: [{ ...resource, configs: [set] }] });
  await until('the changed configuration', async () => {
    const [described] = await admin.describeConfigs({ resources: [resource] });
    return described?.configs.find(({ name }) => name === 'retention.ms')?.value === '3600000';
  });
  await admin.createPartitions({ topics: [{ name: topic, count: 5 }] });
  await until('five partitions', async () => {
    const metadata = await admin.metadata({ topics: [topic], forceUpdate: true });
    return metadata.topics.get(topic)?.partitions.length === 5;
  });
  await admin.deleteTopics({ topics: [topic] });
  await until('it is gone', async () => !(await admin.listTopics()).includes(topic));
}

async function groupAdmin(topic: string): Promise<void> {
  await create(topic, 1);
  await produce([{ topic, value: 'x' }]);
  const member = await join(topic);
  await until('a record', () => member.read.size === 1);
  ok((await admin.listGroups()).has(topic), 'it is listed');
  equal((await admin.describeGroups({ groups: [topic] })).get(topic)?.members.size, 1);
  await closed(member.consumer);
  await admin.deleteGroups({ groups: [topic] });
  ok(!(await admin.listGroups()).has(topic), 'it is gone');
}

async function deleteRecords(topic: string): Promise<void> {
  if (admin.deleteRecords === undefined) throw new AbsentError();
  await create(topic, 1);
  for (const value of ['a', 'b', 'c']) await produce([{ topic, value }]);
  await admin.deleteRecords({ topics: [{ name: topic, partitions: [{ partition: 0, offset: 2n }] }] });
  equal((await readAll(topic, 1))[0]?.value, 'c');
}

async function create(topic: string, partitions: number): Promise<void> {
  await admin.createTopics({ topics: [topic], partitions, replicas: 3 });
}

async function produce(messages: readonly MessageToProduce[], options: ProduceOptions = {}): Promise<void> {
  const producer = new Producer({ ...connection, serializers: stringSerializers, ...options });
  await producer.send({ acks: ProduceAcks.ALL, messages });
  await producer.close();
}

function newConsumer(groupId: string): TextConsumer {
  return new Consumer({ ...connection, groupId, deserializers: stringDeserializers, maxWaitTime: 100, heartbeatInterval: 300 });
}

/** Force-closes the consumer, without waiting for its streams to drain. */
function closed(consumer: TextConsumer): Promise<void> {
  return new Promise((resolve, reject) => {
    consumer.close(true, (error) => (error instanceof Error ? reject(error) : resolve()));
  });
}

async function readAll(topic: string, count: number): Promise<Message[]> {
  const consumer = newConsumer(`${topic}-reader`);
  const messages = await read(consumer, topic, count);
  await closed(consumer);
  return messages;
}

async function read(consumer: TextConsumer, topic: string, count: number): Promise<Message[]> {
  const messages: Message[] = [];
  const stream = await consumer.consume({ topics: [topic], mode: MessagesStreamModes.EARLIEST, autocommit: false });
  stream.on('data', (message: Message) => messages.push(message));
  await until(`${count} records`, () => messages.length >= count);
  return messages;
}

/** The matrix driver for kafkajs. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict';
import { nodeCodecs } from '@jackdaw/broker';
import { codecLz4, codecZstd } from '@jackdaw/protocol';
import type * as kafkajs from 'kafkajs';
import { AbsentError, bootstrap, login, requireClient, tryFeatures, until } from './driver-support.ts';

const { CompressionTypes, CompressionCodecs, ConfigResourceTypes, Kafka, logLevel } = requireClient('kafkajs') as typeof kafkajs;
const maxInflatedBytes = 64 << 20;
const firstMs = 1_700_000_000_000;
const { ca = '', ...user } = login ?? { username: '', password: '' };
// Old versions of kafkajs send the broker's IP address as the TLS server name, which Node.js rejects. An empty name sends none.
const secured = { ssl: { ca: [ca], servername: '' }, sasl: { mechanism: 'scram-sha-512' as const, ...user } };
const kafka = new Kafka({ brokers: [...bootstrap], logLevel: logLevel.NOTHING, ...(login === null ? {} : secured) });
const admin = kafka.admin();
const open = new Set<{ disconnect(): Promise<void> }>([admin]);

type OwnCodec = kafkajs.CompressionTypes.Snappy | kafkajs.CompressionTypes.LZ4 | kafkajs.CompressionTypes.ZSTD;

interface Read {
  readonly partition: number;
  readonly message: kafkajs.KafkaMessage;
}

await admin.connect();
await tryFeatures({
  records: (topic) => roundTrip(topic, {}),
  gzip: (topic) => roundTrip(topic, { compression: CompressionTypes.GZIP }),
  snappy: (topic) => withCodec(topic, CompressionTypes.Snappy),
  lz4: (topic) => withCodec(topic, CompressionTypes.LZ4),
  zstd: (topic) => withCodec(topic, CompressionTypes.ZSTD),
  idempotence: (topic) => roundTrip(topic, { idempotent: true }),
  transactions,
  headers,
  groups,
  times,
  'topic-admin': topicAdmin,
  'group-admin': groupAdmin,
  'delete-records': deleteRecords,
});
await Promise.allSettled([...open].map((one) => one.disconnect()));
process.exit(0);

/**
 * Registers a codec and tests a round trip. kafkajs has only gzip built in, so snappy uses the package from its guide, and LZ4
 * and zstd use the broker's implementations.
 */
async function withCodec(topic: string, type: OwnCodec): Promise<void> {
  const own = type === CompressionTypes.LZ4 ? codecLz4 : codecZstd;
  CompressionCodecs[type] =
    type === CompressionTypes.Snappy
      ? (requireClient('kafkajs-snappy') as () => object)
      : () => ({
          compress: async ({ buffer }: { buffer: Buffer }) => Buffer.from(nodeCodecs.compress(own, buffer)),
          decompress: async (buffer: Buffer) => Buffer.from(nodeCodecs.decompress(own, buffer, maxInflatedBytes)),
        });
  await roundTrip(topic, { compression: type });
}

async function roundTrip(
  topic: string,
  { compression = CompressionTypes.None, idempotent = false }: { compression?: kafkajs.CompressionTypes; idempotent?: boolean },
): Promise<void> {
  await create(topic, 3);
  const values = Array.from({ length: 100 }, (_, i) => `${i}:${'jackdaw '.repeat(50)}`);
  const messages = values.map((value, i) => ({ key: `k${i}`, value }));
  const producer = kafka.producer({ idempotent });
  await producer.connect();
  await producer.send({ topic, acks: -1, compression, messages });
  await producer.disconnect();
  const read = await readAll(topic, values.length);
  deepEqual(read.map(({ message }) => String(message.value)).toSorted(), values.toSorted());
}

async function transactions(topic: string): Promise<void> {
  await create(topic, 1);
  const options = { transactionalId: topic, idempotent: true, maxInFlightRequests: 1 };
  const [older, newer] = [kafka.producer(options), kafka.producer(options)];
  const begin = async (producer: kafkajs.Producer, value: string, offset: string): Promise<kafkajs.Transaction> => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value }] });
    await transaction.sendOffsets({ consumerGroupId: topic, topics: [{ topic, partitions: [{ partition: 0, offset }] }] });
    return transaction;
  };
  await older.connect();
  await (await begin(older, 'aborted', '1')).abort();
  await (await begin(older, 'committed', '2')).commit();
  const fenced = await begin(older, 'fenced', '3');
  await newer.connect();
  const last = await begin(newer, 'newer', '4');
  await rejects(fenced.commit(), 'the older producer is fenced');
  await last.commit();
  deepEqual(
    (await readAll(topic, 2)).map(({ message }) => String(message.value)),
    ['committed', 'newer'],
  );
  // kafkajs 1.x takes `topic`, and 2.x takes `topics`.
  const both = { groupId: topic, topic, topics: [topic] };
  await until('the offset of the last commit', async () =>
    JSON.stringify(await admin.fetchOffsets(both)).includes('"offset":"4"'),
  );
  await Promise.all([older.disconnect(), newer.disconnect()]);
}

async function headers(topic: string): Promise<void> {
  await create(topic, 1);
  await produce(topic, [
    { value: 'value', timestamp: String(firstMs), headers: { a: '1', empty: '' } },
    { key: 'key', value: null, timestamp: String(firstMs + 1) },
  ]);
  const [first, second] = (await readAll(topic, 2)).map(({ message }) => message);
  deepEqual(
    Object.entries(first?.headers ?? {}).map(([name, value]) => [name, String(value)]),
    [
      ['a', '1'],
      ['empty', ''],
    ],
  );
  deepEqual([first?.timestamp, second?.timestamp, second?.value], [String(firstMs), String(firstMs + 1), null]);
}

interface Member {
  readonly consumer: kafkajs.Consumer;
  readonly read: Set<string>;
  /** The number of partitions assigned to this member. */
  assigned: number;
}

async function join(topic: string): Promise<Member> {
  const consumer = kafka.consumer({ groupId: topic, heartbeatInterval: 300, maxWaitTimeInMs: 100 });
  open.add(consumer);
  const member: Member = { consumer, read: new Set(), assigned: 0 };
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    member.assigned = payload.memberAssignment[topic]?.length ?? 0;
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachMessage: async ({ message }) => {
      member.read.add(String(message.value));
    },
  });
  return member;
}

async function groups(topic: string): Promise<void> {
  await create(topic, 4);
  const round = (name: string) => Array.from({ length: 4 }, (_, partition) => ({ partition, value: `${name}-${partition}` }));
  await produce(topic, round('first'));
  const one = await join(topic);
  await until('the first member to read all', () => one.read.size === 4);
  const two = await join(topic);
  await until('two partitions for each of two members', () => one.assigned === 2 && two.assigned === 2);
  await two.consumer.disconnect();
  await until('all partitions for the one that stays', () => one.assigned === 4);
  await one.consumer.commitOffsets(round('').map(({ partition }) => ({ topic, partition, offset: '1' })));
  await one.consumer.disconnect();
  await produce(topic, round('second'));
  const restarted = await join(topic);
  await until('what came after the restart', () => restarted.read.size === 4);
  await restarted.consumer.disconnect();
  deepEqual(
    [...restarted.read].toSorted(),
    round('second').map(({ value }) => value),
  );
}

async function times(topic: string): Promise<void> {
  await create(topic, 1);
  for (const ms of [0, 1_000, 2_000]) await produce(topic, [{ value: 'x', timestamp: String(firstMs + ms) }]);
  if (admin.fetchTopicOffsetsByTimestamp !== undefined) {
    equal((await admin.fetchTopicOffsetsByTimestamp(topic, firstMs + 500))[0]?.offset, '1');
  }
  const [offsets] = await admin.fetchTopicOffsets(topic);
  deepEqual([offsets?.low ?? '0', offsets?.high ?? offsets?.offset], ['0', '3']);
  if (admin.fetchTopicOffsetsByTimestamp === undefined) throw new AbsentError('only the first and the last offset');
}

async function topicAdmin(topic: string): Promise<void> {
  await create(topic, 2);
  const type = ConfigResourceTypes?.TOPIC ?? 2;
  const resource = { type, name: topic };
  const configEntries = [{ name: 'retention.ms', value: '3600000' }];
  await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries }] });
  await until('the changed configuration', async () => {
    const { resources } = await admin.describeConfigs({ resources: [resource], includeSynonyms: false });
    return resources[0]?.configEntries.find(({ configName }) => configName === 'retention.ms')?.configValue === '3600000';
  });
  if (admin.createPartitions !== undefined) await admin.createPartitions({ topicPartitions: [{ topic, count: 5 }] });
  await admin.deleteTopics({ topics: [topic] });
}

async function groupAdmin(topic: string): Promise<void> {
  if (admin.listGroups === undefined) throw new AbsentError();
  await create(topic, 1);
  await produce(topic, [{ value: 'x' }]);
  const member = await join(topic);
  await until('a record', () => member.read.size === 1);
  const ids = async () => (await admin.listGroups()).groups.map(({ groupId }) => groupId);
  ok((await ids()).includes(topic), 'it is listed');
  equal((await admin.describeGroups([topic])).groups[0]?.members.length, 1);
  await member.consumer.disconnect();
  await admin.deleteGroups([topic]);
  ok(!(await ids()).includes(topic), 'it is gone');
}

async function deleteRecords(topic: string): Promise<void> {
  if (admin.deleteTopicRecords === undefined) throw new AbsentError();
  await create(topic, 1);
  await produce(topic, [{ value: 'a' }, { value: 'b' }, { value: 'c' }]);
  // deleteTopicRecords looks up the leader in cached metadata, which this call loads.
  await admin.fetchTopicOffsets(topic);
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '2' }] });
  equal(String((await readAll(topic, 1))[0]?.message.value), 'c');
}

async function create(topic: string, numPartitions: number): Promise<void> {
  await admin.createTopics({ waitForLeaders: true, topics: [{ topic, numPartitions, replicationFactor: 3 }] });
}

async function produce(topic: string, messages: kafkajs.Message[]): Promise<void> {
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, acks: -1, messages });
  await producer.disconnect();
}

async function readAll(topic: string, count: number): Promise<Read[]> {
  const consumer = kafka.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 100 });
  const read: Read[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      read.push({ partition, message });
    },
  });
  await until(`${count} records`, () => read.length >= count);
  await consumer.disconnect();
  return read;
}

/**
 * Tests the background work that clients can cause on a broker with 1 GiB: scheduled deliveries, dead-letter records,
 * transaction markers and share state.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeCodecs } from '@jackdaw/broker';
import { partitionForKey } from '@jackdaw/client';
import { untilWith } from '@jackdaw/harness';
import { apis, decodeRecords, eachBatch, encodeBatch, ErrorCode, type DecodedRecord, type RecordHeader } from '@jackdaw/protocol';
import { fetch, produce } from '../hardening/broker-probe.ts';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { CappedBroker, mebibyte, raisedBatchCeiling, skipUnlessLinux } from './capped-broker.ts';

const until = untilWith({ timeoutMs: 240_000, intervalMs: 100 });
const options = { skip: skipUnlessLinux, timeout: 240_000 };
const maxStallMs = 1_500;
const due = [header('deliver-after', '1'), header('deliver-to', 'target')];

function header(key: string, value: string | Uint8Array): RecordHeader {
  return { key, value: typeof value === 'string' ? Buffer.from(value) : value };
}

function emptyHeaders(count: number): RecordHeader[] {
  return Array.from({ length: count }, () => ({ key: 'h', value: null }));
}

function zstdBatch(value: Uint8Array | null, headers: RecordHeader[], count = 1, key: Uint8Array | null = null): Uint8Array {
  const records = Array.from({ length: count }, () => ({ key, value, headers, timestamp: Date.now() }));
  return encodeBatch({ records, codec: 4 }, nodeCodecs);
}

function range(length: number): number[] {
  return Array.from({ length }, (_, index) => index);
}

async function start(t: TestContext): Promise<{ broker: CappedBroker; connection: RawConnection }> {
  const broker = await CappedBroker.start({ settings: [raisedBatchCeiling] });
  t.after(() => broker.stop());
  await broker.createTopic('target');
  await broker.createTopic('dlq.all', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const configs = { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.all' };
  await broker.createTopic('later', { partitions: 8, configs });
  return { broker, connection: await broker.open() };
}

async function untilEndOffset(connection: RawConnection, topic: string, offset: number): Promise<void> {
  await until(
    `offset ${offset} of ${topic}`,
    async () => (await fetch(connection, { topic, offset: 0, maxBytes: 1 })).highWatermark >= offset,
  );
}

async function recordsOf(connection: RawConnection, topic: string): Promise<DecodedRecord[]> {
  const bytes = (await fetch(connection, { topic, offset: 0 })).records ?? new Uint8Array(0);
  const limits = { maxDecompressedBytes: 16 * mebibyte };
  return [...eachBatch(bytes)].flatMap((position) => decodeRecords(bytes.subarray(position), nodeCodecs, limits));
}

async function expectNoStall(broker: CappedBroker, work: () => Promise<unknown>): Promise<void> {
  const stallMs = await broker.longestStallMs(work);
  assert.ok(stallMs < maxStallMs, `${stallMs} ms of CPU time`);
  await broker.expectServing();
}

test('a schedule topic rejects oversized headers and ids with a short message', options, async (t) => {
  const { connection } = await start(t);
  const value = Uint8Array.of(1);
  const id = Buffer.alloc(200, 1);
  const cases = [
    [zstdBatch(value, [...due, ...emptyHeaders(990_000)]), ErrorCode.INVALID_RECORD, /990002 headers.* at most 10000$/],
    [
      zstdBatch(value, [...due, header('deliver-to', Buffer.alloc(99 * mebibyte, 0xff))]),
      ErrorCode.INVALID_RECORD,
      /the limit is 1024$/,
    ],
    [zstdBatch(null, [header('deliver-id', id)], 90_000, value), ErrorCode.MESSAGE_TOO_LARGE, /smaller/],
  ] as const;
  for (const [records, errorCode, message] of cases) {
    const response = await produce(connection, { topic: 'later', partition: partitionForKey(id, 8), records });
    assert.equal(response.errorCode, errorCode);
    assert.match(response.errorMessage ?? '', message);
  }
});

test('scheduled records with many headers are all delivered', options, async (t) => {
  const { broker, connection } = await start(t);
  const records = zstdBatch(Uint8Array.of(1), [...due, ...emptyHeaders(9_000)], 50);
  await expectNoStall(broker, async () => {
    for (const partition of range(8))
      assert.equal((await produce(connection, { topic: 'later', partition, records })).errorCode, 0);
    await untilEndOffset(connection, 'target', 400);
  });
});

test('a scheduled record too large to copy is dead-lettered with an explanation', options, async (t) => {
  const { broker, connection } = await start(t);
  const records = zstdBatch(new Uint8Array(99 * mebibyte), due);
  await expectNoStall(broker, async () => {
    for (const partition of range(4)) await produce(connection, { topic: 'later', partition, records });
    await produce(connection, { topic: 'later', records: zstdBatch(new Uint8Array(5 * mebibyte), due) });
    await untilEndOffset(connection, 'dlq.all', 4);
    await untilEndOffset(connection, 'target', 1);
  });
  assert.equal((await recordsOf(connection, 'target'))[0]?.value?.length, 5 * mebibyte);
  for (const { value, headers } of await recordsOf(connection, 'dlq.all')) {
    assert.equal(value, null);
    assert.match(Buffer.from(headers.at(-1)?.value ?? []).toString(), /content is omitted.*max\.message\.bytes/);
  }
});

async function joinShareGroup(connection: RawConnection, groupId: string, topic: string): Promise<void> {
  let memberEpoch = 0;
  await until('a share assignment', async () => {
    const body = { groupId, memberId: 'member', memberEpoch, subscribedTopicNames: [topic] };
    const response = await connection.request({ ...apis.shareGroupHeartbeat, version: 1, body, timeoutMs: 120_000 });
    if (response.errorCode === ErrorCode.NONE) memberEpoch = response.memberEpoch;
    return (response.assignment?.topicPartitions.length ?? 0) > 0;
  });
}

async function startCoordinator(connection: RawConnection, keyType: number): Promise<void> {
  const request = { ...apis.findCoordinator, version: 4, body: { keyType, coordinatorKeys: ['any'] } };
  await until('the coordinator', async () => (await connection.request(request)).coordinators[0]?.errorCode === ErrorCode.NONE);
}

test('rejecting records of 99 MiB or a million headers writes a dead letter for each', options, async (t) => {
  const { broker, connection } = await start(t);
  const topicId = await broker.createTopic('queue', { partitions: 12 });
  const configs = Object.entries({
    'share.auto.offset.reset': 'earliest',
    'errors.deadletterqueue.topic.name': 'dlq.all',
    'errors.deadletterqueue.copy.record.enable': 'true',
  }).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const resources = [{ resourceType: 32, resourceName: 'workers', configs }];
  await connection.request({ ...apis.incrementalAlterConfigs, version: 1, body: { resources, validateOnly: false } });
  const large = zstdBatch(new Uint8Array(99 * mebibyte), []);
  const wide = zstdBatch(Uint8Array.of(1), emptyHeaders(990_000));
  for (const partition of range(12))
    await produce(connection, { topic: 'queue', partition, records: partition < 8 ? large : wide });
  await startCoordinator(connection, 0);
  await joinShareGroup(connection, 'workers', 'queue');
  const member = { groupId: 'workers', memberId: 'member' };
  const limits = { maxWaitMs: 100, minBytes: 1, maxBytes: mebibyte, maxRecords: 500, batchSize: 500, forgottenTopicsData: [] };
  const topicsWith = (acknowledgementBatches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[]) => [
    { topicId, partitions: range(12).map((partitionIndex) => ({ partitionIndex, acknowledgementBatches })) },
  ];
  let shareSessionEpoch = 0;
  let acquired = 0;
  await until('the records are acquired', async () => {
    const body = { ...member, ...limits, shareSessionEpoch: shareSessionEpoch++, topics: topicsWith([]) };
    const { responses } = await connection.request({ ...apis.shareFetch, version: 1, body });
    acquired += responses.flatMap(({ partitions }) => partitions.flatMap(({ acquiredRecords }) => acquiredRecords)).length;
    return acquired >= 12;
  });
  await expectNoStall(broker, async () => {
    const body = { ...member, shareSessionEpoch, topics: topicsWith([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [3] }]) };
    await connection.request({ ...apis.shareAcknowledge, version: 1, body, timeoutMs: 120_000 });
    await untilEndOffset(connection, 'dlq.all', 12);
  });
  assert.equal((await recordsOf(connection, 'dlq.all')).filter(({ value }) => value?.length === 1).length, 4);
});

test('300 transactions with 500 partitions each time out together', options, async (t) => {
  const { broker, connection } = await start(t);
  await broker.createTopic('wide', { partitions: 500 });
  await startCoordinator(connection, 1);
  const producers = [];
  for (const transactionalId of range(300).map(String)) {
    const request = { ...apis.initProducerId, version: 1, body: { transactionalId, transactionTimeoutMs: 5_000 } };
    let response = await connection.request(request);
    while (response.errorCode !== ErrorCode.NONE) response = await sleep(50).then(() => connection.request(request));
    producers.push({
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: response.producerId,
      v3AndBelowProducerEpoch: response.producerEpoch,
    });
  }
  for (const producer of producers) {
    const body = { ...producer, v3AndBelowTopics: [{ name: 'wide', partitions: range(500) }] };
    await connection.request({ ...apis.addPartitionsToTxn, version: 1, body });
  }
  const lastPartition = { topic: 'wide', partition: 499, offset: 0 };
  await expectNoStall(broker, () =>
    until('offset 300 of the last partition', async () => (await fetch(connection, lastPartition)).highWatermark >= 300),
  );
});

test('60 share groups join a topic with 1,000 partitions together', options, async (t) => {
  const { broker, connection } = await start(t);
  await broker.createTopic('wide', { partitions: 1_000 });
  await startCoordinator(connection, 0);
  const join = async (index: number): Promise<void> => joinShareGroup(await broker.open(), `group-${index}`, 'wide');
  await expectNoStall(broker, () => Promise.all(range(60).map(join)));
});

/** Tests that a `deliver-id` is compared as bytes, and selects its partition. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { apis, listScheduledRecords, partitionForKey, TransactionalProducer } from '@jackdaw/client';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';

function record(hexId: string, value: string | null) {
  const headers = Object.entries({ 'deliver-after': '1h', 'deliver-to': 'orders' }).map(([key, text]) => {
    return { key, value: Buffer.from(text) };
  });
  headers.push({ key: 'deliver-id', value: Buffer.from(hexId, 'hex') });
  return { value: value === null ? null : Buffer.from(value), headers };
}

async function cluster(context: TestContext, partitions = 1) {
  const jackdaw = await startCluster({ topics: ['orders'] });
  context.after(() => jackdaw.stop());
  await jackdaw.createTopic('later', { partitions, configs: { 'jackdaw.schedule.enable': 'true', 'compression.type': 'gzip' } });
  return jackdaw;
}

test('binary ids are compared as bytes, also in a transaction and after a restart', async (context) => {
  const jackdaw = await cluster(context);
  // All but the last two decode to U+FFFD, and those differ only in a byte order mark.
  const ids = ['80', '81', '82', 'ff', 'efbfbd', 'efbbbf61', '61'];
  await jackdaw.produce(
    'later',
    ids.map((id) => record(id, 'v')),
  );
  await jackdaw.produce('later', [record('81', null), record('80', 'replacement')]);
  const client = await jackdaw.client();
  const producer = await TransactionalProducer.open(client, { transactionalId: 'billing' });
  producer.begin();
  await producer.send({ topic: 'later', ...record('82', null) });
  await producer.commit();
  const listed = async (): Promise<(string | null)[]> => {
    const records = await listScheduledRecords(client, { topic: 'later', limit: 100 });
    return records.map(({ deliverId, deliverIdHex }) => deliverIdHex ?? deliverId);
  };
  const expected = ['ff', 'efbfbd', 'efbbbf61', 'a', '80'];
  await jackdaw.waitFor('the transaction marker', async () => !(await listed()).includes('82'));
  assert.deepEqual(await listed(), expected);
  await jackdaw.broker(1).kill();
  await jackdaw.broker(1).start();
  assert.deepEqual(await listed(), expected);
});

test("outside its id's partition, only a cancellation that is marked as a broadcast is accepted", async (context) => {
  const jackdaw = await cluster(context, 3);
  const pendingCount = async (): Promise<number> =>
    (await listScheduledRecords(await jackdaw.client(), { topic: 'later', limit: 10 })).length;
  const own = partitionForKey(Buffer.from('a'), 3);
  const other = (own + 1) % 3;
  await assert.rejects(jackdaw.produce('later', [{ ...record('61', 'v'), partition: other }]), {
    codeName: 'INVALID_RECORD',
    message: new RegExp(`belongs in partition ${own} of later, not in partition ${other}.*murmur2_random`),
  });
  await jackdaw.produce('later', [{ ...record('61', 'v'), partition: own }]);
  const misplaced = { ...record('61', null), partition: other };
  await assert.rejects(jackdaw.produce('later', [misplaced]), {
    codeName: 'INVALID_RECORD',
    message: new RegExp(`belongs in partition ${own} of later.*murmur2_random.*deliver-broadcast`),
  });
  await jackdaw.produce('later', [{ ...misplaced, headers: [...misplaced.headers, { key: 'deliver-broadcast', value: '' }] }]);
  assert.equal(await pendingCount(), 1);
  await jackdaw.produce('later', [{ ...record('61', null), partition: own }]);
  assert.equal(await pendingCount(), 0);
});

test('a record can be cancelled in place after partitions are added, also by a retried batch', async (context) => {
  const jackdaw = await cluster(context);
  const client = await jackdaw.client();
  const ids = ['61', '62', '63', '80', '81', '82'].filter((id) => partitionForKey(Buffer.from(id, 'hex'), 7) !== 0);
  const repeating = (id: string) => {
    const { value, headers } = record(id, 'v');
    return { value, headers: [{ key: 'deliver-every', value: '1h' }, ...headers.slice(1)] };
  };
  await jackdaw.produce(
    'later',
    ids.map((id, index) => (index % 2 === 0 ? record(id, 'v') : repeating(id))),
  );
  const topics = [{ name: 'later', count: 7, assignments: null }];
  await client.callAny(apis.createPartitions, { topics, timeoutMs: 10_000, validateOnly: false });
  await jackdaw.waitForLeader('later', 6);
  await client.topic('later', { isFresh: true });
  const pendingCount = async (): Promise<number> => (await listScheduledRecords(client, { topic: 'later', limit: 10 })).length;
  assert.equal(await pendingCount(), ids.length);
  const records = ids.map((id) => ({ ...record(id, null), key: null, timestamp: Date.now() }));
  const cancel = async (baseSequence: number): Promise<number | undefined> => {
    const partitionData = [
      { index: 0, records: encodeBatch({ records, producerId: 1_000_000, producerEpoch: 0, baseSequence }) },
    ];
    const draft = { transactionalId: null, acks: -1, timeoutMs: 10_000, topicData: [{ name: 'later', partitionData }] };
    return (await client.callNode(1, apis.produce, draft, { maxVersion: 12 })).responses[0]?.partitionResponses[0]?.errorCode;
  };
  assert.equal(await cancel(0), ErrorCode.NONE);
  assert.equal(await pendingCount(), 0);
  assert.deepEqual([await cancel(0), await cancel(ids.length)], [ErrorCode.NONE, ErrorCode.INVALID_RECORD]);
});

test('in an ordinary topic and in a retry topic, the key selects the partition of a record with an id', async (context) => {
  const jackdaw = await cluster(context);
  const retry = { 'jackdaw.retry.to': 'orders', 'jackdaw.retry.delays': '1h' };
  for (const [topic, configs] of Object.entries({ plain: {}, retries: retry })) {
    await jackdaw.createTopic(topic, { partitions: 3, configs });
    await jackdaw.produce(
      topic,
      Array.from('abcdef', (id) => ({ key: 'ann', value: id, headers: [{ key: 'deliver-id', value: id }] })),
    );
    const partitions = (await jackdaw.messages(topic)).map(({ partition }) => partition);
    assert.deepEqual(partitions, Array(6).fill(partitionForKey(Buffer.from('ann'), 3)));
  }
});

test('partitions can be added to a retry topic and to a schedule topic', async (context) => {
  const jackdaw = await cluster(context);
  await jackdaw.createTopic('retries', { configs: { 'jackdaw.retry.to': 'orders', 'jackdaw.retry.delays': '1s' } });
  const topics = ['retries', 'later'].map((name) => ({ name, count: 2, assignments: null }));
  const client = await jackdaw.client();
  const { results } = await client.callNode(1, apis.createPartitions, { topics, timeoutMs: 10_000, validateOnly: false });
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    [ErrorCode.NONE, ErrorCode.NONE],
  );
});

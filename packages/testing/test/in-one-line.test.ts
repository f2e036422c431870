/** Tests the test cluster's convenience methods: initial topics, producing, reading, waiting for a group, and logs. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { commitOffsets, TransactionalProducer } from '@jackdaw/client';
import { startCluster, type TestCluster } from '../src/index.ts';
import { endOffsets, hasCaughtUp } from '../src/topic-reads.ts';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ topics: ['orders', 'empty', 'groups'], config: { 'num.partitions': 2 } });
});

after(() => cluster.stop());

test('produce accepts strings, and values waits for the requested count', async () => {
  await cluster.produce('orders', ['one', { key: 'k', value: 'two' }, { value: null }]);
  assert.deepEqual(await cluster.values('orders'), ['one', 'two', null]);
  const more = cluster.values('orders', { count: 4 });
  await cluster.produce('orders', ['three']);
  assert.deepEqual(await more, ['one', 'two', null, 'three']);
  assert.deepEqual(await cluster.messages('empty'), []);
});

test('messages times out if too few records arrive', async () => {
  await assert.rejects(cluster.messages('empty', { count: 1, timeoutMs: 50 }), /0 of 1 records from empty/);
});

test('waitForGroup resolves once the group has committed all records', async () => {
  await cluster.produce('groups', ['a', 'b']);
  let isDone = false;
  const done = cluster.waitForGroup('billing', 'groups').then(() => (isDone = true));
  const commit = async (offset: number): Promise<unknown> =>
    commitOffsets(await cluster.client(), 'billing', { offsets: [{ topic: 'groups', partition: 0, offset }] });
  await commit(1);
  assert.equal(isDone, false);
  await commit(2);
  await done;
});

test('logs returns broker log lines even if none were printed', () => {
  assert.match(cluster.logs(), /^[\d:.]+ broker 1 info {2}unfenced: clients are served/m);
});

test('clusters in one process are independent and remove their temporary directories', async () => {
  const others = await Promise.all([startCluster({ topics: ['orders'] }), startCluster()]);
  assert.deepEqual(await others[0].values('orders'), []);
  assert.ok(others.every(({ directory }) => existsSync(directory)));
  await Promise.all([...others, others[0]].map((other) => other.stop()));
  assert.ok(others.every(({ directory }) => !existsSync(directory)));
});

test('reads and waitForGroup skip aborted records and transaction markers', async () => {
  const topic = 'transactions';
  await cluster.createTopic(topic);
  const client = await cluster.client();
  const producer = await TransactionalProducer.open(client, { transactionalId: 'writer' });
  for (const value of ['aborted', 'committed', 'open']) {
    producer.begin();
    await producer.send({ topic, value });
    if (value === 'aborted') await producer.abort();
    if (value === 'committed') await producer.commit();
  }
  await assert.rejects(cluster.values(topic, { timeoutMs: 50 }), /a transaction is still open/);
  assert.deepEqual(await cluster.values(topic, { isolationLevel: 'read_uncommitted' }), ['aborted', 'committed', 'open']);
  await producer.close();
  assert.deepEqual(await cluster.values(topic), ['committed']);

  const ends = await endOffsets(client, topic, 'read_uncommitted');
  const [{ offset } = { offset: -1 }] = await cluster.messages(topic);
  await commitOffsets(client, 'readers', { offsets: [{ topic, partition: 0, offset }] });
  assert.equal(await hasCaughtUp(client, 'readers', ends), false);
  await commitOffsets(client, 'readers', { offsets: [{ topic, partition: 0, offset: offset + 1 }] });
  await cluster.waitForGroup('readers', topic);
});

test('produce sends nothing if a record has the wrong shape, and says how to fix it', async () => {
  const cases: [unknown, RegExp][] = [
    [{ id: 1 }, /record 1 has no value; to send an object, pass it to JSON.stringify/],
    [{ key: 'k' }, /for a tombstone, set value to null/],
    [{ value: { id: 1 } }, /has a value that is not a string/],
    [{ key: 7, value: 'v' }, /has a key that is not a string/],
    [{ value: 'v', headers: { a: 'b' } }, /needs its headers as an array/],
    [7, /must be a string, or an object/],
  ];
  for (const [record, message] of cases) await assert.rejects(cluster.produce('empty', ['first', record as string]), message);
  assert.deepEqual(await cluster.messages('empty'), []);
});

test('schemaRegistryUrl says how to turn the registry on', () => {
  assert.throws(() => cluster.schemaRegistryUrl, /schema\.registry\.port/);
});

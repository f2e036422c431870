/** Tests `jackdaw.delivery.delay.ms`: consumers get records in order once the delay has passed, and never earlier. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { alterConfigs, Consumer, listOffsets, type Cluster } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';

const delayMs = 700;
const configs = { 'jackdaw.delivery.delay.ms': String(delayMs), 'message.timestamp.type': 'LogAppendTime' };

async function delayedTopic(context: TestContext, brokers: 1 | 3) {
  const cluster = await startCluster({ brokers, topics: { retries: { partitions: 1, configs } } });
  context.after(() => cluster.stop());
  return { cluster, client: await cluster.client() };
}

const endOf = async (client: Cluster): Promise<number> =>
  (await listOffsets(client, [{ topic: 'retries', partition: 0, at: 'latest' }]))[0]?.offset ?? -1;

/** Reads the next records, and measures how long after its due time each one arrived. */
async function read(consumer: Consumer, count: number): Promise<{ value: string; lateMs: number }[]> {
  const records: { value: string; lateMs: number }[] = [];
  while (records.length < count) {
    for (const { value, timestamp } of await consumer.poll(5_000)) {
      records.push({ value: String(value), lateMs: Date.now() - timestamp - delayMs });
    }
  }
  return records;
}

test('a record reaches a waiting consumer after the delay, and is hidden from the latest offset until then', async (context) => {
  const { cluster, client } = await delayedTopic(context, 1);
  const consumer = new Consumer(client, { maxWaitMs: 5_000 });
  context.after(() => consumer.close());
  consumer.assign([{ topic: 'retries', partition: 0, start: 'earliest' }]);
  const reading = read(consumer, 2);
  await cluster.produce('retries', ['one']);
  assert.equal(await endOf(client), 0);
  await cluster.produce('retries', ['two']);
  const records = await reading;
  assert.deepEqual(
    records.map(({ value }) => value),
    ['one', 'two'],
  );
  for (const { lateMs } of records) assert.ok(lateMs >= 0, `${-lateMs} ms early`);
  assert.equal(await endOf(client), 2);
});

test('no record is early or lost when the leader is killed while records are pending', async (context) => {
  const { cluster, client } = await delayedTopic(context, 3);
  await cluster.produce('retries', ['one', 'two', 'three']);
  const leader = await client.leaderOf('retries', 0);
  await cluster.broker(leader).kill();
  const consumer = new Consumer(client, { maxWaitMs: 500 });
  context.after(() => consumer.close());
  consumer.assign([{ topic: 'retries', partition: 0, start: 'earliest' }]);
  const records = await read(consumer, 3);
  assert.deepEqual(
    records.map(({ value }) => value),
    ['one', 'two', 'three'],
  );
  for (const { lateMs } of records) assert.ok(lateMs >= 0, `${-lateMs} ms early`);
});

test('adding a delay keeps readable records visible, and removing it reveals all records', async (context) => {
  const cluster = await startCluster({ topics: ['retries'] });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  await cluster.produce('retries', ['before']);
  const set = (key: string, value: string) => ({ key, value, operation: 'set' as const });
  const alter = (changes: Parameters<typeof alterConfigs>[2]) =>
    alterConfigs(client, { type: 'topic', name: 'retries' }, changes);
  const hour = set('jackdaw.delivery.delay.ms', '3600000');
  assert.match((await alter([hour])).error?.message ?? '', /needs message.timestamp.type=LogAppendTime/);
  const type = set('message.timestamp.type', 'LogAppendTime');
  assert.match((await alter([hour, type, set('retention.ms', '60000')])).error?.message ?? '', /must be longer than/);
  assert.equal((await alter([hour, type])).error, undefined);
  await cluster.produce('retries', ['after']);
  assert.equal(await endOf(client), 1);
  await alter([{ key: 'jackdaw.delivery.delay.ms', value: null, operation: 'delete' }]);
  await cluster.waitFor('all records', async () => (await endOf(client)) === 2);
});

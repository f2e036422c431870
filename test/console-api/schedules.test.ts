/** Tests the pending records of schedule topics in the console API: listing by due time, early delivery and dropping. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { TopicDetail, WaitingRecord } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  cluster = await startCluster({ topics: ['orders'], config: { 'admin.port': 0 } });
  await cluster.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
  api = ApiClient.of(cluster);
});
after(() => cluster.stop());

test('a schedule topic lists its pending records by due time', async () => {
  const headers = (after: string) => [
    { key: 'deliver-after', value: after },
    { key: 'deliver-to', value: 'orders' },
    { key: 'deliver-id', value: `<b>${after}</b>` },
  ];
  const dueMs = Date.now() + 3_600_000;
  await cluster.produce('later', [
    { value: 'second', headers: headers('2h') },
    { value: 'first', headers: headers('1h') },
  ]);
  const { records } = await api.get<{ records: WaitingRecord[] }>('/topics/later/waiting');
  assert.deepEqual(
    records.map(({ partition, target, deliverId, attempt }) => [partition, target, deliverId, attempt]),
    ['1h', '2h'].map((after) => [0, 'orders', `<b>${after}</b>`, 0]),
  );
  assert.ok(Math.abs((records[0]?.dueMs ?? 0) - dueMs) < 60_000);
  assert.equal((await api.get<TopicDetail>('/topics/later')).isSchedule, true);
});

test('a pending record can be delivered or dropped, and a record that is not pending is rejected', async () => {
  await cluster.createTopic('decided', { configs: { 'jackdaw.schedule.enable': 'true' } });
  const headers = [
    { key: 'deliver-after', value: '1h' },
    { key: 'deliver-to', value: 'orders' },
  ];
  await cluster.produce(
    'decided',
    ['dropped', 'delivered'].map((value) => ({ value, headers })),
  );
  const path = '/topics/decided/waiting';
  const waiting = async (): Promise<WaitingRecord[]> => (await api.get<{ records: WaitingRecord[] }>(path)).records;
  const [dropped, delivered] = (await waiting()).map(({ partition, offset }) => ({ partition, offset }));
  assert.equal(await api.errorOf('POST', path, { action: 'delete', ...dropped }), '400 BAD_REQUEST');
  assert.deepEqual(await api.send('POST', path, { action: 'drop', ...dropped }), dropped);
  await api.send('POST', path, { action: 'deliver', ...delivered });
  assert.deepEqual(await cluster.values('orders', { count: 1 }), ['delivered']);
  assert.deepEqual(await waiting(), []);
  assert.match(await api.errorOf('POST', path, { action: 'deliver', ...dropped }), /^4\d\d INVALID_RECORD_STATE$/);
});

test('repeating records can be listed alone, and dropped', async () => {
  await cluster.createTopic('mixed', { configs: { 'jackdaw.schedule.enable': 'true' } });
  const headers = (key: string) =>
    Object.entries({ [key]: '1h', 'deliver-to': 'orders', 'deliver-id': key }).map(([name, value]) => ({ key: name, value }));
  await cluster.produce(
    'mixed',
    ['deliver-after', 'deliver-every'].map((key) => ({ value: 'v', headers: headers(key) })),
  );
  const path = '/topics/mixed/waiting';
  const repeating = async (): Promise<WaitingRecord[]> =>
    (await api.get<{ records: WaitingRecord[] }>(`${path}?repeating=true`)).records;
  const records = await repeating();
  assert.deepEqual(
    records.map(({ repeat }) => repeat),
    [{ everyMs: 3_600_000 }],
  );
  await api.send('POST', path, { action: 'drop', partition: 0, offset: records[0]?.offset });
  assert.deepEqual(await repeating(), []);
});

test('listing pending records of an ordinary topic is rejected', async () => {
  assert.equal((await api.get<TopicDetail>('/topics/orders')).isSchedule, false);
  assert.equal(await api.errorOf('GET', '/topics/orders/waiting'), '400 INVALID_REQUEST');
  assert.equal(await api.errorOf('GET', '/topics/nowhere/waiting'), '404 UNKNOWN_TOPIC_OR_PARTITION');
});

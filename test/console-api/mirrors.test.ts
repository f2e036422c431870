/** Tests mirrors in the console API: replication progress, pause, resume and promotion. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, apis, commitOffsets, fetchOffsets } from '@jackdaw/client';
import type { Mirrors } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let source: TestCluster;
let target: TestCluster;
let api: ApiClient;

before(async () => {
  [source, target] = await Promise.all([
    startCluster({ brokers: 1, topics: { orders: { partitions: 2 }, payments: {} } }),
    startCluster({ brokers: 1, config: { 'admin.port': 0 } }),
  ]);
  api = ApiClient.of(target);
});
after(() => Promise.all([source.stop(), target.stop()]));

const topicOf = async (name: string) => (await api.get<Mirrors>('/mirrors')).items.find(({ topic }) => topic === name);

test('a mirror shows its topics and their lag, and can be paused, resumed and promoted', async () => {
  assert.deepEqual(await api.get<Mirrors>('/mirrors'), { total: 0, items: [], mirrors: [] });
  await source.produce('orders', ['one', 'two', 'three']);
  const settings = {
    'bootstrap.servers': source.bootstrapServers,
    topics: '*',
    'refresh.interval.ms': '200',
    'promotion.idle.ms': '3600000',
  };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(await target.client(), { type: 'mirror', name: 'old' }, changes)).error, undefined);

  await target.waitFor('the copy', async () => {
    const orders = await topicOf('orders');
    return orders?.missing === 0 && orders.copied === 3;
  });
  const { mirrors, total } = await api.get<Mirrors>('/mirrors');
  assert.deepEqual(mirrors, [
    { name: 'old', source: source.bootstrapServers, isPaused: false, topics: 2, canCancel: false, problems: [] },
  ]);
  assert.equal(total, 2);
  const { lastContactAgeMs, ...orders } = (await topicOf('orders'))!;
  assert.equal(typeof lastContactAgeMs, 'number');
  assert.deepEqual(orders, {
    topic: 'orders',
    mirror: 'old',
    state: 'mirroring',
    partitions: 2,
    missing: 0,
    lagMs: 0,
    copied: 3,
    problem: null,
  });

  await api.send('PUT', '/mirrors/old', { isPaused: true });
  await target.waitFor('the pause', async () => (await api.get<Mirrors>('/mirrors')).mirrors[0]?.isPaused === true);
  assert.equal(await api.errorOf('POST', '/mirrors/old/promote', { topics: ['orders'] }), '409 MIRROR_PAUSED');
  assert.equal((await topicOf('orders'))?.isPaused, true);
  await api.send('PUT', '/mirrors/old', { isPaused: false });
  await target.waitFor('the end of the pause', async () => (await api.get<Mirrors>('/mirrors')).mirrors[0]?.isPaused === false);

  assert.equal(await api.errorOf('POST', '/mirrors/old/cancel', {}), '404 NOT_FOUND');
  await api.send('POST', '/mirrors/old/promote', { topics: ['orders'] });
  assert.equal((await topicOf('orders'))?.state, 'finishing');
  assert.deepEqual(await api.send('POST', '/mirrors/old/cancel', {}), { topics: ['orders'] });
  assert.equal((await topicOf('orders'))?.state, 'mirroring');

  await target.createTopic('taken');
  await source.createTopic('taken');
  await target.waitFor('the conflict', async () => (await api.get<Mirrors>('/mirrors')).mirrors[0]?.problems?.length === 1);
  assert.equal(await api.errorOf('POST', '/mirrors/old/promote', {}), '409 MIRROR_INCOMPLETE');

  await alterConfigs(await target.client(), { type: 'mirror', name: 'old' }, [
    { key: 'promotion.idle.ms', value: '0', operation: 'set' },
  ]);
  assert.deepEqual(await api.send('POST', '/mirrors/old/promote', { topics: ['orders'] }), { topics: ['orders'] });
  await target.waitFor('an open topic', async () => (await topicOf('orders')) === undefined);
  await target.produce('orders', ['here']);
  assert.deepEqual(await api.send('POST', '/mirrors/old/promote', { isNow: true }), { topics: ['payments'] });
  await target.waitFor('the other one', async () => (await topicOf('payments')) === undefined);

  assert.equal(await api.errorOf('POST', '/mirrors/old/promote', {}), '404 NOT_FOUND');
  assert.equal(await api.errorOf('PUT', '/mirrors/none', { isPaused: true }), '404 NOT_FOUND');
  assert.equal(await api.errorOf('PUT', '/mirrors/old', {}), '400 BAD_REQUEST');
  assert.equal(await api.errorOf('POST', '/mirrors/old/promote', { topics: 'orders' }), '400 BAD_REQUEST');
});

test('a group that has members here is reported, and prevents the promotion until its offsets are copied', async () => {
  const [from, to] = [await source.client(), await target.client()];
  await alterConfigs(to, { type: 'mirror', name: 'old' }, [{ key: 'mirror.state', value: 'paused', operation: 'set' }]);
  await source.createTopic('invoices', { partitions: 1 });
  await source.produce('invoices', ['one', 'two']);
  await commitOffsets(from, 'billing', { offsets: [{ topic: 'invoices', partition: 0, offset: 1 }] });
  const heartbeat = async (memberEpoch: number) =>
    to.callNode(await to.coordinatorOf('group', 'billing'), apis.consumerGroupHeartbeat, {
      groupId: 'billing',
      memberId: 'member',
      memberEpoch,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: ['unrelated'],
      topicPartitions: [],
    });
  await target.waitFor('a member', async () => (await heartbeat(0)).errorCode === 0);
  const settings = { 'bootstrap.servers': source.bootstrapServers, topics: 'invoices', groups: 'billing' };
  const changes = Object.entries({ ...settings, 'refresh.interval.ms': '200', 'promotion.idle.ms': '0' }).map(([key, value]) => ({
    key,
    value,
    operation: 'set' as const,
  }));
  assert.equal((await alterConfigs(to, { type: 'mirror', name: 'second' }, changes)).error, undefined);
  const problems = async () => (await api.get<Mirrors>('/mirrors')).mirrors.find(({ name }) => name === 'second')?.problems;
  await target.waitFor('the problem', async () => /group billing .* has members here/.test(String(await problems())));
  assert.equal(await api.errorOf('POST', '/mirrors/second/promote', {}), '409 MIRROR_INCOMPLETE');
  assert.equal(await api.errorOf('POST', '/mirrors/second/promote', { topics: ['invoices'] }), '409 MIRROR_INCOMPLETE');
  assert.equal((await topicOf('invoices'))?.state, 'mirroring');

  await heartbeat(-1);
  assert.equal(await api.errorOf('POST', '/mirrors/second/promote?dryRun=1', {}), '400 BAD_REQUEST');
  const { topics, warnings } = await api.send<{ topics: string[]; warnings: string[] }>('POST', '/mirrors/second/promote', {});
  assert.deepEqual(topics, ['invoices']);
  assert.match(warnings.join('\n'), /topic\(s\) that the mirror does not select/);
  await target.waitFor('the promotion', async () => (await topicOf('invoices')) === undefined);
  assert.deepEqual(
    (await fetchOffsets(to, 'billing')).map(({ offset }) => offset),
    [1],
  );
});

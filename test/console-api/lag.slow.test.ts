/** Tests the time lag and the chart histories in the console API and the metrics, and who may see them. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { commitOffsets, describeGroupLag, groupLagHistory, listGroupLags, planTrims } from '@jackdaw/client';
import type { ChartHistory, ChartPoint, GroupDetail, GroupRow, Page, TopicDetail, TopicRow } from '@jackdaw/console';
import { allow, startTenants, type Tenants } from '../security/tenants.ts';

let tenants: Tenants;

/** The group reads one topic of each tenant. It is an hour behind in red's, and two hours in blue's. */
before(async () => {
  tenants = await startTenants(3);
  const { cluster, admin } = tenants;
  for (const [topic, hours] of [
    ['red.orders', 1],
    ['blue.orders', 2],
  ] as const) {
    await cluster.createTopic(topic, { partitions: 1 });
    const record = { value: 'x'.repeat(1_000), timestamp: Date.now() - hours * 3_600_000 };
    await cluster.produce(topic, [record, record, record]);
    await commitOffsets(admin.kafka, 'red.billing', { offsets: [{ topic, partition: 0, offset: hours }] });
  }
});
after(() => tenants.stop());

const hoursOf = (seconds: number | null | undefined): number => Math.round((seconds ?? Number.NaN) / 3_600);

async function lastPoint(
  user: 'admin' | 'red' | 'blue',
  path: string,
  isReady: (point: ChartPoint) => boolean,
): Promise<ChartPoint> {
  let point: ChartPoint | undefined;
  const poll = async (): Promise<boolean> => {
    point = (await tenants[user].console.get<ChartHistory>(path)).points.at(-1);
    return point !== undefined && isReady(point);
  };
  await tenants.cluster.waitFor(`a sample in ${path}`, poll, 60_000);
  assert.ok(point !== undefined);
  return point;
}

test("the list of groups and a group's page have the time lag", async () => {
  const { console: api } = tenants.admin;
  const { lagSeconds, offsets } = await api.get<GroupDetail>('/groups/red.billing');
  assert.deepEqual([lagSeconds, ...offsets.map((row) => row.lagSeconds)].map(hoursOf), [2, 2, 1]);
  await tenants.cluster.waitFor('the list', async () => {
    const { items } = await api.get<Page<GroupRow>>('/groups?sort=lagSeconds&descending=1');
    return hoursOf(items[0]?.lagSeconds) === 2;
  });
});

test('groups, topics and brokers have a history, and the metrics have the time lag', async () => {
  const group = await lastPoint('admin', '/groups/red.billing/history', ({ lag }) => lag === 3);
  assert.equal(hoursOf(group.lagSeconds), 2);
  const topic = await lastPoint(
    'admin',
    '/topics/red.orders/history?range=30m',
    ({ lag, bytes }) => lag === 2 && (bytes ?? 0) > 0,
  );
  assert.ok(topic.bytes !== null && topic.bytes > 3_000 && topic.bytes < 3_500, `one replica has ${topic.bytes} bytes`);
  const { coordinator } = await tenants.admin.console.get<GroupDetail>('/groups/red.billing');
  const broker = await lastPoint('admin', `/brokers/${coordinator}/history`, ({ lag }) => lag === 3);
  assert.ok((broker.bytes ?? 0) > 0 && broker.bytesIn !== null);
  const metrics = await fetch(`http://127.0.0.1:${tenants.cluster.broker(coordinator).broker?.adminPort}/metrics`);
  assert.match(await metrics.text(), /^jackdaw_group_lag_seconds\{group="red.billing"\} 7[23]\d\d\b/m);
});

test('topics and groups that the user may not describe are left out of the lag and its history', async () => {
  const { red, blue, grant } = tenants;
  const own = await describeGroupLag(red.kafka, 'red.billing');
  assert.deepEqual([own?.lag, hoursOf(own?.lagSeconds), own?.growthRate, own?.partitions.length], [2, 1, null, 1]);
  assert.equal((await lastPoint('red', '/groups/red.billing/history', ({ lag }) => lag !== null)).lag, 2);
  assert.equal((await listGroupLags(blue.kafka))?.size, 0);
  await assert.rejects(describeGroupLag(blue.kafka, 'red.billing'), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
  await assert.rejects(groupLagHistory(blue.kafka, 'red.billing', true), { codeName: 'GROUP_AUTHORIZATION_FAILED' });
  assert.equal(await blue.console.errorOf('GET', '/topics/red.orders/history'), '403 TOPIC_AUTHORIZATION_FAILED');
  assert.equal(await blue.console.errorOf('GET', '/brokers/1/history'), '403 CLUSTER_AUTHORIZATION_FAILED');
  const lagSeenByBlue = async () =>
    (await blue.console.get<ChartHistory>('/topics/blue.orders/history')).points.map(({ lag }) => lag);
  await lastPoint('blue', '/topics/blue.orders/history', () => true);
  assert.deepEqual(new Set(await lagSeenByBlue()), new Set([null]));
  const topicLagSeenByBlue = async () => [
    (await blue.console.get<TopicDetail>('/topics/blue.orders')).lag,
    (await blue.console.get<Page<TopicRow>>('/topics?sort=lag&search=blue.orders')).items[0]?.lag,
  ];
  assert.deepEqual(await topicLagSeenByBlue(), [null, null]);
  await grant(allow('blue', 'DESCRIBE', 'GROUP:red.billing'));
  assert.deepEqual(await topicLagSeenByBlue(), [1, 1]);
  assert.ok((await lagSeenByBlue()).includes(1));
});

test("a broker's lag is hidden from a user who may describe only some groups", async () => {
  const { admin, blue, grant } = tenants;
  await grant(allow('blue', 'DESCRIBE', 'CLUSTER:kafka-cluster'));
  const { coordinator } = await admin.console.get<GroupDetail>('/groups/red.billing');
  const { points } = await blue.console.get<ChartHistory>(`/brokers/${coordinator}/history`);
  assert.deepEqual(new Set(points.flatMap(({ lag, lagSeconds }) => [lag, lagSeconds])), new Set([null]));
});

async function listedGroup(user: 'admin' | 'red', id: string): Promise<GroupRow | undefined> {
  const find = async () => (await tenants[user].console.get<Page<GroupRow>>('/groups')).items.find((row) => row.id === id);
  await tenants.cluster.waitFor(`group ${id}`, async () => (await find()) !== undefined);
  return await find();
}

test('the lag of a group whose topics are all hidden is unknown', async () => {
  await commitOffsets(tenants.admin.kafka, 'red.guest', { offsets: [{ topic: 'blue.orders', partition: 0, offset: 0 }] });
  assert.equal((await listedGroup('red', 'red.guest'))?.lag, null);
  assert.equal((await tenants.red.console.get<GroupDetail>('/groups/red.guest')).lag, null);
});

test('partitions that do not count are reported, and so is an offset beyond the end', async () => {
  const { cluster, admin } = tenants;
  await cluster.createTopic('wide', { partitions: 3 });
  await commitOffsets(admin.kafka, 'manual', { offsets: [{ topic: 'wide', partition: 0, offset: 500 }] });
  assert.equal((await listedGroup('admin', 'manual'))?.omittedPartitions, 2);
  const { omittedPartitions, warnings, trend, offsets } = await admin.console.get<GroupDetail>('/groups/manual');
  assert.deepEqual([omittedPartitions, warnings, trend, offsets[0]?.end], [2, ['beyond-end'], null, 0]);
});

test('a user who may only describe a topic can neither tail it nor plan a trim', async () => {
  const { cluster, red, grant } = tenants;
  await cluster.createTopic('described', { partitions: 1 });
  await grant(allow('red', 'DESCRIBE', 'TOPIC:described'));
  assert.equal(await red.console.errorOf('GET', '/topics/described/tail'), '403 TOPIC_AUTHORIZATION_FAILED');
  await assert.rejects(planTrims(red.kafka, [{ topic: 'described', partition: 0 }], 'latest'), /requires the DELETE operation/);
});

test('an unknown range, topic, group or broker is rejected', async () => {
  const { console: api } = tenants.admin;
  assert.equal(await api.errorOf('GET', '/topics/red.orders/history?range=1y'), '400 BAD_REQUEST');
  for (const path of ['/topics/none', '/groups/none', '/brokers/9'])
    assert.match(await api.errorOf('GET', `${path}/history`), /^404/);
});

test('the offsets, size and lag of an offline partition are unknown', async () => {
  const { cluster, admin } = tenants;
  await cluster.createTopic('fragile', { partitions: 3, replicationFactor: 1 });
  const leaders = await Promise.all([0, 1, 2].map((partition) => cluster.waitForLeader('fragile', partition)));
  const [lost, kept] = [leaders.indexOf(3), leaders.indexOf(1)];
  for (const [id, partition] of [
    ['affected', lost],
    ['spared', kept],
  ] as const) {
    await commitOffsets(admin.kafka, id, { offsets: [{ topic: 'fragile', partition, offset: 0 }] });
  }
  await cluster.broker(3).stop();
  const read = () => admin.console.get<TopicDetail>('/topics/fragile');
  await cluster.waitFor('an offline partition', async () => {
    const { state, offline, groups } = await read();
    return state === 'offline' && offline === 1 && groups.length === 2;
  });
  const { lag, groups, partitionList } = await read();
  const { start, end, bytes } = partitionList.find(({ partition }) => partition === lost) ?? assert.fail();
  assert.deepEqual([lag, start, end, bytes], [null, null, null, null]);
  assert.deepEqual(Object.fromEntries(groups.map((group) => [group.id, group.lag])), { affected: null, spared: 0 });
  assert.equal((await listedGroup('admin', 'affected'))?.lag, null);
});

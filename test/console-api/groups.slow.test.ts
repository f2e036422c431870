/** Tests consumer and share groups in the console API: lag, members, and offset resets with a preview. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, alterShareOffsets, commitOffsets, GroupConsumer, ShareConsumer } from '@jackdaw/client';
import type { GroupDetail, GroupRow, OffsetChange, Page, TopicDetail } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: { partitions: 3 } }, config: { 'admin.port': 0 } });
  api = ApiClient.of(cluster);
  await cluster.produce(
    'orders',
    Array.from({ length: 300 }, (_, i) => ({ value: String(i), partition: i % 3 })),
  );
  const offsets = [0, 1, 2].map((partition) => ({ topic: 'orders', partition, offset: 40 }));
  for (const { error } of await commitOffsets(await cluster.client(), 'billing', { offsets })) assert.equal(error, undefined);
});
after(() => cluster.stop());

test('group lag appears in the group list and in the topic details', async () => {
  await cluster.waitFor('the lag', async () => {
    const { items } = await api.get<Page<GroupRow>>('/groups?sort=lag&descending=1');
    return items[0]?.id === 'billing' && items[0].lag === 180;
  });
  const { lag, groups } = await api.get<TopicDetail>('/topics/orders');
  assert.deepEqual(
    { lag, groups },
    { lag: 180, groups: [{ id: 'billing', lag: 180, uncommitted: 0, offline: 0, omittedPartitions: 0 }] },
  );
});

test('offsets can be reset to every kind of target, and a dry run changes nothing', async () => {
  const preview = async (to: string): Promise<number[]> => {
    const body = { topic: 'orders', partitions: [1], to };
    const { changes } = await api.send<{ changes: OffsetChange[] }>('POST', '/groups/billing/offsets?dryRun=1', body);
    return changes.flatMap(({ before: from, after: to_ }) => [from ?? -1, to_]);
  };
  assert.deepEqual(await preview('start'), [40, 0]);
  assert.deepEqual(await preview('end'), [40, 100]);
  assert.deepEqual(await preview('70'), [40, 70]);
  assert.deepEqual(await preview('+500'), [40, 100]);
  assert.deepEqual(await preview('-15'), [40, 25]);
  assert.deepEqual(await preview('@2000-01-01'), [40, 0]);
  assert.equal(await api.errorOf('POST', '/groups/billing/offsets', { to: 'somewhere' }), '400 BAD_REQUEST');
  assert.equal(await api.errorOf('POST', '/groups/new/offsets', { to: 'end' }), '404 NOT_FOUND');
  await api.send('POST', '/groups/new/offsets', { topic: 'orders', to: 'end' });
  assert.equal((await api.get<GroupDetail>('/groups/new')).lag, 0);
  const { changes } = await api.send<{ changes: OffsetChange[] }>('POST', '/groups/billing/offsets', { to: 'end' });
  assert.equal(changes.length, 3);
  const { offsets } = await api.get<GroupDetail>('/groups/billing');
  assert.deepEqual(
    offsets.map(({ partition, committed }) => [partition, committed]),
    [0, 1, 2].map((partition) => [partition, 100]),
  );
});

test('a reset of all topics includes their partitions without a commit, unless it is a shift', async () => {
  const changedBy = async (body: object): Promise<number[]> =>
    (await api.send<{ changes: OffsetChange[] }>('POST', '/groups/partial/offsets', body)).changes.map((one) => one.partition);
  assert.deepEqual(await changedBy({ topic: 'orders', partitions: [1], to: 'end' }), [1]);
  assert.deepEqual(await changedBy({ to: '-5' }), [1]);
  assert.deepEqual(await changedBy({ to: 'start' }), [0, 1, 2]);
  await api.send('DELETE', '/groups/partial', { name: 'partial' });
});

test('a group with members shows their assignments and cannot be reset or deleted', async () => {
  const consumer = new GroupConsumer(await cluster.client(), {
    groupId: 'live',
    topics: ['orders'],
    autoOffsetReset: 'earliest',
  });
  let read = 0;
  await cluster.waitFor('all records', async () => (read += (await consumer.poll(200)).length) >= 300);
  const { memberList, state, rights } = await api.get<GroupDetail>('/groups/live');
  assert.deepEqual([state, memberList.length, memberList[0]?.partitions.length], ['Stable', 1, 3]);
  assert.deepEqual(rights, ['read', 'delete', 'alter-configs']);
  assert.equal(await api.errorOf('POST', '/groups/live/offsets', { to: 'start' }), '409 NON_EMPTY_GROUP');
  assert.equal(await api.errorOf('DELETE', '/groups/live', { name: 'live' }), '409 NON_EMPTY_GROUP');
  await consumer.close();
  await api.send('DELETE', '/groups/live', { name: 'live' });
  assert.equal(await api.errorOf('GET', '/groups/live'), '404 GROUP_ID_NOT_FOUND');
});

test('partitions without a committed offset count toward lag in the list, the details and the metrics', async () => {
  const groupId = 'silent';
  const consumer = new GroupConsumer(await cluster.client(), {
    groupId,
    topics: ['orders'],
    autoOffsetReset: 'earliest',
    autoCommit: false,
  });
  await cluster.waitFor('a record', async () => (await consumer.poll(200)).length > 0);
  const rowIs = async (lag: number, uncommitted: number): Promise<boolean> => {
    const { items } = await api.get<Page<GroupRow>>(`/groups?search=${groupId}`);
    return items[0]?.lag === lag && items[0].uncommitted === uncommitted;
  };
  await cluster.waitFor('all records as lag', () => rowIs(300, 3));
  assert.deepEqual((await api.get<TopicDetail>('/topics/orders')).lag, 300);
  const { lag, offsets } = await api.get<GroupDetail>(`/groups/${groupId}`);
  assert.deepEqual(
    [lag, offsets.map((one) => [one.partition, one.committed, one.lag])],
    [300, [0, 1, 2].map((partition) => [partition, null, 100])],
  );
  const lagSeries = new RegExp(
    `^kafka_consumergroup_lag\\{consumergroup="${groupId}",topic="orders",partition="\\d"\\} 100$`,
    'gm',
  );
  const metrics = await Promise.all([1, 2, 3].map((id) => ApiClient.of(cluster, id).request('/metrics')));
  assert.equal(metrics.flatMap(({ text }) => text.match(lagSeries) ?? []).length, 3);

  // The consumer stops with only one partition committed, so no assignment covers the other two.
  await consumer.close();
  await commitOffsets(await cluster.client(), groupId, { offsets: [{ topic: 'orders', partition: 1, offset: 90 }] });
  await cluster.waitFor('two partitions without a commit', () => rowIs(210, 2));
  assert.equal((await api.get<GroupDetail>(`/groups/${groupId}`)).lag, 210);
});

test('a share group shows its lag, and its start offset can be reset', async () => {
  const client = await cluster.client();
  const groupId = 'resizers';
  const fromTheStart = { key: 'share.auto.offset.reset', operation: 'set', value: 'earliest' } as const;
  await alterConfigs(client, { type: 'group', name: groupId }, [fromTheStart]);
  const worker = new ShareConsumer(client, { groupId, topics: ['orders'] });
  let done = 0;
  await cluster.waitFor('all tasks', async () => {
    const tasks = await worker.poll(200);
    assert.deepEqual(await worker.acknowledge(tasks), []);
    return (done += tasks.length) >= 300;
  });
  const rowOf = async (): Promise<GroupRow | undefined> =>
    (await api.get<Page<GroupRow>>('/groups')).items.find(({ id }) => id === groupId);
  await cluster.waitFor('the group in the list', async () => (await rowOf())?.members === 1);
  const row = await rowOf();
  assert.deepEqual([row?.isShare, row?.lag, row?.topics], [true, 0, 1]);
  const { type, memberList } = await api.get<GroupDetail>(`/groups/${groupId}`);
  assert.deepEqual([type, memberList[0]?.partitions.length], ['share', 3]);
  assert.equal(await api.errorOf('POST', `/groups/${groupId}/offsets`, { to: 'start' }), '409 NON_EMPTY_GROUP');
  await worker.close();
  await api.send('POST', `/groups/${groupId}/offsets`, { to: 'start' });
  const { lag, offsets } = await api.get<GroupDetail>(`/groups/${groupId}`);
  assert.equal(lag, 300);
  assert.deepEqual(
    offsets.map(({ committed, end }) => [committed, end]),
    [0, 1, 2].map(() => [0, 100]),
  );
});

test('a share group shows record owners, delivery counts and its dead-letter topic', async () => {
  const client = await cluster.client();
  const groupId = 'menders';
  await cluster.createTopic('repairs', { partitions: 1 });
  await cluster.produce('repairs', Array.from({ length: 300 }, String));
  await cluster.createTopic('dlq.menders', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const settings = { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': 'dlq.menders' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, operation: 'set' as const, value }));
  await alterConfigs(client, { type: 'group', name: groupId }, changes);
  const worker = new ShareConsumer(client, { groupId, topics: ['repairs'], maxPollRecords: 10, acquireMode: 'record_limit' });
  const tasks = await worker.poll(20_000);
  const [first, second] = tasks;
  assert.ok(first !== undefined && second !== undefined, 'the worker has two tasks');
  const detail = () => api.get<GroupDetail>(`/groups/${groupId}`);
  const held = (await detail()).share?.locks ?? [];
  assert.deepEqual([held[0]?.memberId, held[0]?.deliveries], [worker.memberId, 1]);
  assert.ok((held[0]?.until ?? 0) > Date.now(), 'the lock ends later');

  assert.deepEqual(await worker.acknowledge([second], 'reject'), []);
  await cluster.waitFor('the dead letter', async () => (await detail()).share?.deadLetters?.records === 1);
  const { share, lag } = await detail();
  assert.equal(share?.deadLetters?.topic, 'dlq.menders');
  assert.equal(
    share.partitions.reduce((sum, { archived }) => sum + archived, 0),
    1,
  );
  assert.equal(lag, 299);
  const isSorted = async (): Promise<boolean> => {
    const { items } = await api.get<Page<GroupRow>>('/groups?sort=lag&descending=1');
    const lags = items.map((row) => row.lag);
    return (
      items.find(({ id }) => id === groupId)?.lag === 299 &&
      lags.every((one, i) => one !== null && (i === 0 || one <= (lags[i - 1] ?? 0)))
    );
  };
  await cluster.waitFor('its place among the groups', isSorted);
  await worker.close();
});

test('a share group has a page as soon as it exists', async () => {
  const client = await cluster.client();
  for (const groupId of ['new-1', 'new-2', 'new-3']) {
    await api.get('/groups');
    await alterShareOffsets(client, groupId, [{ topic: 'orders', partition: 0, offset: 0 }]);
    assert.equal((await api.get<GroupDetail>(`/groups/${groupId}`)).isShare, true);
  }
});

test('a share group shows that it is ordered by key, and can be paused and resumed', async () => {
  const client = await cluster.client();
  const groupId = 'packers';
  await cluster.createTopic('parcels', { partitions: 1 });
  const settings = { 'share.auto.offset.reset': 'earliest', 'share.delivery.order': 'key' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, operation: 'set' as const, value }));
  await alterConfigs(client, { type: 'group', name: groupId }, changes);
  const worker = new ShareConsumer(client, { groupId, topics: ['parcels'] });
  await cluster.waitFor('the assignment', async () => (await worker.poll(50)).length === 0 && worker.assignment.length > 0);
  const shows = (isPaused: boolean) => async (): Promise<boolean> => {
    const isListed = (await api.get<Page<GroupRow>>('/groups')).items.some(({ id }) => id === groupId);
    const { share, rights } = isListed ? await api.get<GroupDetail>(`/groups/${groupId}`) : { share: null, rights: [] };
    return share?.isPaused === isPaused && share.isOrdered && rights.some((right) => right === 'alter-configs');
  };
  await cluster.waitFor('the running group', shows(false));
  await api.send('PUT', `/groups/${groupId}`, { isPaused: true });
  await cluster.waitFor('the paused group', shows(true));
  await cluster.produce('parcels', ['1']);
  assert.deepEqual(await worker.poll(500), []);
  await api.send('PUT', `/groups/${groupId}`, { isPaused: false });
  await cluster.waitFor('the resumed group', shows(false));
  assert.equal((await worker.poll(20_000)).length, 1);
  await worker.close();
  for (const name of ['billing', 'pakers'])
    assert.equal(await api.errorOf('PUT', `/groups/${name}`, { isPaused: true }), '404 NOT_FOUND');
  assert.equal(await api.errorOf('PUT', `/groups/${groupId}`, { isPaused: 'yes' }), '400 BAD_REQUEST');
});

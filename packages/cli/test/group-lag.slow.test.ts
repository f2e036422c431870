/**
 * Tests the time lag in `group list` and `group describe`. Each case is also measured by fetching, as against Apache Kafka, and
 * both methods must agree.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  alterShareOffsets,
  commitOffsets,
  deleteRecords,
  describeGroupLag,
  GroupConsumer,
  ShareConsumer,
  TransactionalProducer,
  type Cluster,
  type GroupLag,
} from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { viewGroup } from '../src/group-view.ts';
import { fetchedLagOf } from '../src/lag/fetched-lag.ts';
import { jackdaw } from './jackdaw-process.ts';

const hourMs = 3_600_000;
let cluster: TestCluster;
let client: Cluster;

before(async () => {
  cluster = await startCluster({ brokers: 3 });
  client = await cluster.client();
});
after(() => cluster.stop());

const run = (line: string) => jackdaw([...line.split(' '), '-b', cluster.bootstrapServers]);

/** Creates a topic with a record for each age, and a group of the same name that has committed the offset. */
async function prepare(name: string, agesInHours: readonly number[], offset: number, configs = {}): Promise<void> {
  await cluster.createTopic(name, { partitions: 1, configs });
  await cluster.produce(
    name,
    agesInHours.map((hours) => ({ value: 'x', timestamp: Math.round(Date.now() - hours * hourMs) })),
  );
  await commit(name, offset);
}

async function commit(name: string, offset: number): Promise<void> {
  const [outcome] = await commitOffsets(client, name, { offsets: [{ topic: name, partition: 0, offset }] });
  assert.equal(outcome?.error, undefined);
}

async function expectLag(
  group: string,
  expected: { lag: number | null; hours: number | null; warnings?: string[] },
): Promise<void> {
  const summary = (found: GroupLag | null) => {
    const seconds = found?.lagSeconds ?? null;
    return { lag: found?.lag, hours: seconds === null ? null : Math.round(seconds / 3_600), warnings: found?.warnings };
  };
  assert.deepEqual(summary(await describeGroupLag(client, group)), { warnings: [], ...expected });
  assert.deepEqual(summary(await fetchedLagOf(client, await viewGroup(client, group))), { warnings: [], ...expected });
}

test('the time lag is the age of the oldest unread record', async () => {
  await prepare('orders', [5, 3, 1], 1);
  await expectLag('orders', { lag: 2, hours: 3 });
  assert.match((await run('group list')).stdout, /^orders .* 2 +3h(\dm)? /m);
  assert.match((await run('group describe orders')).stdout, /^orders +orders +0 +1 +3 +2 +3h/m);
  await commit('orders', 3);
  await expectLag('orders', { lag: 0, hours: 0 });
  const [row] = JSON.parse((await run('group describe orders -o json')).stdout) as (GroupLag & { totalLag: number })[];
  assert.deepEqual([row?.totalLag, row?.lagSeconds, row?.trend, row?.catchUpSeconds], [0, 0, 'caught-up', 0]);
});

test('requests beyond the limit of concurrent measurements wait for their turn', async () => {
  await prepare('popular', [2, 1], 1);
  const lags = await Promise.all(Array.from({ length: 20 }, () => describeGroupLag(client, 'popular')));
  assert.deepEqual(new Set(lags.map((found) => found?.lag)), new Set([1]));
});

test('partitions that a group without a subscription has not committed are reported as left out', async () => {
  await cluster.createTopic('assigned', { partitions: 3 });
  await commit('assigned', 0);
  assert.match((await run('group list')).stdout, /^assigned .* caught-up in 1 of 3 partitions/m);
  assert.match(
    (await run('group describe assigned')).stderr,
    /2 of 3 partitions in the topics of assigned have no committed offset/,
  );
  assert.equal((await fetchedLagOf(client, await viewGroup(client, 'assigned'))).omittedPartitions, 2);
});

test('an offset beyond the end of the partition causes a warning, and is not caught up', async () => {
  await prepare('ahead', [1], 500);
  await expectLag('ahead', { lag: 0, hours: 0, warnings: ['beyond-end'] });
  const { stdout, stderr } = await run('group describe ahead -o json');
  assert.match(stdout, /"trend": null/);
  assert.match(stderr, /warning: the offset of ahead is beyond the end of ahead-0/);
});

test('a timestamp in the future makes the time lag unknown', async () => {
  await prepare('future', [-0.5], 0);
  await expectLag('future', { lag: 1, hours: null });
});

test('transaction markers and aborted records are not unread records', async () => {
  await cluster.createTopic('payments', { partitions: 1 });
  const producer = await TransactionalProducer.open(client, { transactionalId: 'payer' });
  const write = async (hours: number, end: 'commit' | 'abort'): Promise<void> => {
    producer.begin();
    await producer.send({ topic: 'payments', value: 'x', timestamp: Date.now() - hours * hourMs });
    await producer[end]();
  };
  await write(9, 'abort');
  await write(4, 'commit');
  await write(2, 'abort');
  await producer.close();
  await commit('payments', 0);
  await cluster.waitFor('the last marker', async () => (await describeGroupLag(client, 'payments'))?.lag === 6);
  await expectLag('payments', { lag: 6, hours: 4 });
  await commit('payments', 3);
  await expectLag('payments', { lag: 3, hours: 0 });
  assert.equal((await describeGroupLag(client, 'payments'))?.lagSeconds, 0);
});

test('deleted records cause a warning, and the oldest remaining record counts', async () => {
  await prepare('trimmed', [7, 6, 2], 0);
  await deleteRecords(client, [{ topic: 'trimmed', partition: 0, beforeOffset: 2 }]);
  await expectLag('trimmed', { lag: 3, hours: 2, warnings: ['deleted'] });
});

test('unread records near the end of their retention cause a warning, which counts from their arrival', async (t) => {
  const own = await startCluster({ topics: { expiring: { configs: { 'retention.ms': String(10 * hourMs) } } } });
  t.after(() => own.stop());
  const ownClient = await own.client();
  const commitAt = (offset: number) =>
    commitOffsets(ownClient, 'expiring', { offsets: [{ topic: 'expiring', partition: 0, offset }] });
  const warnings = async () => (await describeGroupLag(ownClient, 'expiring'))?.warnings;
  await own.produce('expiring', [{ value: 'x', timestamp: Date.now() - 9 * hourMs }]);
  await commitAt(0);
  assert.deepEqual(await warnings(), []);
  own.advanceTime('550m');
  const { stderr } = await jackdaw(['group', 'describe', 'expiring', '-b', own.bootstrapServers]);
  assert.match(stderr, /warning: records in expiring-0 that expiring has not read expire in 5\dm/);
  await commitAt(1);
  assert.deepEqual(await warnings(), []);
});

test('a delayed record counts from when it became due', async () => {
  await cluster.createTopic('delayed', {
    partitions: 1,
    configs: { 'jackdaw.delivery.delay.ms': '1000', 'message.timestamp.type': 'LogAppendTime' },
  });
  const sentAt = Date.now();
  await cluster.produce('delayed', ['x']);
  await commit('delayed', 0);
  await cluster.waitFor('the record', async () => (await describeGroupLag(client, 'delayed'))?.lag === 1);
  const seconds = (await describeGroupLag(client, 'delayed'))?.lagSeconds ?? Infinity;
  assert.ok(seconds * 1_000 <= Date.now() - sentAt - 1_000, String(seconds));
});

test("a share group's time lag starts at its oldest unfinished record", async () => {
  await prepare('jobs', [8, 6, 1], 3);
  await alterShareOffsets(client, 'workers', [{ topic: 'jobs', partition: 0, offset: 1 }]);
  await expectLag('workers', { lag: 2, hours: 6 });
});

test('records that a share group has accepted do not count toward its time lag', async () => {
  await prepare('tasks', [8, 8, 8], 0);
  await alterShareOffsets(client, 'finishers', [{ topic: 'tasks', partition: 0, offset: 0 }]);
  assert.equal((await run('consume tasks -g finishers --share -n 3')).code, 0);
  await cluster.produce('tasks', [{ value: 'x', timestamp: Date.now() - hourMs }]);
  const measured = await describeGroupLag(client, 'finishers');
  assert.deepEqual([measured?.lag, Math.round((measured?.lagSeconds ?? 0) / 3_600)], [1, 1]);
  const fetchedSeconds = async () => (await fetchedLagOf(client, await viewGroup(client, 'finishers'))).lagSeconds;
  assert.equal(Math.round(((await fetchedSeconds()) ?? 0) / 3_600), 1);
  // Kafka's APIs do not tell which records after the start offset are finished.
  await cluster.produce('tasks', ['y']);
  const consumer = new ShareConsumer(client, { groupId: 'finishers', topics: ['tasks'] });
  await cluster.waitFor('the newest record', async () => {
    const newest = (await consumer.poll(200)).filter(({ offset }) => offset === 4);
    return (await consumer.acknowledge(newest, 'accept')).length === 0 && newest.length === 1;
  });
  await consumer.close();
  assert.equal(await fetchedSeconds(), null);
});

test('a group without progress is stuck if it has members, and stopped if it has none', async () => {
  await prepare('poison', [1], 0);
  const warningOf = async (): Promise<string | undefined> => {
    const rows = JSON.parse((await run('group list --stuck-after 1ms -o json')).stdout) as GroupLag[];
    return rows.find(({ groupId }) => groupId === 'poison')?.warnings[0];
  };
  await cluster.waitFor('a stopped group', async () => (await warningOf()) === 'stopped', 60_000);
  const consumer = new GroupConsumer(client, { groupId: 'poison', topics: ['poison'], autoCommit: false });
  try {
    await cluster.waitFor('the record', async () => (await consumer.poll(200)).length > 0);
    assert.match((await run('group describe poison --stuck-after 1ms')).stderr, /poison is stuck: .* in poison-0/);
    assert.doesNotMatch((await run('group describe poison')).stderr, /stuck/);
  } finally {
    await consumer.close();
  }
});

test('the lag of an offline partition is unknown, and so is the total', async () => {
  await cluster.createTopic('lonely', { partitions: 1, replicationFactor: 1 });
  await commit('lonely', 0);
  await cluster.broker(await cluster.waitForLeader('lonely', 0)).stop();
  await cluster.waitFor(
    'no leader',
    async () => (await client.fetchMetadata(['lonely'])).topics[0]?.partitions[0]?.leaderId === -1,
  );
  await expectLag('lonely', { lag: null, hours: null });
  const [row] = JSON.parse((await run('group describe lonely --lag-only -o json')).stdout) as { totalLag: null; offsets: [] }[];
  assert.deepEqual([row?.totalLag, row?.offsets.length], [null, 1]);
});

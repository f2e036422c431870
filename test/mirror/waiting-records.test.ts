/**
 * Tests mirroring of topics with pending records. The mirror delivers nothing, and after promotion it resumes where the source
 * stopped.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  alterConfigs,
  alterScheduledRecords,
  apis,
  createAcls,
  deleteTopics,
  listOffsets,
  listScheduledRecords,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { ErrorCode } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { endOf, isCopied, mirror, promote } from './two-clusters.ts';

async function twoBrokers(context: TestContext, sourceConfig: Record<string, string> = {}) {
  const [source, target] = await Promise.all([startCluster({ config: sourceConfig }), startCluster()]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  return { source, target, from: await source.client(), to: await target.client() };
}

const after = (delay: string) => [
  { key: 'deliver-after', value: delay },
  { key: 'deliver-to', value: 'orders' },
];

test('a mirrored schedule or retry topic starts delivering its pending records on promotion', async (context) => {
  const { source, target, from, to } = await twoBrokers(context);
  await source.createTopic('orders');
  await source.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
  await source.createTopic('retry', { configs: { 'jackdaw.retry.to': 'orders', 'jackdaw.retry.delays': '1h' } });
  await source.produce('later', [
    { value: 'delivered there', headers: after('1ms') },
    { value: 'scheduled', headers: after('1h') },
    { value: 'in a year', headers: after('365d') },
  ]);
  await source.produce('retry', ['retried']);
  assert.deepEqual(await source.values('orders', { count: 1 }), ['delivered there']);
  // Make a scheduled record and a retry due. The source cannot deliver them, because their target topic is deleted.
  await deleteTopics(from, ['orders']);
  const topics = ['later', 'retry'];
  for (const topic of topics) {
    const records = await listScheduledRecords(from, { topic, limit: 1 });
    await alterScheduledRecords(from, { action: 'deliver', topic, records });
  }

  await target.createTopic('orders');
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: topics.join() });
  for (const topic of topics) await retryUntil(`the copy of ${topic}`, isCopied(from, to, topic));
  // Deliver a later record through a local topic, which shows that the mirrored topics had time to deliver theirs.
  await target.createTopic('own', { configs: { 'jackdaw.schedule.enable': 'true' } });
  await target.produce('own', [{ value: 'own', headers: after('300ms') }]);
  assert.deepEqual(await target.values('orders', { count: 1 }), ['own']);
  assert.deepEqual(await listScheduledRecords(to, { limit: 10 }), []);
  assert.equal(await endOf(to, 'orders'), 1);

  await assert.rejects(listScheduledRecords(to, { topic: 'later', limit: 1 }), /while mirror old copies it/);
  await promote(to, 'later', 'finishing');
  assert.deepEqual(await target.values('orders', { count: 2 }), ['own', 'scheduled']);
  await promote(to, 'retry', 'finishing');
  assert.deepEqual(await target.values('orders', { count: 3 }), ['own', 'scheduled', 'retried']);
  assert.deepEqual(
    (await listScheduledRecords(to, { limit: 10 })).map(({ topic }) => topic),
    ['later'],
  );
});

const delayed = { 'jackdaw.delivery.delay.ms': '3600000', 'message.timestamp.type': 'LogAppendTime' };

test('pending records of a delayed topic are mirrored, and stay pending after promotion', async (context) => {
  const { source, target, to } = await twoBrokers(context);
  await source.createTopic('delayed', { configs: delayed });
  await source.produce('delayed', ['one']);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  const latest = [{ topic: 'delayed', partition: 0, at: 'latest' as const }];
  await retryUntil('the copy', async () => (await listOffsets(to, latest, { withDelayed: true }))[0]?.offset === 1);
  await source.produce('delayed', ['two']);
  await promote(to, 'delayed', 'finishing');
  assert.equal(await endOf(to, 'delayed'), 0);
  await alterConfigs(to, { type: 'topic', name: 'delayed' }, [
    { key: 'jackdaw.delivery.delay.ms', value: '1', operation: 'set' },
  ]);
  assert.deepEqual(await target.values('delayed', { count: 2 }), ['one', 'two']);
});

const setDelay = (cluster: Cluster, name: string, delayMs: number) =>
  alterConfigs(cluster, { type: 'topic', name }, [{ key: 'jackdaw.delivery.delay.ms', value: `${delayMs}`, operation: 'set' }]);

for (const [change, initialMs] of [
  ['set', 0],
  ['raised', 1],
] as const) {
  test(`the copy hides what the source hides before it learns that the delay was ${change}`, async (context) => {
    const { source, target, from, to } = await twoBrokers(context);
    const topics = ['changed', 'unchanged'];
    for (const topic of topics) {
      await source.createTopic(topic, { configs: { ...delayed, 'jackdaw.delivery.delay.ms': `${initialMs}` } });
    }
    await source.produce('changed', ['visible']);
    await mirror(to, { 'bootstrap.servers': source.bootstrapServers, 'refresh.interval.ms': '600000' });
    await retryUntil('the first record', async () => (await endOf(to, 'changed')) === 1);
    await setDelay(from, 'changed', 3_600_000);
    await source.produce('changed', ['hidden']);
    // Later records of the other topic show that the mirror had time to copy and show the hidden one.
    for (const end of [1, 2]) {
      await source.produce('unchanged', ['later']);
      await retryUntil('a later record', async () => (await endOf(to, 'unchanged')) === end);
    }
    assert.equal(await endOf(to, 'changed'), 1);

    await setDelay(from, 'changed', initialMs);
    assert.deepEqual(await target.values('changed', { count: 2 }), ['visible', 'hidden']);
  });
}

test('fetching pending records requires CLUSTER_ACTION, and a mirror without it rejects the topic', async (context) => {
  const guarded = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' };
  const { source, target, from, to } = await twoBrokers(context, guarded);
  await source.createTopic('delayed', { configs: delayed });
  await source.createTopic('orders');
  for (const topic of ['delayed', 'orders']) await source.produce(topic, ['one']);
  const fetchFrom = async (fetchOffset: number, withDelayed: boolean, maxWaitMs = 0) => {
    const topics = [{ topic: 'delayed', topicId: '', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const leader = await from.leaderOf('delayed', 0);
    const request = { maxWaitMs, minBytes: 1, withDelayed, topics };
    const { responses } = await from.callNode(leader, apis.fetch, request, { maxVersion: 12, lane: `wait ${maxWaitMs}` });
    const { errorCode, records } = responses[0]?.partitions[0] ?? assert.fail('no partition in the response');
    return [errorCode, (records?.length ?? 0) > 0];
  };
  assert.deepEqual(await fetchFrom(0, true), [ErrorCode.NONE, true]);
  assert.deepEqual(await fetchFrom(0, false), [ErrorCode.NONE, false]);

  // Revoke the permission while a fetch is waiting for the next record.
  const waiting = fetchFrom(1, true, 20_000);
  const onCluster = { resourceType: 'CLUSTER', resourceName: 'kafka-cluster', patternType: 'LITERAL' } as const;
  const everybody = { ...onCluster, principal: 'User:*', host: '*' };
  await createAcls(from, [
    { ...everybody, operation: 'ALL', permission: 'ALLOW' },
    { ...everybody, operation: 'CLUSTER_ACTION', permission: 'DENY' },
  ]);
  await source.produce('delayed', ['two']);
  assert.deepEqual(await waiting, [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, false]);
  assert.deepEqual(await fetchFrom(0, true), [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, false]);
  const latest = [{ topic: 'delayed', partition: 0, at: 'latest' as const }];
  await assert.rejects(listOffsets(from, latest, { withDelayed: true }), /not authorized for this cluster operation/);

  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await retryUntil('the copy of orders', isCopied(from, to, 'orders'));
  await retryUntil('the reason', () => Promise.resolve(/topic delayed has .* needs CLUSTER_ACTION/.test(target.logs())));
  assert.equal((await listOffsets(to, latest, { withDelayed: true }))[0]?.offset, 0);
});

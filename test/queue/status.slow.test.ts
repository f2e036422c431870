/** Tests a queue's counts in the CLI, the console API and the metrics, before workers have fetched and with a broker down. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterShareOffsets, apis, createAcls, deleteRecords, describeShareBacklog, ShareConsumer } from '@jackdaw/client';
import type { GroupDetail, GroupRow, Page } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { configureGroup, createQueue } from './jobs.ts';
import { runJackdaw } from './run-jackdaw.ts';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: 3, config: { 'admin.port': 0 } });
});
after(() => cluster.stop());

const plain = { repeating: 0, paused: false, ordered: false };

async function statusOf(args: string): Promise<{ code: number | null; counts: object }> {
  const { code, stdout, stderr } = await runJackdaw(cluster, `queue status -o json ${args}`);
  const [{ unknown: _unknown, ...counts } = assert.fail(stderr)] = JSON.parse(stdout) as { unknown: unknown }[];
  return { code, counts };
}

async function rowOf(groupId: string, brokerId = 1): Promise<GroupRow | undefined> {
  return (await ApiClient.of(cluster, brokerId).get<Page<GroupRow>>('/groups')).items.find(({ id }) => id === groupId);
}

async function metricLag(group: string): Promise<number> {
  const pages = cluster.brokers.map(async ({ broker }) => (await fetch(`http://127.0.0.1:${broker?.adminPort}/metrics`)).text());
  const series = (await Promise.all(pages))
    .join('\n')
    .matchAll(new RegExp(`^jackdaw_share_group_lag\\{group="${group}".* (\\S+)$`, 'gm'));
  return Array.from(series, ([, value]) => Number(value)).reduce((sum, lag) => sum + lag, 0);
}

test('partitions that no worker has fetched from count toward the lag everywhere', async () => {
  await createQueue(cluster, 'images', { partitions: 3 });
  await cluster.createTopic('dlq.images.redrive');
  await cluster.createTopic('images.schedule', { configs: { 'jackdaw.schedule.enable': 'true' } });
  await cluster.produce(
    'images',
    Array.from({ length: 30 }, (_unused, i) => ({ partition: i % 3, value: 'job' })),
  );
  const headers = Object.entries({ 'deliver-after': '1h', 'deliver-to': 'images' }).map(([key, value]) => ({ key, value }));
  await cluster.produce(
    'images.schedule',
    ['a', 'b'].map((value) => ({ value, headers })),
  );
  const counts = { name: 'images', waiting: 30, inFlight: 0, delayed: 2, dead: 0, lag: 30, workers: 0, ...plain };
  assert.deepEqual(await statusOf(''), { code: 0, counts });

  // A heartbeat initializes the group's partitions, but only a fetch gives them a start offset.
  const client = await cluster.client();
  const heartbeat = { groupId: 'images', memberId: 'idle', memberEpoch: 0, rackId: null, subscribedTopicNames: ['images'] };
  await cluster.waitFor('the member has joined', async () => {
    const coordinator = await client.coordinatorOf('group', 'images');
    return (await client.callNode(coordinator, apis.shareGroupHeartbeat, heartbeat)).errorCode === 0;
  });
  const api = ApiClient.of(cluster);
  await cluster.waitFor('the metrics have the lag', async () => (await metricLag('images')) === 30);
  await cluster.waitFor('the list has the lag', async () => (await rowOf('images'))?.lag === 30);
  await cluster.waitFor('the page has the lag', async () => (await api.get<GroupDetail>('/groups/images')).lag === 30);
  assert.match((await runJackdaw(cluster, 'group describe images -o json')).stdout, /"totalLag": 30/);
});

test('jobs that retention has deleted do not count toward the lag', async () => {
  const client = await cluster.client();
  await cluster.createTopic('expired');
  await cluster.produce('expired', ['a', 'b', 'c']);
  await alterShareOffsets(client, 'expired', [{ topic: 'expired', partition: 0, offset: 0 }]);
  await deleteRecords(client, [{ topic: 'expired', partition: 0, beforeOffset: 2 }]);
  await cluster.waitFor('the list has the lag', async () => (await rowOf('expired'))?.lag === 1);
  await cluster.waitFor('the metrics have the lag', async () => (await metricLag('expired')) === 1);
  assert.equal((await ApiClient.of(cluster).get<GroupDetail>('/groups/expired')).lag, 1);
});

test('acquired jobs are in flight, and rejected ones are dead', async () => {
  await createQueue(cluster, 'mails');
  await cluster.produce('mails', ['a', 'b', 'c', 'd', 'e']);
  const options = { groupId: 'mails', topics: ['mails'], acquireMode: 'record_limit', maxPollRecords: 3 } as const;
  const worker = new ShareConsumer(await cluster.client(), options);
  const jobs = await worker.poll(20_000);
  await worker.acknowledge(jobs.slice(0, 1), 'reject');
  await cluster.waitFor('the job is archived', async () => (await metricLag('mails')) === 4);
  const counts = { name: 'mails', waiting: 2, inFlight: 2, delayed: 0, dead: 1, lag: 4, workers: 1, ...plain };
  assert.deepEqual(await statusOf('mails'), { code: 0, counts });
  await worker.close();
});

test('before its first fetch, the lag of a group follows its offset reset', async () => {
  await cluster.createTopic('history');
  await cluster.produce('history', [{ value: 'old', timestamp: Date.now() - 7_200_000 }, 'new']);
  for (const [reset, lag] of [
    ['latest', 0],
    ['by_duration:PT1H', 1],
    ['earliest', 2],
  ] as const) {
    await configureGroup(cluster, 'readers', { 'share.auto.offset.reset': reset });
    await cluster.waitFor(`the lag is ${lag}`, async () => {
      const [backlog] = await describeShareBacklog(await cluster.client(), 'readers', [{ topic: 'history', partition: 0 }]);
      return backlog?.lag === lag;
    });
  }
});

test('the counts of an offline partition are unknown, and the others are still shown', async () => {
  await cluster.createTopic('fragile', { replicationFactor: 1 });
  await cluster.createTopic('dlq.fragile');
  await alterShareOffsets(await cluster.client(), 'fragile', [{ topic: 'fragile', partition: 0, offset: 0 }]);
  const leader = await cluster.waitForLeader('fragile', 0);
  await cluster.broker(leader).stop();
  const counts = { name: 'fragile', waiting: null, inFlight: null, delayed: 0, dead: 0, lag: null, workers: 0, ...plain };
  assert.deepEqual(await statusOf('fragile --timeout 2s'), { code: 4, counts });
  const survivor = (leader % 3) + 1;
  await cluster.waitFor('the list names the partition', async () => (await rowOf('fragile', survivor))?.offline === 1);
  assert.equal((await ApiClient.of(cluster, survivor).get<GroupDetail>('/groups/fragile')).lag, null);
});

test('a queue whose dead-letter topic is hidden by ACLs is listed, with an unknown count', async (context) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' };
  const secured = await startCluster({ config });
  context.after(() => secured.stop());
  assert.equal((await runJackdaw(secured, 'queue create jobs')).code, 0);
  const deny = { patternType: 'LITERAL', principal: 'User:ANONYMOUS', host: '*', operation: 'ALL', permission: 'DENY' } as const;
  await createAcls(await secured.client(), [{ ...deny, resourceType: 'TOPIC', resourceName: 'dlq.jobs' }]);
  await secured.waitFor('the count is unknown', async () => {
    const { code, stderr } = await runJackdaw(secured, 'queue status');
    return code === 4 && stderr.includes('jobs: DEAD unknown');
  });
});

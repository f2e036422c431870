/** Tests what a promotion waits for, what it refuses, and how an operator accepts that. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  alterConfigs,
  alterMirrorTopics,
  alterShareOffsets,
  apis,
  commitOffsets,
  createAcls,
  describeConfigs,
  TransactionalProducer,
  type Cluster,
} from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { mirrorStatus } from '@jackdaw/mirror';
import { Queue } from '@jackdaw/queue';
import { allow } from '../security/tenants.ts';
import { migration, setConfigs } from './commands.ts';
import { mirror, recordsOf } from './two-clusters.ts';

const open = { config: { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' } };
const orders = { topic: 'orders', partition: 0 };

/** Adds a member to the group `billing`, and returns a function that removes it. */
async function joinBilling(cluster: Cluster): Promise<() => Promise<unknown>> {
  await commitOffsets(cluster, 'billing', { offsets: [{ ...orders, offset: 0 }] });
  const member = { groupId: 'billing', memberId: 'member' };
  const coordinator = await cluster.coordinatorOf('group', 'billing');
  const subscription = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
  await cluster.callNode(coordinator, apis.consumerGroupHeartbeat, { ...member, ...subscription, memberEpoch: 0 });
  return () => cluster.callNode(coordinator, apis.consumerGroupHeartbeat, { ...member, memberEpoch: -1 });
}

async function beginTransaction(cluster: Cluster): Promise<TransactionalProducer> {
  const producer = await TransactionalProducer.open(cluster, { transactionalId: 'shop' });
  producer.begin();
  await producer.send({ ...orders, value: 'in a transaction' });
  return producer;
}

function untilProblem(to: Cluster, pattern: RegExp): Promise<true> {
  return retryUntil(`the problem ${pattern.source}`, async () =>
    (await mirrorStatus(to, 'old')).problems.some(({ message }) => pattern.test(message)),
  );
}

async function groupConfigsOf(cluster: Cluster, name: string): Promise<string[]> {
  const [described] = await describeConfigs(cluster, [{ type: 'group', name }]);
  return (described?.entries ?? []).flatMap((one) => (one.source === 'group' ? [`${one.name}=${one.value}`] : [])).sort();
}

test('the brokers wait for an open transaction and a running consumer before they promote (G5)', async (context) => {
  const { source, from, to, untilComplete } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  const [leave, producer] = [await joinBilling(from), await beginTransaction(from)];
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await alterMirrorTopics(to, 'old', 'promote', ['orders']);
  await untilProblem(to, /waiting: the source has an open transaction in orders-0/);
  await producer.commit();
  await untilProblem(to, /waiting: group billing still has members at the source \(group-active\)/);
  assert.equal((await mirrorStatus(to, 'old')).topics[0]?.state, 'draining');
  await leave();
  await retryUntil('the promotion', async () => (await mirrorStatus(to, 'old')).promoted.length === 1);
  assert.match((await recordsOf(to, 'orders')).join(), /in a transaction/);
});

test('one run lists all obstacles, and --accept overrides exactly those that it names', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context, open);
  await source.createTopic('orders', { partitions: 1 });
  await joinBilling(from);
  const producer = await beginTransaction(from);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  await createAcls(from, [allow('someone', 'DESCRIBE', 'CLUSTER:kafka-cluster')]);
  const { text } = await expect('promote old', 1, /nothing was promoted/);
  assert.deepEqual(new Set(text.match(/^[\w-]+(?=: .*\n {2}remedy)/gm)), new Set(['hidden', 'transaction', 'group-active']));
  const [, codes = ''] = /--accept (\S+)$/m.exec(text) ?? [];
  await expect('promote old --timeout 1s --accept hidden,transaction', 1, /^group-active: /m);
  await expect(`promote old --accept ${codes}`, 0, /orders +open to clients/);
  await producer.abort();
});

test('promote exits with 4 if its last check cannot read the source', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context, open);
  await source.createTopic('orders', { partitions: 1 });
  await beginTransaction(from);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilComplete();
  // The accepted transaction keeps the topic in the state `finishing` for a while, in which the mirror describes no configs.
  const promotion = expect('promote old --accept transaction', 4, /cannot read topic orders at the source/, /may differ/);
  await retryUntil('the last step', async () => (await mirrorStatus(to, 'old')).topics[0]?.state === 'finishing');
  await createAcls(from, [allow('ANONYMOUS', 'READ', 'TOPIC:orders')]);
  await promotion;
});

test("a share group's configs are followed until its topic and its dead-letter topic are promoted", async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  await source.createTopic('orders', { partitions: 1 });
  await source.createTopic('payments', { partitions: 1 });
  await source.createTopic('dlq.failed', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  await alterShareOffsets(
    from,
    'workers',
    [orders, { ...orders, topic: 'payments' }].map((one) => ({ ...one, offset: 0 })),
  );
  const deadLetters = 'errors.deadletterqueue.topic.name';
  await setConfigs(from, 'group', 'workers', { [deadLetters]: 'dlq.failed', 'share.isolation.level': 'read_committed' });
  await setConfigs(to, 'group', 'workers', { 'share.auto.offset.reset': 'earliest' });
  await expect(`create old --source ${source.bootstrapServers} --topic orders,payments`, 0, /including .*: dlq\.failed/);
  await setConfigs(to, 'mirror', 'old', { 'promotion.idle.ms': '0', 'refresh.interval.ms': '200' });
  await untilComplete();
  assert.equal((await groupConfigsOf(to, 'workers')).length, 3);
  await alterConfigs(from, { type: 'group', name: 'workers' }, [
    { key: 'share.isolation.level', operation: 'delete', value: null },
  ]);

  await expect('promote old orders', 1, /^companions: share group workers writes its dead letters to dlq\.failed/m);
  await expect('promote old orders dlq.failed', 0);
  assert.deepEqual(await groupConfigsOf(to, 'workers'), [`${deadLetters}=dlq.failed`, 'share.auto.offset.reset=earliest']);
  await setConfigs(to, 'group', 'workers', { [deadLetters]: '' });
  await expect('promote old', 0);
  assert.equal((await groupConfigsOf(to, 'workers'))[0], `${deadLetters}=`);
});

test('groups without offsets and classic groups keep their configs, but other queues stay behind', async (context) => {
  const { source, from, to, expect, untilComplete } = await migration(context);
  for (const topic of ['orders', 'payments']) await source.createTopic(topic, { partitions: 1 });
  const queue = new Queue('mail', { brokers: source.bootstrapServers });
  await queue.create();
  await queue.close();
  await commitOffsets(from, 'billing', { offsets: [{ ...orders, offset: 0 }] });
  const reset = 'share.auto.offset.reset';
  await setConfigs(from, 'group', 'billing', { 'consumer.session.timeout.ms': '50000' });
  await setConfigs(from, 'group', 'workers', { [reset]: 'earliest' });
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers, topics: 'orders,payments' });
  await untilComplete();
  await expect('promote old orders', 0);
  assert.deepEqual(await groupConfigsOf(to, 'workers'), [`${reset}=earliest`]);
  assert.deepEqual(await groupConfigsOf(to, 'billing'), ['consumer.session.timeout.ms=50000']);

  await setConfigs(to, 'group', 'workers', { [reset]: 'latest' });
  await setConfigs(from, 'group', 'late', { [reset]: 'earliest' });
  await expect('promote old', 0, /group workers has configs that differ here/);
  assert.deepEqual(await groupConfigsOf(to, 'workers'), [`${reset}=latest`]);
  assert.deepEqual(await groupConfigsOf(to, 'late'), [`${reset}=earliest`]);
  assert.deepEqual(await groupConfigsOf(to, 'mail'), []);
});

test("a group's configs that the mirror may not read are an obstacle, unless the group has none", async (context) => {
  const { source, from, to, expect } = await migration(context, open);
  await source.createTopic('orders', { partitions: 1 });
  await commitOffsets(from, 'billing', { offsets: [{ ...orders, offset: 0 }] });
  await alterShareOffsets(from, 'workers', [{ ...orders, offset: 0 }]);
  await setConfigs(from, 'group', 'workers', { 'share.auto.offset.reset': 'earliest' });
  await createAcls(from, [allow('ANONYMOUS', 'DESCRIBE', 'GROUP:billing'), allow('ANONYMOUS', 'DESCRIBE', 'GROUP:workers')]);
  await mirror(to, { 'bootstrap.servers': source.bootstrapServers });
  await untilProblem(to, /configs of group workers/);
  const { text } = await expect(
    'promote old --timeout 2s',
    1,
    /^group-config: .*workers: .*needs DESCRIBE_CONFIGS on that group/m,
  );
  assert.doesNotMatch(text, /billing/);
  await expect('promote old --accept group-config', 0);
});

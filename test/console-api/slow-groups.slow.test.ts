/** Tests that a group which works through one partition at a time is reported as slow, and that nothing suggests a skip. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { commitOffsets } from '@jackdaw/client';
import type { Attention } from '@jackdaw/console';
import { retryUntil, until } from '@jackdaw/harness';
import { apis } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { Kafka, logLevel } from 'kafkajs';
import { runJackdaw } from '../queue/run-jackdaw.ts';
import { ApiClient } from './api-client.ts';

const stuckAfterMs = 3_000;
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ config: { 'admin.port': 0 } });
});
after(() => cluster.stop());

async function createBacklog(topic: string): Promise<void> {
  await cluster.createTopic(topic, { partitions: 2 });
  const timestamp = Date.now() - 3_600_000;
  await cluster.produce(
    topic,
    Array.from({ length: 4_000 }, (_none, i) => ({ partition: i % 2, value: 'order', timestamp })),
  );
}

async function attentionFor(groupId: string) {
  const { stalledGroups } = await ApiClient.of(cluster).get<Attention>(`/attention?stuckAfterMs=${stuckAfterMs}`);
  return stalledGroups?.items.find(({ id }) => id === groupId);
}

test('a kafkajs group is slow while it works through one partition, and stuck once it stops', async (context) => {
  await createBacklog('orders');
  const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: 'billing', sessionTimeout: 120_000 });
  let finishRecord = (): void => undefined;
  let isEnding = false;
  context.after(async () => {
    isEnding = true;
    finishRecord();
    await consumer.disconnect();
  });
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  const eachMessage = (): Promise<void> => (isEnding ? Promise.resolve() : new Promise((resolve) => (finishRecord = resolve)));
  await consumer.run({ autoCommitThreshold: 1, eachMessage });

  // The consumer must also make progress while a check runs, which can take longer than `stuckAfterMs`.
  const working = setInterval(() => finishRecord(), 100);
  context.after(() => clearInterval(working));
  await retryUntil('the slow group', async () => {
    const group = await attentionFor('billing');
    assert.deepEqual([group?.isSlow, group?.hasMembers, group?.partitions], [true, true, []]);
    const { stderr } = await runJackdaw(cluster, `group describe billing --stuck-after ${stuckAfterMs}ms`);
    assert.match(stderr, /billing is slow: .* have left orders-\d waiting/);
    assert.doesNotMatch(stderr, /stuck|peek/);
    return true;
  });
  clearInterval(working);
  await until('the stuck group', async () => ((await attentionFor('billing'))?.partitions.length ?? 0) > 0);
});

test('a group with the consumer protocol is slow too', async () => {
  await createBacklog('parcels');
  const client = await cluster.client();
  const [groupId, memberId] = ['shipping', 'member'];
  let memberEpoch = 0;
  const join = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['parcels'], topicPartitions: [] };
  let offset = 0;
  await retryUntil('the slow group', async () => {
    const heartbeat = { groupId, memberId, memberEpoch, ...(memberEpoch === 0 && join) };
    const response = await client.callNode(await client.coordinatorOf('group', groupId), apis.consumerGroupHeartbeat, heartbeat);
    assert.equal(response.errorCode, 0);
    ({ memberEpoch } = response);
    await commitOffsets(client, groupId, {
      member: { memberId, generationId: memberEpoch, groupInstanceId: null },
      offsets: [{ topic: 'parcels', partition: 0, offset: ++offset }],
    });
    return (await attentionFor(groupId))?.isSlow;
  });
});

test('a group is not stuck in a topic that it never commits, unless it has committed nothing at all', async () => {
  for (const topic of ['rides', 'changelog']) await cluster.createTopic(topic, { partitions: 1 });
  for (const topic of ['rides', 'changelog']) await cluster.produce(topic, ['record']);
  const client = await cluster.client();
  const join = {
    memberId: 'member',
    rebalanceTimeoutMs: 60_000,
    subscribedTopicNames: ['rides', 'changelog'],
    topicPartitions: [],
  };
  await commitOffsets(client, 'stats', { offsets: [{ topic: 'rides', partition: 0, offset: 1 }] });
  for (const groupId of ['stats', 'blocked']) {
    const coordinator = await client.coordinatorOf('group', groupId);
    assert.equal(
      (await client.callNode(coordinator, apis.consumerGroupHeartbeat, { ...join, groupId, memberEpoch: 0 })).errorCode,
      0,
    );
  }
  await until('the blocked group', async () => (await attentionFor('blocked'))?.hasMembers === true);
  assert.equal(await attentionFor('stats'), undefined);
});

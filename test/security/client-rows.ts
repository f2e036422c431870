/** The rows of the privilege table about clients, their telemetry and their use of topics. */
import assert from 'node:assert/strict';
import { apis, describeTopicUsage, GroupConsumer, listClients, listMetricsSubscriptions } from '@jackdaw/client';
import type { ClientDetails, ClientPage, TopicUsagePage } from '@jackdaw/console';
import { ErrorCode } from '@jackdaw/protocol';
import { metricsData, producerMetrics } from '../telemetry/payloads.ts';
import { allow, type Tenants, type User } from './tenants.ts';

const resource = { type: 'client-metrics', name: 'all' } as const;
const clientInstanceId = 'sharedSharedSharedShaA';
/** A new connection, because the brokers offered no telemetry when the others were opened. */
const options = { lane: 'telemetry' };

async function push(user: User, retries: number, terminating: boolean): Promise<void> {
  const { subscriptionId } = await user.kafka.callNode(1, apis.getTelemetrySubscriptions, { clientInstanceId }, options);
  const metrics = metricsData(producerMetrics(1, retries, 0));
  const body = { clientInstanceId, subscriptionId, terminating, compressionType: 0, metrics };
  assert.equal((await user.kafka.callNode(1, apis.pushTelemetry, body, options)).errorCode, ErrorCode.NONE);
}

export const clientRows: Record<string, (tenants: Tenants) => Promise<void>> = {
  'Create, change or list client metrics subscriptions': async ({ red, ops, settle }) => {
    assert.equal(await red.alter(resource, { metrics: '*' }), 'CLUSTER_AUTHORIZATION_FAILED');
    assert.equal(await ops.alter(resource, { metrics: '*' }), 'NONE');
    await settle();
    await assert.rejects(listMetricsSubscriptions(red.kafka), { codeName: 'CLUSTER_AUTHORIZATION_FAILED' });
    assert.equal((await listMetricsSubscriptions(ops.kafka)).length, 1);
  },

  'Get a subscription, and push metrics': async ({ red, blue, ops, cluster, settle }) => {
    assert.equal(await ops.alter(resource, { metrics: '*' }), 'NONE');
    await settle();
    await push(red, 7, false);
    await push(blue, 1_000, true);
    const hasOwnMetrics = async (): Promise<boolean> =>
      (await listClients(red.kafka)).clients.some(({ retries }) => retries === 7);
    await cluster.waitFor("red's metrics", hasOwnMetrics);
  },

  'List clients and their metrics': async ({ red, blue, grant, revoke }) => {
    await listClients(red.kafka);
    const usersOf = (clients: readonly { user: string }[]): string[] => [...new Set(clients.map(({ user }) => user))];
    const own = await listClients(blue.kafka);
    assert.deepEqual([usersOf(own.clients), own.isOwnOnly], [['User:blue'], true]);
    assert.deepEqual((await listClients(blue.kafka, { user: 'User:red' })).clients, []);
    assert.deepEqual(usersOf((await blue.console.get<ClientPage>('/clients')).items), ['User:blue']);
    const path = `/clients/metrics?clientId=${own.clients[0]?.clientId}&user=User:red`;
    assert.deepEqual((await blue.console.get<ClientDetails>(path)).clients, []);
    const acl = allow('blue', 'DESCRIBE', 'CLUSTER:kafka-cluster');
    await grant(acl);
    assert.deepEqual(usersOf((await blue.console.get<ClientDetails>(path)).clients), ['User:red']);
    await revoke(acl);
    assert.deepEqual((await blue.console.get<ClientDetails>(path)).clients, []);
  },

  "List a topic's producers and readers, and unused topics": async ({ red, blue, grant, revoke, settle }) => {
    const topic = 'red.usage';
    assert.equal(await red.createTopic(topic), 'NONE');
    await settle();
    await red.produce(topic, 'one');
    const consumer = new GroupConsumer(red.kafka, {
      groupId: 'red.usage',
      topics: [topic],
      autoOffsetReset: 'earliest',
      autoCommit: false,
    });
    const seenBy = async ({ console }: User): Promise<string[]> => {
      const { items } = await console.get<TopicUsagePage>(`/topics/${topic}/usage`);
      return items.map(({ role, kind, user, name }) => `${role} ${user ?? name ?? kind}`).sort();
    };
    const everyone = ['producer User:red', 'reader User:red', 'reader red.usage'];
    try {
      while ((await consumer.poll(200)).length === 0);
      assert.deepEqual(await seenBy(red), everyone);
      for (const names of [[topic], null]) assert.equal((await describeTopicUsage(blue.kafka, names)).topics.has(topic), false);
      assert.equal(await blue.console.errorOf('GET', `/topics/${topic}/usage`), '404 UNKNOWN_TOPIC_OR_PARTITION');

      const acls = [allow('blue', 'DESCRIBE', `TOPIC:${topic}`), allow('blue', 'DESCRIBE', 'CLUSTER:kafka-cluster')] as const;
      await grant(acls[0]);
      // A fetch that is denied is not a use.
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }];
      const { topicId } = await red.kafka.topic(topic);
      const fetch = { maxWaitMs: 0, minBytes: 0, maxBytes: 1_000, topics: [{ topic, topicId, partitions }] };
      const { responses } = await blue.kafka.callNode(1, apis.fetch, fetch);
      assert.equal(responses[0]?.partitions[0]?.errorCode, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      assert.deepEqual(await seenBy(blue), ['producer hidden', 'reader hidden']);
      const hidden = (await describeTopicUsage(blue.kafka, [topic])).topics.get(topic);
      assert.deepEqual([hidden?.unusedMs, hidden?.users.map(({ bytesPerSecond }) => bytesPerSecond)], [0, [null, null]]);
      assert.deepEqual(hidden?.dependents, [{ kind: 'hidden', name: null }]);
      const own = (await describeTopicUsage(red.kafka, [topic])).topics.get(topic);
      assert.deepEqual(own?.dependents, [{ kind: 'group', name: 'red.usage' }]);
      await grant(acls[1]);
      assert.deepEqual(await seenBy(blue), everyone);
      await revoke(...acls);
    } finally {
      await consumer.close();
    }
  },
};

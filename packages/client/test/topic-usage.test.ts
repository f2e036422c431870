/** Tests how the brokers' reports of a topic's usage are merged, above all when one of them is missing. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { ApiKey, topicDependentKinds, type DescribeTopicUsageResponse } from '@jackdaw/protocol';
import { describeTopicUsage, explainUnobserved, type UsageReport } from '../src/admin/topic-usage.ts';
import { Cluster } from '../src/cluster.ts';
import { startFakeBroker, type FakeBroker } from './fake-broker.ts';

type Topic = DescribeTopicUsageResponse['topics'][number];
type Response = Pick<DescribeTopicUsageResponse, 'brokerIds' | 'observedMs' | 'topics'>;

const orders: Topic = {
  name: 'orders',
  topicId: 'ordersOrdersOrdersOrdA',
  observedMs: 9_000,
  unusedMs: 9_000,
  users: [],
  dependents: [],
};
const idle: Response = { brokerIds: [1, 2], observedMs: 9_000, topics: [orders] };

/** Asks one fake broker for each response. Null stands for a broker of Apache Kafka, which lacks the API. */
async function reportOf(context: TestContext, responses: readonly (Response | null)[]): Promise<UsageReport> {
  const brokers: FakeBroker[] = [];
  for (const response of responses) {
    const apiKeys = [
      { apiKey: ApiKey.Produce, minVersion: 3, maxVersion: 12 },
      { apiKey: ApiKey.Metadata, minVersion: 0, maxVersion: 12 },
      { apiKey: ApiKey.DescribeCluster, minVersion: 0, maxVersion: 2 },
      ...(response === null ? [] : [{ apiKey: ApiKey.DescribeTopicUsage, minVersion: 0, maxVersion: 0 }]),
    ];
    const broker = await startFakeBroker(({ header: { apiKey }, respond }) => {
      const nodes = brokers.map(({ port }, i) => ({ nodeId: i + 1, brokerId: i + 1, host: '127.0.0.1', port }));
      const common = { errorCode: 0, throttleTimeMs: 0, brokers: nodes, clusterId: 'fake', controllerId: 1, topics: [] };
      respond({ ...common, apiKeys, ...(apiKey === ApiKey.DescribeTopicUsage && response) });
      return true;
    });
    brokers.push(broker);
    context.after(() => broker.close());
  }
  const cluster = await Cluster.connect({ bootstrapServers: brokers[0]?.address ?? '' });
  context.after(() => cluster.close());
  return await describeTopicUsage(cluster, ['orders']);
}

test("a client's rates are added up, and the shortest times count", async (context) => {
  const user = {
    isProducer: true,
    kind: 0,
    name: null,
    principal: 'User:shop',
    clientId: 'checkout',
    address: '10.0.0.1',
    softwareName: null,
    softwareVersion: null,
  };
  const group = { ...user, isProducer: false, kind: 3, name: 'billing', bytesPerSecond: Number.NaN, idleMs: 0 };
  const report = await reportOf(context, [
    { ...idle, topics: [{ ...orders, unusedMs: 3_000, users: [group, { ...user, bytesPerSecond: 100, idleMs: 5_000 }] }] },
    {
      ...idle,
      observedMs: 8_000,
      topics: [{ ...orders, observedMs: 7_000, users: [{ ...user, bytesPerSecond: 20, idleMs: 6_000 }] }],
    },
  ]);
  const { observedMs, unusedMs, users } = report.topics.get('orders') ?? assert.fail();
  assert.deepEqual([report.observedMs, observedMs, unusedMs], [8_000, 7_000, 3_000]);
  assert.deepEqual(
    users.map(({ role, kind, bytesPerSecond, idleMs }) => `${role} ${kind} ${bytesPerSecond} ${idleMs}`),
    ['producer client 120 5000', 'reader group null 0'],
  );
  assert.equal(explainUnobserved(report, 8_000), null);
  assert.match(explainUnobserved(report, 20_000) ?? '', /unused for 20 s, .* only the 8 s since .* retry in 12 s$/);
});

test('Apache Kafka is reported as unsupported', async (context) => {
  await assert.rejects(reportOf(context, [null, null]), { name: 'UnsupportedError', message: /^Apache Kafka does not record/ });
});

test('a broker that the client was not told about makes every topic unobserved', async (context) => {
  const report = await reportOf(context, [idle, { ...idle, brokerIds: [1, 2, 3] }]);
  assert.deepEqual([report.observedMs, report.topics.get('orders')?.unusedMs, report.unreachableBrokers], [0, 0, [3]]);
  assert.match(explainUnobserved(report, 1_000) ?? '', /no response from broker 3/);
});

test('a topic is unobserved if a broker lacks it, or has another one of that name', async (context) => {
  for (const topics of [[], [{ ...orders, topicId: 'anotherAnotherAnotherA' }]]) {
    const report = await reportOf(context, [idle, { ...idle, topics }]);
    const { observedMs, unusedMs } = report.topics.get('orders') ?? assert.fail();
    assert.deepEqual([report.observedMs, observedMs, unusedMs], [9_000, 0, 0]);
  }
});

test('dependents are merged, and an unknown kind is kept unnamed', async (context) => {
  const queue = { kind: topicDependentKinds.indexOf('queue'), name: 'orders' };
  const withDependents = (...dependents: Topic['dependents']) => ({
    ...idle,
    topics: [{ ...orders, dependents }],
  });
  const report = await reportOf(context, [withDependents({ kind: 100, name: 'new' }, queue), withDependents(queue), idle]);
  assert.deepEqual(report.topics.get('orders')?.dependents, [
    { kind: 'queue', name: 'orders' },
    { kind: 'omitted', name: null },
  ]);
});

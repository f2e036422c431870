/** Tests the audit topic's creation, its retention, its outages, and searches of it. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  alterConfigs,
  apis,
  createAcls,
  createTopics,
  deleteTopics,
  describeConfigs,
  redriveLogConfigs,
  redriveLogOf,
  searchAuditTrail,
  type AuditQuery,
} from '@jackdaw/client';
import { makeDirectory, retryUntil } from '@jackdaw/harness';
import { auditTopic, ErrorCode } from '@jackdaw/protocol';
import { startCluster, type ClusterOptions, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { allow } from './tenants.ts';

const enabled = { 'jackdaw.audit.topic.enable': true };
const permissive = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': true };

async function start(context: TestContext, options: ClusterOptions): Promise<TestCluster> {
  const cluster = await startCluster(options);
  context.after(() => cluster.stop());
  return cluster;
}

async function search(cluster: TestCluster, query: Partial<AuditQuery> = {}) {
  return await searchAuditTrail(await cluster.client(), { limit: 10_000, ...query });
}

function expectAction(cluster: TestCluster, resource: string, action: string): Promise<true> {
  return retryUntil(
    `${action} of ${resource}`,
    async () => (await search(cluster, { resource }))?.events.some((event) => event.action === action) || undefined,
  );
}

test("a user's topic of the same name stays ordinary until deleted, and retention follows the config", async (context) => {
  const directory = makeDirectory('audit');
  let cluster = await start(context, { directory, topics: [auditTopic] });
  assert.match(cluster.logs(), /audit event .*"action":"CreateTopics"/);
  await cluster.stop();

  cluster = await start(context, { directory, config: { ...enabled, ...permissive } });
  await cluster.createTopic('early');
  await cluster.produce(auditTopic, ['mine']);
  assert.deepEqual([await cluster.values(auditTopic), await search(cluster)], [['mine'], null]);
  await deleteTopics(await cluster.client(), [auditTopic]);
  await retryUntil('the trail to need an ACL', () => assert.rejects(search(cluster), /authoriz/i).then(() => true));
  await createAcls(await cluster.client(), [allow('ANONYMOUS', 'READ', `TOPIC:${auditTopic}`)]);
  await expectAction(cluster, 'early', 'CreateTopics');
  await cluster.createTopic('last');
  await cluster.broker(1).stop();
  await cluster.stop();

  const open = { 'authorizer.class.name': '', 'jackdaw.anonymous.clients.allowed': true };
  cluster = await start(context, { directory, config: { ...enabled, ...open, 'jackdaw.audit.retention.ms': -1 } });
  await expectAction(cluster, 'last', 'CreateTopics');
  await expectAction(cluster, auditTopic, 'IncrementalAlterConfigs');
  const [described] = await describeConfigs(await cluster.client(), [{ type: 'topic', name: auditTopic }], {
    keys: ['retention.ms'],
  });
  assert.equal(described?.entries[0]?.value, '-1');
});

test('a change succeeds while the audit topic is offline, and is recorded when it returns', async (context) => {
  const cluster = await start(context, {
    brokers: 3,
    topics: ['orders'],
    config: { ...enabled, 'offsets.topic.replication.factor': 1 },
  });
  await expectAction(cluster, 'orders', 'CreateTopics');
  const leader = cluster.broker(await cluster.waitForLeader(auditTopic, 0));
  await leader.stop();
  const change = { key: 'retention.ms', value: '5000', operation: 'set' } as const;
  assert.equal((await alterConfigs(await cluster.client(), { type: 'topic', name: 'orders' }, [change])).error, undefined);
  await leader.start();
  await expectAction(cluster, 'orders', 'IncrementalAlterConfigs');
});

test('a search pages through small and large events without gaps, and selects by time', async (context) => {
  const cluster = await start(context, { config: { ...enabled, ...permissive, 'super.users': 'User:ANONYMOUS' } });
  const client = await cluster.client();
  // The topic must not inherit a cluster default that would block its writes.
  const configs = ['message.max.bytes', 'max.decompressed.message.bytes'].map((name) => ({
    name,
    value: '100',
    configOperation: 0,
  }));
  const { responses } = await client.callAny(apis.incrementalAlterConfigs, {
    resources: [{ resourceType: 4, resourceName: '', configs }],
    validateOnly: false,
  });
  assert.equal(responses[0]?.errorCode, 0);
  const names = Array.from({ length: 1_300 }, (_, i) => `group-${i}`);
  const usersOf = (i: number): string[] => (i < 600 ? ['a', 'b', 'c'].map((letter) => letter.repeat(900)) : ['alice']);
  await createAcls(
    client,
    names.flatMap((name, i) => usersOf(i).map((user) => allow(user, 'READ', `GROUP:${name}`))),
  );
  await expectAction(cluster, 'group-1299', 'CreateAcls');
  const found: string[] = [];
  for (let before: number | null = Infinity; before !== null;) {
    const page = await searchAuditTrail(
      client,
      { resource: 'group:*', limit: 700, before },
      { maxScannedEvents: found.length === 0 ? 300 : Infinity },
    );
    found.push(...(page?.events.map(({ resource }) => resource) ?? []));
    before = page?.next ?? null;
  }
  assert.deepEqual(found, names.toReversed());

  cluster.advanceTime('1h');
  const boundaryMs = cluster.now() - 60_000;
  await cluster.createTopic('late');
  await expectAction(cluster, 'late', 'CreateTopics');
  assert.deepEqual(
    (await search(cluster, { sinceMs: boundaryMs }))?.events.map(({ resource }) => resource),
    ['late'],
  );
  assert.equal((await search(cluster, { untilMs: boundaryMs, limit: 1 }))?.events[0]?.resource, 'group-1299');
  assert.deepEqual((await search(cluster, { sinceMs: boundaryMs + 3_600_000 }))?.events, []);
});

test('a resend in the console is recorded with its destination, and a dry run is not', async (context) => {
  const cluster = await start(context, { topics: ['orders', 'retry'], config: { ...enabled, 'admin.port': 0 } });
  for (const query of ['?dryRun=1', ''])
    await ApiClient.of(cluster).send('POST', `/topics/orders/resend${query}`, { to: 'retry' });
  await expectAction(cluster, 'orders', 'ResendRecords');
  const resends = (await search(cluster))?.events.filter(({ action }) => action === 'ResendRecords');
  assert.deepEqual(
    resends?.map(({ changes }) => changes),
    [
      [
        { name: 'to', new: 'retry' },
        { name: 'records sent', new: '0' },
      ],
    ],
  );
});

test('a job that is added in the console is recorded with its id, but not its data', async (context) => {
  const cluster = await start(context, { config: { ...enabled, 'admin.port': 0 } });
  await cluster.createQueue('mail');
  await ApiClient.of(cluster).send('POST', '/queues/mail/add', { value: '"secret"', jobId: '4711' });
  await expectAction(cluster, 'mail', 'AddJob');
  const added = (await search(cluster))?.events.find(({ action }) => action === 'AddJob');
  assert.deepEqual([added?.outcome, added?.changes], ['success', [{ name: 'jobId', new: '4711' }]]);
});

test('a read-only console records the writes that it rejects', async (context) => {
  const cluster = await start(context, { config: { ...enabled, 'admin.port': 0, 'jackdaw.console': 'read-only' } });
  assert.match(await ApiClient.of(cluster).errorOf('DELETE', '/topics/orders'), /READ_ONLY/);
  await expectAction(cluster, 'orders', 'DELETE /topics/:name');
});

test('concurrent config changes through three brokers each record the value that they replaced', async (context) => {
  const cluster = await start(context, { brokers: 3, topics: ['orders'], config: enabled });
  const client = await cluster.client();
  const alter = (nodeId: number, i: number) => {
    const configs = [{ name: 'retention.ms', value: String(1_000_000 + i), configOperation: 0 }];
    const resources = [{ resourceType: 2, resourceName: 'orders', configs }];
    return client.callNode(nodeId, apis.incrementalAlterConfigs, { resources, validateOnly: false });
  };
  await expectAction(cluster, 'orders', 'CreateTopics');
  await Promise.all([1, 2, 3, 1, 2, 3].map(alter));
  const changes = await retryUntil('all events', async () => {
    const found = (await search(cluster, { resource: 'orders' }))?.events.filter(({ action }) => action !== 'CreateTopics');
    return found?.length === 6 ? found.flatMap((event) => event.changes) : undefined;
  });
  assert.equal(new Set(changes.map(({ old }) => old).filter((old) => old !== undefined)).size, 6);
});

test('the audit topic cannot lose replicas or join a transaction', async (context) => {
  const cluster = await start(context, { brokers: 3, topics: ['orders'], config: enabled });
  const client = await cluster.client();
  await expectAction(cluster, 'orders', 'CreateTopics');
  const move = async (replicas: number[]) => {
    const topics = [{ name: auditTopic, partitions: [{ partitionIndex: 0, replicas }] }];
    const { responses } = await client.callAny(apis.alterPartitionReassignments, {
      timeoutMs: 30_000,
      allowReplicationFactorChange: true,
      topics,
    });
    return responses[0]?.partitions[0]?.errorCode;
  };
  assert.deepEqual([await move([1, 2]), await move([3, 2, 1])], [ErrorCode.INVALID_REPLICATION_FACTOR, ErrorCode.NONE]);
  const { resultsByTopicV3AndBelow: results } = await client.callAny(
    apis.addPartitionsToTxn,
    {
      v3AndBelowTransactionalId: 'billing',
      v3AndBelowProducerId: 0,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [{ name: auditTopic, partitions: [0] }],
    },
    { maxVersion: 3 },
  );
  assert.equal(results[0]?.resultsByPartition[0]?.partitionErrorCode, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  await cluster.broker(3).stop();
  await retryUntil('the topic to shrink with the cluster', async () => (await move([1, 2])) === ErrorCode.NONE || undefined);
});

test("a client's write to a redrive log is recorded under the dead-letter topic", async (context) => {
  const cluster = await start(context, { config: enabled });
  const name = redriveLogOf('dlq.jobs');
  await createTopics(await cluster.client(), [{ name, partitions: 1, replicationFactor: 1, configs: redriveLogConfigs }]);
  await cluster.produce(name, [{ key: 'id:0', value: '[[0,1]]' }]);
  await expectAction(cluster, 'dlq.jobs', 'RedriveOrDiscard');
});

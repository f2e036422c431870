/** Starts a broker that has data for every page in page-list.ts. Each subject can be deleted and created again. */
import assert from 'node:assert/strict';
import {
  alterConfigs,
  alterQuotas,
  apis,
  Cluster,
  commitOffsets,
  createAcls,
  deleteAcls,
  deleteGroups,
  deleteQueue,
  deleteTopics,
  deleteUser,
  listUsers,
  setPassword,
  TransactionalProducer,
  type Acl,
} from '@jackdaw/client';
import { makeDirectory } from '@jackdaw/harness';
import { Queue, RejectJobError, Worker } from '@jackdaw/queue';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { password } from './page-steps.ts';

export type SubjectName = 'topic' | 'group' | 'schedule' | 'queue' | 'streams' | 'client' | 'schema' | 'acl' | 'user' | 'quota';

export interface Subject {
  readonly create: () => Promise<unknown>;
  readonly remove: () => Promise<unknown>;
}

export interface FilledCluster {
  readonly cluster: TestCluster;
  readonly subjects: Readonly<Record<SubjectName, Subject>>;
  readonly stop: () => Promise<void>;
}

/** The users are `boss`, who is a super user, and `rita`, who has no ACLs. */
export async function startFilledCluster(config: Readonly<Record<string, string>> = {}): Promise<FilledCluster> {
  const source = await startCluster({ topics: ['invoices'] });
  const cluster = await startCluster({
    topics: ['ledger'],
    config: {
      'admin.port': 0,
      'admin.host': '127.0.0.1',
      'schema.registry.port': 0,
      'authorizer.class.name': 'StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss',
      'jackdaw.audit.topic.enable': true,
      'jackdaw.store.url': makeDirectory('backup'),
      'jackdaw.backup.enable': true,
      'jackdaw.backup.encryption.key': 'k'.repeat(32),
      'jackdaw.backup.interval.ms': 10_000,
      'group.streams.initial.rebalance.delay.ms': 0,
      ...config,
    },
  });
  const client = await cluster.client();
  const subjects = subjectsOf(cluster, client);
  for (const name of ['boss', 'rita']) await setPassword(client, name, password);
  for (const subject of Object.values(subjects)) await subject.create();
  const mirror = Object.entries({ 'bootstrap.servers': source.bootstrapServers, topics: 'invoices' });
  const changes = mirror.map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(client, { type: 'mirror', name: 'legacy' }, changes)).error, undefined);
  const producer = await TransactionalProducer.open(client, { transactionalId: 'payroll' });
  producer.begin();
  await producer.send({ topic: 'ledger', value: 'salary' });
  async function stop(): Promise<void> {
    await Promise.allSettled([producer.close(), subjects.client.remove()]);
    await Promise.all([cluster.stop(), source.stop()]);
  }
  return { cluster, subjects, stop };
}

function subjectsOf(cluster: TestCluster, client: Cluster): Record<SubjectName, Subject> {
  const commit = () => commitOffsets(client, 'billing', { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] });
  const registry = `http://127.0.0.1:${cluster.broker(1).broker?.registryPort}/subjects/names-value`;
  const headers = { 'content-type': 'application/json', authorization: `Basic ${btoa(`boss:${password.password}`)}` };
  const acl: Acl = {
    principal: 'User:carl',
    host: '*',
    permission: 'ALLOW',
    operation: 'READ',
    resourceType: 'TOPIC',
    resourceName: 'ledger',
    patternType: 'LITERAL',
  };
  let importer: Cluster | undefined;
  return {
    topic: {
      create: async () => {
        await cluster.createTopic('orders');
        await cluster.produce('orders', ['first order']);
        await commit();
      },
      remove: () => deleteTopics(client, ['orders']),
    },
    group: { create: commit, remove: () => deleteGroups(client, ['billing']) },
    schedule: {
      create: async () => {
        await cluster.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true' } });
        const delivery = Object.entries({ 'deliver-after': '1d', 'deliver-to': 'ledger', 'deliver-id': 'reminder' });
        await cluster.produce('later', [{ value: 'pay', headers: delivery.map(([key, value]) => ({ key, value })) }]);
      },
      remove: () => deleteTopics(client, ['later']),
    },
    queue: { create: () => createQueueWithDeadJob(cluster), remove: () => deleteQueue(client, 'mails') },
    streams: { create: () => createStreamsGroup(cluster, client), remove: () => deleteGroups(client, ['totals']) },
    client: {
      create: async () => {
        importer = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, clientId: 'importer' });
        await importer.fetchMetadata(null);
      },
      remove: async () => await importer?.close(),
    },
    schema: {
      create: () =>
        cluster.waitFor('the schema', async () => {
          const body = JSON.stringify({ schema: '"string"' });
          return (await fetch(`${registry}/versions`, { method: 'POST', headers, body })).ok;
        }),
      remove: () => fetch(registry, { method: 'DELETE', headers: { authorization: headers.authorization } }),
    },
    acl: { create: () => createAcls(client, [acl]), remove: () => deleteAcls(client, [acl]) },
    user: {
      create: () => setPassword(client, 'carl', password),
      remove: async () =>
        deleteUser(
          client,
          (await listUsers(client)).find(({ name }) => name === 'carl')!,
        ),
    },
    quota: {
      create: () => alterQuotas(client, { 'client-id': 'importer' }, { producer_byte_rate: 1_048_576 }),
      remove: () => alterQuotas(client, { 'client-id': 'importer' }, { producer_byte_rate: null }),
    },
  };
}

async function createQueueWithDeadJob(cluster: TestCluster): Promise<void> {
  await cluster.createQueue('mails', { partitions: 1 });
  const options = { brokers: cluster.bootstrapServers, onError: () => {} };
  const queue = new Queue('mails', { brokers: cluster.bootstrapServers });
  await queue.add('welcome', { jobId: 'mail-1' });
  const worker = new Worker('mails', () => Promise.reject(new RejectJobError('invalid')), options);
  await cluster.messages('dlq.mails', { count: 1 });
  await Promise.all([worker.close(), queue.close()]);
}

/** The member leaves again, because only an empty group can be deleted. */
async function createStreamsGroup(cluster: TestCluster, client: Cluster): Promise<void> {
  const subtopology = {
    subtopologyId: '0',
    sourceTopics: ['ledger'],
    sourceTopicRegex: [],
    stateChangelogTopics: [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  };
  const member = { groupId: 'totals', memberId: 'thread', endpointInformationEpoch: 0 };
  const join = {
    ...member,
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    processId: 'process',
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
    topology: { epoch: 0, subtopologies: [subtopology] },
  };
  await cluster.waitFor('the group', async () => (await client.callNode(1, apis.streamsGroupHeartbeat, join)).errorCode === 0);
  assert.equal((await client.callNode(1, apis.streamsGroupHeartbeat, { ...member, memberEpoch: -1 })).errorCode, 0);
}

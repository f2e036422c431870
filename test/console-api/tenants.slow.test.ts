/** Tests what the console API shows and allows to users whose ACLs cover only a part of the cluster, or of a queue. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createAcls, setPassword, type Acl } from '@jackdaw/client';
import type { DeletedUser, JobList, QueueDetail, Session, TimelineEvent } from '@jackdaw/console';
import { Worker } from '@jackdaw/queue';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let boss: ApiClient;
let rita: ApiClient;

async function allow(operation: Acl['operation'], resourceType: Acl['resourceType'], resourceName: string): Promise<void> {
  const patternType = resourceType === 'CLUSTER' ? 'LITERAL' : 'PREFIXED';
  const acl: Acl = { principal: 'User:rita', host: '*', permission: 'ALLOW', operation, resourceType, resourceName, patternType };
  assert.equal((await createAcls(await cluster.client(), [acl]))[0]?.error, undefined);
}

async function addUser(name: string): Promise<ApiClient> {
  await setPassword(await cluster.client(), name, { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  const api = ApiClient.of(cluster);
  assert.equal(await api.logIn(name, 'secret'), 200);
  return api;
}

before(async () => {
  const config = {
    'admin.port': 0,
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:ANONYMOUS;User:boss',
  };
  cluster = await startCluster({ config });
  boss = await addUser('boss');
  rita = await addUser('rita');
});
after(() => cluster.stop());

test('the session reports the right to create topics under a prefix', async () => {
  const canCreate = async (): Promise<boolean> => (await rita.get<Session>('/session')).rights.createTopics;
  assert.equal(await canCreate(), false);
  await allow('ALL', 'TOPIC', 'red-');
  await allow('ALL', 'GROUP', 'red-');
  assert.equal(await canCreate(), true);
});

test('the timeline names only the topics and groups that the user may describe', async () => {
  await allow('DESCRIBE', 'CLUSTER', 'kafka-cluster');
  await allow('DESCRIBE_CONFIGS', 'CLUSTER', 'kafka-cluster');
  for (const name of ['red-orders', 'blue-orders']) {
    await boss.send('POST', '/topics', { name });
    await boss.send('PATCH', `/topics/${name}/config`, { set: { 'retention.ms': '30d' } });
    await boss.send('DELETE', `/topics/${name}`, { name });
  }
  await cluster.createQueue('blue-jobs');
  await boss.send('PUT', '/queues/blue-jobs', { isPaused: true });
  const count = async (api: ApiClient, text: string): Promise<number> =>
    (await api.get<{ events: TimelineEvent[] }>('/timeline')).events.filter((event) => event.text.includes(text)).length;
  assert.deepEqual([await count(boss, 'blue-orders'), (await count(boss, 'group blue-jobs')) > 0], [3, true]);
  assert.deepEqual([await count(rita, 'red-orders'), await count(rita, 'blue-')], [3, 0]);
});

test('without ACLs on its dead-letter topic, a queue shows its other jobs, and a full purge removes nothing', async () => {
  await cluster.createQueue('red-jobs', { attempts: 1, partitions: 1 });
  const detailOf = (api: ApiClient): Promise<QueueDetail> => api.get('/queues/red-jobs');
  const options = { brokers: cluster.bootstrapServers, onError: () => {} };
  const worker = new Worker('red-jobs', () => Promise.reject(new Error('down')), options);
  await cluster.produce('red-jobs', ['"dead"']);
  await cluster.waitFor('the dead job', async () => (await detailOf(boss)).dead === 1);
  await worker.close();
  await rita.send('POST', '/queues/red-jobs/add', { value: '"waiting"' });
  await rita.send('POST', '/queues/red-jobs/add', { value: '"delayed"', delay: '1h' });
  const states = async (): Promise<string[]> =>
    (await rita.get<JobList>('/queues/red-jobs/jobs?order=newest')).jobs.map(({ state }) => state).sort();
  await cluster.waitFor('the jobs', async () => (await states()).join() === 'delayed,waiting');

  const { accessWarning, readableStates, rights } = await detailOf(rita);
  assert.match(accessWarning ?? '', /READ on the topics dlq\.red-jobs/);
  assert.deepEqual([readableStates?.includes('dead'), rights], [false, ['alter-jobs', 'pause']]);
  const purge = { name: 'red-jobs', dead: true };
  assert.equal(await rita.errorOf('POST', '/queues/red-jobs/purge', purge), '403 TOPIC_AUTHORIZATION_FAILED');
  assert.deepEqual(await states(), ['delayed', 'waiting']);

  await allow('READ', 'TOPIC', 'dlq.red-');
  await allow('CREATE', 'TOPIC', 'dlq.red-');
  assert.equal((await detailOf(rita)).alterableStates?.includes('dead'), false);
  assert.equal(await rita.errorOf('POST', '/queues/red-jobs/purge', purge), '403 TOPIC_AUTHORIZATION_FAILED');
  assert.deepEqual(await states(), ['dead', 'delayed', 'waiting']);

  await allow('WRITE', 'TOPIC', 'dlq.red-');
  assert.equal((await detailOf(rita)).accessWarning, undefined);
  assert.deepEqual(await rita.send('POST', '/queues/red-jobs/purge', purge), { waiting: 1, delayed: 1, repeating: 0, dead: 1 });
});

test('deleting a user reports the ACLs that remain', async () => {
  assert.deepEqual(await boss.send<DeletedUser>('DELETE', '/users', { name: 'rita' }), { name: 'rita', remainingAcls: 7 });
});

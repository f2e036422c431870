/** Tests what the console API reports while a broker is drained and stopped, and then while the quorum has no majority. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, createAcls, createTopics, setPassword } from '@jackdaw/client';
import type { BrokerRow, CancelledMoves, Overview, StartedMoves, TimelineEvent, Transactions } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

async function loggedIn(brokerId: number, user = 'boss'): Promise<ApiClient> {
  const client = ApiClient.of(cluster, brokerId);
  await cluster.waitFor('the login', async () => (await client.logIn(user, 'secret')) === 200);
  return client;
}

before(async () => {
  const config = {
    'admin.port': 0,
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:ANONYMOUS;User:boss',
  };
  cluster = await startCluster({ brokers: 3, config });
  const client = await cluster.client();
  await setPassword(client, 'boss', { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  api = await loggedIn(1);
  await api.send('PUT', '/balance', { isPaused: true });
  const configs = { 'leader.replication.throttled.replicas': '*' };
  await createTopics(client, [{ name: 'slow', assignments: [[1], [1]], configs }]);
});
after(() => cluster.stop());

const timeline = async (): Promise<string[]> =>
  (await api.get<{ events: TimelineEvent[] }>('/timeline')).events.map(({ text }) => text);
const brokerRow = async (id: number): Promise<BrokerRow | undefined> =>
  (await api.get<{ brokers: BrokerRow[] }>('/brokers')).brokers.find((row) => row.id === id);

test('a reassignment has a preview, and a cancellation names the reassignments that the user saw', async () => {
  const records = Array.from({ length: 200 }, (_, i) => ({ value: 'x'.repeat(20_000), partition: i % 2 }));
  await cluster.produce('slow', records);
  const rate = { key: 'leader.replication.throttled.rate', operation: 'set', value: '1' } as const;
  await alterConfigs(await cluster.client(), { type: 'broker', name: '1' }, [rate]);
  const request = { topic: 'slow', to: [2, 1] };
  const { moves } = await api.send<StartedMoves>('POST', '/moves?dryRun=1', request);
  assert.deepEqual(moves, [
    { topic: 'slow', partition: 0, from: [1], to: [2, 1] },
    { topic: 'slow', partition: 1, from: [1], to: [1, 2] },
  ]);
  const cancel = async (shown: unknown): Promise<number> =>
    (await api.send<CancelledMoves>('DELETE', '/moves', { moves: shown })).cancelled.length;
  assert.equal(await cancel(moves), 0);
  await api.send('POST', '/moves', request);
  assert.equal(await cancel([{ topic: 'slow', partition: 0, to: [3] }]), 0);
  assert.deepEqual([await cancel(moves), await cancel(moves)], [2, 0]);
  assert.ok((await timeline()).includes('2 reassignments were cancelled'));
});

test('a drain is not cancelled halfway by a user who may not cancel its reassignments', async () => {
  const client = await cluster.client();
  await setPassword(client, 'otto', { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  const acl = { principal: 'User:otto', host: '*', permission: 'ALLOW', patternType: 'LITERAL' } as const;
  await createAcls(client, [
    { ...acl, operation: 'ALTER_CONFIGS', resourceType: 'CLUSTER', resourceName: 'kafka-cluster' },
    { ...acl, operation: 'DESCRIBE', resourceType: 'TOPIC', resourceName: 'slow' },
  ]);
  const otto = await loggedIn(1, 'otto');
  await api.send('POST', '/moves', { topic: 'slow', to: [2] });
  await cluster.waitFor('the drain', async () => (await otto.errorOf('POST', '/brokers/1/drain')).startsWith('200'));
  assert.equal(await otto.errorOf('POST', '/brokers/1/restore'), '403 CLUSTER_AUTHORIZATION_FAILED');
  assert.equal((await brokerRow(1))?.drain, 'paused');
  await api.send('POST', '/brokers/1/restore');
});

test('a drain says whether it is paused or done, and a draining broker gets no new replicas', async () => {
  await createTopics(await cluster.client(), [{ name: 'small', assignments: [[3]] }]);
  await cluster.waitFor('the replica', async () => (await brokerRow(3))?.replicas !== 0);
  await api.send('POST', '/brokers/3/drain');
  assert.equal((await brokerRow(3))?.drain, 'paused');
  assert.ok((await timeline()).includes('draining broker 3'));
  assert.ok((await timeline()).includes('balancing was paused'));
  assert.equal(await api.errorOf('POST', '/moves?dryRun=1', { topic: 'slow', to: [3] }), '409 BROKER_DRAINING');
  await api.send('DELETE', '/topics/small', { name: 'small' });
  await cluster.waitFor('the end of the drain', async () => (await brokerRow(3))?.drain === 'done');
});

test('a stopped broker that is drained is to be removed, and a logout says that its sessions cannot be ended', async () => {
  const visitor = ApiClient.of(cluster, 1);
  visitor.cookie = (await loggedIn(3)).cookie;
  const { consoleUrl } = (await brokerRow(3)) ?? {};
  assert.match(consoleUrl ?? '', /^http/);
  await cluster.broker(3).stop();
  await cluster.waitFor('the advice', async () =>
    (await api.get<Overview>('/overview')).reasons.some((reason) => reason.includes('jackdaw broker remove 3')),
  );
  assert.partialDeepStrictEqual(await brokerRow(3), { state: 'offline', drain: 'done', consoleUrl });
  assert.equal(await visitor.errorOf('DELETE', '/session'), '503 LOGOUT_INCOMPLETE');
});

test('without a majority, a dead broker is not shown as online, and the live one is not blamed', async () => {
  await cluster.broker(2).kill();
  await cluster.waitFor('the dead broker', async () => (await brokerRow(2))?.isUnreachable === true, 60_000);
  assert.partialDeepStrictEqual(await brokerRow(2), { state: 'offline', leaders: 0 });
  assert.equal((await brokerRow(1))?.state, 'online');
  assert.ok(!(await timeline()).includes('the controller on broker 1 is not responding'));
  assert.deepEqual((await api.get<Transactions>('/transactions')).unreachableBrokers, [2]);
});

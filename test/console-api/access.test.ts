/** Tests authentication and authorization in the console of a cluster with users. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, createAcls, setPassword, type Acl } from '@jackdaw/client';
import type { AclRow, MessagePage, Mirrors, Page, PartitionMap, QuotaRow, Session, TopicRow, UserRow } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
const all = { host: '*', permission: 'ALLOW', patternType: 'LITERAL' } as const;

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: ['orders', 'salaries'],
    config: {
      'admin.port': 0,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss',
      'connection.failed.authentication.delay.ms': 0,
    },
  });
  const client = await cluster.client();
  for (const name of ['anna', 'boss']) {
    await setPassword(client, name, { password: `${name}-secret`, mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  }
  const acls: Acl[] = (['READ', 'DESCRIBE'] as const).map((operation) => {
    return { ...all, principal: 'User:anna', operation, resourceType: 'TOPIC', resourceName: 'orders' };
  });
  for (const { error } of await createAcls(client, acls)) assert.equal(error, undefined);
  await cluster.produce('orders', ['one', 'two']);
});
after(() => cluster.stop());

async function loggedIn(user: string, brokerId = 1): Promise<ApiClient> {
  const api = ApiClient.of(cluster, brokerId);
  await cluster.waitFor(`a login of ${user}`, async () => (await api.logIn(user, `${user}-secret`)) === 200);
  return api;
}

test('without a login, the console reveals only that a login is required', async () => {
  const api = ApiClient.of(cluster);
  const { isLoginRequired, principal, rights } = await api.get<Session>('/session');
  assert.deepEqual([isLoginRequired, principal, rights.describeCluster], [true, null, false]);
  for (const path of ['/overview', '/topics', '/events', '/topics/orders/messages']) {
    assert.equal(await api.errorOf('GET', path), '401 LOGIN_REQUIRED', path);
  }
  assert.equal(await api.logIn('anna', 'wrong'), 401);
  assert.equal(await api.logIn('nobody', 'wrong'), 401);
  assert.match(cluster.logs(), /authentication failed for nobody/);
});

test('the session cookie is HttpOnly and SameSite=Strict, and logout ends the session', async () => {
  const api = await loggedIn('anna');
  const { headers } = await api.request('/api/v1/session', { method: 'POST', body: { user: 'anna', password: 'anna-secret' } });
  assert.match(String(headers['set-cookie']), /HttpOnly; SameSite=Strict/);
  assert.equal((await api.get<Session>('/session')).principal, 'User:anna');
  await api.send('DELETE', '/session');
  assert.equal(await api.errorOf('GET', '/topics'), '401 LOGIN_REQUIRED');
});

test('a session works on every broker, until a logout on any of them', async () => {
  const [first, second] = [await loggedIn('anna'), ApiClient.of(cluster, 2)];
  second.cookie = first.cookie;
  assert.equal((await second.get<Session>('/session')).principal, 'User:anna');
  await second.send('DELETE', '/session');
  assert.equal(await first.errorOf('GET', '/topics'), '401 LOGIN_REQUIRED');
});

test('ACLs limit what a user sees, both in cached data and in broker requests', async () => {
  const api = await loggedIn('anna');
  assert.deepEqual(
    (await api.get<Page<TopicRow>>('/topics')).items.map(({ name }) => name),
    ['orders'],
  );
  assert.deepEqual(
    (await api.get<PartitionMap>('/partitions')).topics.map(({ name }) => name),
    ['orders'],
  );
  assert.equal(await api.errorOf('GET', '/topics/salaries'), '404 UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal((await api.get<MessagePage>('/topics/orders/messages')).messages.length, 2);
  assert.equal(await api.errorOf('GET', '/overview'), '403 CLUSTER_AUTHORIZATION_FAILED');
  assert.equal(await api.errorOf('POST', '/topics/orders/messages', { value: { text: 'x' } }), '403 TOPIC_AUTHORIZATION_FAILED');
  assert.equal(await api.errorOf('DELETE', '/topics/orders', { name: 'orders' }), '403 TOPIC_AUTHORIZATION_FAILED');
  assert.match(await api.errorOf('POST', '/topics', { name: 'mine' }), /^403 /);
  assert.match(await api.errorOf('GET', '/acls'), /^403 /);
});

test('listing and changing mirrors requires authorization', async () => {
  const settings = { 'bootstrap.servers': cluster.bootstrapServers, 'mirror.state': 'paused' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(await cluster.client(), { type: 'mirror', name: 'old' }, changes)).error, undefined);
  const anna = await loggedIn('anna');
  for (const name of ['old', 'none']) {
    assert.equal(await anna.errorOf('PUT', `/mirrors/${name}`, { isPaused: false }), '403 CLUSTER_AUTHORIZATION_FAILED');
    assert.equal(await anna.errorOf('POST', `/mirrors/${name}/promote`, {}), '403 CLUSTER_AUTHORIZATION_FAILED');
  }
  assert.equal(await anna.errorOf('GET', '/mirrors'), '403 CLUSTER_AUTHORIZATION_FAILED');
  assert.equal(await anna.errorOf('GET', '/backup'), '403 CLUSTER_AUTHORIZATION_FAILED');
  const boss = await loggedIn('boss');
  await cluster.waitFor('the mirror', async () => (await boss.get<Mirrors>('/mirrors')).mirrors[0]?.isPaused === true);
  assert.deepEqual(await boss.send('PUT', '/mirrors/old', { isPaused: true }), { name: 'old', isPaused: true });
});

test('an administrator creates and deletes users, ACLs and quotas through any broker', async () => {
  const api = await loggedIn('boss', 2);
  const user = await api.send<UserRow>('POST', '/users', { name: 'carl', password: 'carls secret' });
  assert.deepEqual(user, { name: 'carl', mechanisms: ['SCRAM-SHA-512'] });
  await cluster.waitFor('carl in the list', async () =>
    (await api.get<{ users: UserRow[] }>('/users')).users.some(({ name }) => name === 'carl'),
  );
  const acl: AclRow = {
    principal: 'User:carl',
    host: '*',
    operation: 'two-phase-commit',
    permission: 'deny',
    resourceType: 'transactional-id',
    resourceName: 'job-',
    patternType: 'prefixed',
  };
  assert.deepEqual(await api.send('POST', '/acls', acl), acl);
  const listed = async (): Promise<AclRow[]> => (await api.get<{ acls: AclRow[] }>('/acls')).acls;
  await cluster.waitFor('the right', async () => (await listed()).some(({ principal }) => principal === 'User:carl'));
  await api.send('DELETE', '/acls', acl);
  const mistakes: readonly Partial<AclRow>[] = [
    { resourceName: 'job-*', patternType: 'literal' },
    { resourceName: 'job-*' },
    { resourceName: '*' },
    { resourceName: 'job ' },
    { principal: 'user:carl' },
    { principal: 'User:carl ' },
    { principal: 'Group:contractors' },
    { principal: 'User:al,bob' },
    { principal: 'User:CN=carl, O=Example' },
    { host: 'localhost' },
    { host: '0.0.0.0' },
    { operation: 'read' },
  ];
  for (const mistake of mistakes)
    assert.equal(await api.errorOf('POST', '/acls', { ...acl, ...mistake }), '400 BAD_REQUEST', JSON.stringify(mistake));
  const ofGroup = { principal: 'Group:contractors', host: '*', operation: 'ALL', permission: 'DENY' } as const;
  await createAcls(await cluster.client(), [
    { ...ofGroup, resourceType: 'TOPIC', resourceName: 'blue-*', patternType: 'LITERAL' },
  ]);
  await cluster.waitFor('the ACL', async () => (await listed()).some(({ principal }) => principal === ofGroup.principal));
  assert.match((await api.get<{ warning: string }>('/acls')).warning, /Group: ACLs have no effect/);
  assert.equal(await api.errorOf('POST', '/acls', { ...acl, permission: 'maybe' }), '400 BAD_REQUEST');

  const entity = { user: 'carl' };
  await api.send('POST', '/quotas', { entity, quotas: { producer_byte_rate: 1_000 } });
  const quotas = async (): Promise<QuotaRow[]> => (await api.get<{ quotas: QuotaRow[] }>('/quotas')).quotas;
  await cluster.waitFor('the quota', async () => (await quotas()).some((one) => one.quotas['producer_byte_rate'] === 1_000));
  await api.send('DELETE', '/quotas', { entity });
  await cluster.waitFor('no quota', async () => (await quotas()).length === 0);
  await api.send('DELETE', '/users', { name: 'carl' });
  await cluster.waitFor('no carl', async () => (await api.errorOf('DELETE', '/users', { name: 'carl' })) === '404 NOT_FOUND');
});

test('changing a password or deleting a user ends their sessions and event streams on every broker', async () => {
  const boss = await loggedIn('boss');
  await boss.send('POST', '/users', { name: 'dora', password: 'dora-secret' });
  const doras = [await loggedIn('dora', 1), await loggedIn('dora', 3)];
  const stream = await doras[0]?.events('/events');
  const ended = async (): Promise<boolean> => {
    const errors = await Promise.all(doras.map((api) => api.errorOf('GET', '/topics')));
    return errors.every((error) => error === '401 LOGIN_REQUIRED');
  };
  await boss.send('POST', '/users', { name: 'dora', password: 'new-secret' });
  await cluster.waitFor('the end of the sessions', ended);
  await cluster.waitFor('the end of the stream', () => Promise.resolve(stream?.isOver === true));
  for (const api of doras) assert.equal(await api.logIn('dora', 'new-secret'), 200);
  await boss.send('DELETE', '/users', { name: 'dora' });
  await cluster.waitFor('the end of the sessions', ended);
  assert.equal((await boss.get<Session>('/session')).principal, 'User:boss');
});

/** Tests the console's routes for passwords, trimming, configs with units, relative times and leader elections. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { createAcls, fetchOffsets, listUsers, setPassword } from '@jackdaw/client';
import type { ConfigEntry, ElectionResult, MessagePage, OffsetChange, TrimmedPartition } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

const mechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
const hourMs = 3_600_000;
let cluster: TestCluster;
let boss: ApiClient;
let anna: ApiClient;

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: ['orders'],
    config: {
      'admin.port': 0,
      'admin.host': '127.0.0.1',
      'authorizer.class.name': 'StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:boss;User:deputy',
      'auto.leader.rebalance.enable': false,
      'connection.failed.authentication.delay.ms': 0,
    },
  });
  const client = await cluster.client();
  const acl = { host: '*', permission: 'ALLOW', patternType: 'LITERAL', resourceType: 'TOPIC', resourceName: 'orders' } as const;
  await createAcls(client, [{ ...acl, principal: 'User:anna', operation: 'READ' }]);
  for (const name of ['boss', 'deputy', 'anna', 'carl'])
    await setPassword(client, name, { password: 'old', mechanisms, iterations: name === 'carl' ? 10_000 : 4_096 });
  await settle();
  [boss, anna] = await Promise.all([loggedIn('boss'), loggedIn('anna')]);
});
after(() => cluster.stop());

/** Waits until all running brokers have the same metadata. */
const settle = () => cluster.waitForLeader('orders', 0);

async function loggedIn(user: string, brokerId = 1): Promise<ApiClient> {
  const api = ApiClient.of(cluster, brokerId);
  assert.equal(await api.logIn(user, 'old'), 200);
  return api;
}

async function messageOf(method: string, path: string, body: unknown): Promise<string> {
  const response = await boss.request<{ error?: { message: string } }>(`/api/v1${path}`, { method, body });
  return `${response.status} ${response.body.error?.message}`;
}

for (const [title, name, caller] of [
  ["another user's password", 'carl', 'boss'],
  ["the caller's own password", 'deputy', 'deputy'],
] as const) {
  test(`changing ${title} replaces it for both mechanisms, and ends the sessions on all brokers`, async () => {
    const sessions = [await loggedIn(name, 1), await loggedIn(name, 3)];
    const api = await loggedIn(caller);
    assert.deepEqual(await api.send('POST', '/users/password', { name, password: 'new' }), { name, mechanisms });
    await settle();
    for (const session of sessions) {
      assert.equal(await session.errorOf('GET', '/topics'), '401 LOGIN_REQUIRED');
      assert.deepEqual([await session.logIn(name, 'old'), await session.logIn(name, 'new')], [401, 200]);
    }
    const [user] = await listUsers(await cluster.client(), [name]);
    assert.deepEqual(Object.values(user?.mechanisms ?? {}), name === 'carl' ? [10_000, 10_000] : [8_192, 8_192]);
  });
}

test('a password change does not create a user', async () => {
  assert.match(await messageOf('POST', '/users/password', { name: 'nobody', password: 'x' }), /^404 nobody is not a SCRAM user/);
  assert.match(await messageOf('POST', '/users/password', { name: 'anna', password: '' }), /^400 password/);
});

test('a user who may only read a topic is denied every change, including to their own password', async () => {
  const denied = '403 CLUSTER_AUTHORIZATION_FAILED';
  assert.equal(await anna.errorOf('POST', '/users/password', { name: 'anna', password: 'new' }), denied);
  assert.equal(await anna.errorOf('POST', '/elections', {}), denied);
  assert.equal(await anna.errorOf('PATCH', '/brokers/default/config', { set: { 'log.retention.ms': '1h' } }), denied);
  for (const path of ['/topics/orders/trim', '/topics/orders/trim?dryRun=1'])
    assert.equal(await anna.errorOf('POST', path, { name: 'orders', before: 'end' }), '403 TOPIC_AUTHORIZATION_FAILED');
});

test('a topic is trimmed by age, by offset and completely, and a dry run deletes nothing', async () => {
  await cluster.createTopic('events', { partitions: 2 });
  for (const partition of [0, 1]) {
    const records = [5, 3, 1].map((hours) => ({
      partition,
      value: `${partition}:${hours}h`,
      timestamp: Date.now() - hours * hourMs,
    }));
    await cluster.produce('events', records);
  }
  const trim = (body: object, query = '') =>
    boss.send<{ partitions: TrimmedPartition[] }>('POST', `/topics/events/trim${query}`, { name: 'events', ...body });
  const remaining = async () => (await cluster.values('events')).map(String).toSorted().join(' ');
  assert.deepEqual(await trim({ before: 'end', partitions: [1] }, '?dryRun=1'), {
    partitions: [{ partition: 1, startOffset: 0, newStartOffset: 3 }],
    hasDelay: false,
    topicId: (await (await cluster.client()).topic('events')).topicId,
  });
  await trim({ before: '@-4h' });
  assert.equal(await remaining(), '0:1h 0:3h 1:1h 1:3h');
  await trim({ before: '2', partitions: [0] });
  for (const [body, message] of [
    [{ before: '4' }, /^400 events-0 ends at offset 3, before 4/],
    [{ before: '@2026' }, /^400 before: 2026 would be milliseconds since 1970, which is 1970-01-01T00:00:02.026Z/],
    [{ before: '@2026-02-30T10:00Z' }, /^400 invalid time: '2026-02-30' has a date that does not exist/],
    [{ before: '@1797000000' }, /^400 before: 1797000000 would be milliseconds/],
    [{ before: '@20261228000000' }, /^400 before: 20261228000000 would be milliseconds since 1970, which is 2612/],
    [{ before: '@-7' }, /^400 the age 7 has no unit/],
    [{ before: '@-1M' }, /^400 .*is ambiguous/],
    [{ before: '-1' }, /^400 before is "-1"; use end/],
    [{ before: 'end', partitions: [2] }, /^400 partitions is 2; it must be a whole number from 0 to 1/],
    [{ before: 'end', partitions: [] }, /^400 partitions is empty/],
    [{ before: 'end', name: 'orders' }, /^400 .*does not match the path/],
  ] as const) {
    assert.match(await messageOf('POST', '/topics/events/trim', { name: 'events', ...body }), message);
  }
  assert.equal(await remaining(), '0:1h 1:1h 1:3h');
  await trim({ before: 'end' });
  assert.equal(await remaining(), '');
});

test('a write with an unknown or repeated query parameter changes nothing', async () => {
  await cluster.createTopic('kept', { partitions: 1 });
  await cluster.produce('kept', ['x']);
  const trim = { name: 'kept', before: 'end' };
  for (const [method, path, body, message] of [
    ['POST', '/topics/kept/trim?dryrun=1', trim, /^400 unknown query parameter "dryrun"; did you mean dryRun/],
    ['POST', '/topics/kept/trim?partition=5', trim, /^400 unknown query parameter "partition"/],
    ['POST', '/topics/kept/trim?dryRun=0&dryRun=1', trim, /^400 the query parameter "dryRun" is both/],
    ['DELETE', '/topics/kept?dryRun=1', { name: 'kept' }, /^400 unknown query parameter "dryRun"; this request takes none/],
    ['DELETE', '/moves?topics=kept', undefined, /^400 unknown query parameter "topics"/],
  ] as const) {
    assert.match(await messageOf(method, path, body), message);
  }
  assert.deepEqual(await cluster.values('kept'), ['x']);
});

test('trimming a compacted topic fails with the reason', async () => {
  await cluster.createTopic('state', { configs: { 'cleanup.policy': 'compact' } });
  await cluster.produce('state', [{ key: 'k', value: 'v' }]);
  const body = { name: 'state', before: 'end' };
  for (const path of ['/topics/state/trim', '/topics/state/trim?dryRun=1'])
    assert.match(await messageOf('POST', path, body), /^400 state has cleanup.policy=compact; .*cleanup.policy includes delete/);
  // Without DESCRIBE_CONFIGS, only the leader knows.
  const resource = { resourceType: 'TOPIC', resourceName: 'state', patternType: 'LITERAL' } as const;
  await createAcls(await cluster.client(), [
    { ...resource, principal: 'User:anna', host: '*', operation: 'DELETE', permission: 'ALLOW' },
  ]);
  await settle();
  const response = await anna.request<{ error: { message: string } }>('/api/v1/topics/state/trim', { method: 'POST', body });
  assert.match(response.body.error.message, /^state-0: .*cleanup.policy includes delete.*0 of 1 partitions were trimmed/);
});

test('browsing and offset resets accept a relative time', async () => {
  const records = [3, 1].map((hours) => ({ value: 'x', timestamp: Date.now() - hours * hourMs }));
  await cluster.produce('orders', records);
  const { messages } = await boss.get<MessagePage>('/topics/orders/messages?from=@-2h');
  assert.deepEqual(
    messages.map(({ offset }) => offset),
    [1],
  );
  const reset = { topic: 'orders', to: '@-2h' };
  const { changes } = await boss.send<{ changes: OffsetChange[] }>('POST', '/groups/billing/offsets?dryRun=1', reset);
  assert.equal(changes[0]?.after, 1);
});

test('a trim to previewed offsets keeps later records, and is rejected for another topic id', async () => {
  await cluster.createTopic('previewed');
  await cluster.produce('previewed', ['old']);
  const path = '/topics/previewed/trim';
  const { topicId } = await boss.send<{ topicId: string }>('POST', `${path}?dryRun=1`, { name: 'previewed', before: 'end' });
  await cluster.produce('previewed', ['new']);
  const body = { name: 'previewed', topicId, offsets: { 0: 1 } };
  assert.match(await messageOf('POST', path, { ...body, topicId: 'another' }), /^409 previewed has been recreated/);
  assert.match(await messageOf('POST', path, { ...body, before: 'end' }), /^400 offsets cannot be combined with before/);
  assert.match(await messageOf('POST', path, { ...body, offsets: { 1: 1 } }), /^400 previewed has no partition 1/);
  for (let attempt = 0; attempt < 2; attempt++) await boss.send('POST', path, body);
  assert.deepEqual(await cluster.values('previewed'), ['new']);
});

test('an offset reset is idempotent with previewed offsets, and changes nothing without READ on every topic', async () => {
  const client = await cluster.client();
  for (const topic of ['mine', 'theirs']) {
    await cluster.createTopic(topic);
    await cluster.produce(topic, ['a', 'b', 'c']);
  }
  const path = '/groups/mixed/offsets';
  const stale = { offsets: { mine: { 0: 1 } }, topicIds: { mine: 'another' } };
  assert.match(await messageOf('POST', path, stale), /^409 mine has been recreated/);
  for (let attempt = 0; attempt < 2; attempt++) await boss.send('POST', path, { offsets: { mine: { 0: 1 }, theirs: { 0: 1 } } });
  assert.match(
    await messageOf('POST', path, { offsets: { mine: { 0: 2 }, theirs: { 0: 4 } } }),
    /^409 theirs-0 ends at offset 3/,
  );
  const acl = { principal: 'User:anna', host: '*', permission: 'ALLOW', patternType: 'LITERAL' } as const;
  await createAcls(client, [
    { ...acl, resourceType: 'TOPIC', resourceName: 'mine', operation: 'READ' },
    { ...acl, resourceType: 'TOPIC', resourceName: 'theirs', operation: 'DESCRIBE' },
    { ...acl, resourceType: 'GROUP', resourceName: 'mixed', operation: 'READ' },
    { ...acl, resourceType: 'GROUP', resourceName: 'watched', operation: 'DESCRIBE' },
  ]);
  await settle();
  for (const query of ['?dryRun=1', ''])
    assert.equal(await anna.errorOf('POST', path + query, { to: '+1' }), '403 TOPIC_AUTHORIZATION_FAILED');
  assert.equal(
    await anna.errorOf('POST', '/groups/watched/offsets?dryRun=1', { topic: 'mine', to: 'end' }),
    '403 GROUP_AUTHORIZATION_FAILED',
  );
  assert.deepEqual(
    (await fetchOffsets(client, 'mixed')).map(({ offset }) => offset),
    [1, 1],
  );
});

async function configOf(path: string, key: string): Promise<string> {
  await settle();
  const entry = (await boss.get<{ entries: ConfigEntry[] }>(`${path}/config`)).entries.find(({ name }) => name === key);
  return `${entry?.value} from ${entry?.source}`;
}

test('topic configs accept durations and sizes with units', async () => {
  await boss.send('POST', '/topics', { name: 'units', configs: { 'retention.ms': '2d' } });
  assert.equal(await configOf('/topics/units', 'retention.ms'), '172800000 from topic');
  await boss.send('PATCH', '/topics/units/config', { set: { 'retention.bytes': '1.5GiB', 'retention.ms': '-1' } });
  assert.equal(await configOf('/topics/units', 'retention.bytes'), '1610612736 from topic');
  const patch = (set: object) => messageOf('PATCH', '/topics/units/config', { set });
  assert.match(await patch({ 'retention.ms': '1 month' }), /^400 retention.ms: '1 month' is ambiguous/);
  assert.match(await patch({ 'retention.bytes': '7d' }), /^400 retention.bytes: '7d' is not a size/);
  assert.match(await patch({ ['k'.repeat(30_000)]: '1' }), /^400 the config name k+… has 30000 characters; the limit is 10000/);
  assert.match(await patch({ 'cleanup.policy': 'x'.repeat(100_000) }), /^400 cleanup.policy: the value has 100000 bytes/);
});

test('a broker config is set and removed for all brokers', async () => {
  await boss.send('PATCH', '/brokers/default/config', { set: { 'log.retention.ms': '3d' } });
  for (const id of ['default', 2]) assert.equal(await configOf(`/brokers/${id}`, 'log.retention.ms'), '259200000 from cluster');
  await boss.send('PATCH', '/brokers/default/config', { reset: ['log.retention.ms'] });
  assert.match(await configOf('/brokers/2', 'log.retention.ms'), /from default$/);
});

test('an election reports an unavailable preferred replica, and restores it once it is in sync', async () => {
  await cluster.createTopic('spread', { partitions: 3 });
  const elect = () => boss.send<ElectionResult>('POST', '/elections', { topic: 'spread' });
  assert.deepEqual(await elect(), { elected: [], failed: [] });
  const { partitions } = await (await cluster.client()).topic('spread', { isFresh: true });
  // Placement evens out the leaders of all topics, so a broker may be preferred for none or several of these partitions.
  const preferredId = partitions[0]?.replicas[0] ?? assert.fail();
  const stoppedId = partitions.some(({ replicas }) => replicas[0] === 2) ? 2 : preferredId;
  const affected = partitions.filter(({ replicas }) => replicas[0] === stoppedId).map((one) => one.partition);
  const [partition = -1] = affected;
  await cluster.broker(stoppedId).stop();
  for (const one of affected) await cluster.waitForLeader('spread', one, { not: stoppedId });
  assert.deepEqual(
    (await elect()).failed.map(({ name, code }) => `${name} ${code}`),
    affected.map((one) => `spread-${one} PREFERRED_LEADER_NOT_AVAILABLE`),
  );
  await cluster.broker(stoppedId).start();
  await cluster.waitFor('the election', async () => (await elect()).elected.includes(`spread-${partition}`));
  assert.equal(await cluster.waitForLeader('spread', partition), stoppedId);
  assert.deepEqual((await boss.send<ElectionResult>('POST', '/elections')).elected.includes(`spread-${partition}`), false);
  assert.equal(await boss.errorOf('POST', '/elections', { topic: 'none' }), '404 UNKNOWN_TOPIC_OR_PARTITION');
});

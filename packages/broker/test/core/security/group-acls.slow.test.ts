/** Tests `Group:` ACLs on three brokers: over the Kafka protocol and HTTP, and for records that are delivered later. */
import assert from 'node:assert/strict';
import { after, before, test, type TestContext } from 'node:test';
import {
  alterConfigs,
  alterScheduledRecords,
  apis,
  Cluster,
  Connection,
  createAcls,
  describePrincipal,
  listScheduledRecords,
  Producer,
  resolveOptions,
  searchAuditTrail,
  type Acl,
  type ClientOptions,
} from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { oauthSettings, tokenOf } from './signed-tokens.ts';

/** Microsoft Entra ID puts up to 200 groups into a token. */
const unrelated = Array.from({ length: 199 }, (_, i) => `unrelated-${i}`.padEnd(36, '-'));
const member = tokenOf('ann', ['sales', ...unrelated]);
const leaver = tokenOf('ann', unrelated);
const contractor = tokenOf('ann', ['sales', 'contractors']);
let cluster: TestCluster;

function acl(principal: string, permission: Acl['permission'], prefix: string, resourceType: Acl['resourceType'] = 'TOPIC'): Acl {
  return { principal, permission, resourceType, resourceName: prefix, patternType: 'PREFIXED', operation: 'ALL', host: '*' };
}

/** Resolves when every broker has the ACLs, and therefore all earlier metadata too. */
async function create(...acls: readonly Acl[]): Promise<void> {
  const admin = await cluster.client();
  await createAcls(admin, acls);
  const any = { resourceTypeFilter: 1, patternTypeFilter: 1, hostFilter: null, operation: 1, permissionType: 1 };
  const filter = { ...any, principalFilter: acls.at(-1)?.principal ?? '', resourceNameFilter: acls.at(-1)?.resourceName ?? '' };
  for (const { id } of cluster.brokers)
    await cluster.waitFor('the ACLs', async () => (await admin.callNode(id, apis.describeAcls, filter)).resources.length > 0);
}

function optionsWith(token: () => string): ClientOptions {
  const sasl = { mechanism: 'OAUTHBEARER', token: () => Promise.resolve(token()) } as const;
  return { bootstrapServers: cluster.bootstrapServers, tls: { ca: cluster.login?.ca }, sasl };
}

async function connect(context: TestContext, token: string): Promise<Cluster> {
  const client = await Cluster.connect(optionsWith(() => token));
  context.after(() => client.close());
  return client;
}

async function openConnection(context: TestContext, topic: string, token: () => string): Promise<Connection> {
  const port = cluster.broker(await cluster.waitForLeader(topic, 0)).broker?.port ?? 0;
  const connection = await Connection.open({ host: '127.0.0.1', port }, resolveOptions(optionsWith(token)));
  context.after(() => connection.close());
  return connection;
}

async function fetchError(connection: Connection, topic: string, maxWaitMs = 0): Promise<number | undefined> {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }];
  const { responses } = await connection.call(apis.fetch, { maxWaitMs, minBytes: 1, topics }, { maxVersion: 12 });
  return responses[0]?.partitions[0]?.errorCode;
}

async function produce(client: Cluster, topic: string, value: string, target?: string, partition?: number): Promise<void> {
  const schedule = target === undefined ? {} : { 'deliver-to': target, 'deliver-after': '1h' };
  const headers = Object.entries<string>(schedule).map(([key, text]) => ({ key, value: text }));
  const producer = new Producer(client);
  try {
    await producer.send({ topic, value, headers, ...(partition !== undefined && { partition }) });
  } finally {
    await producer.close();
  }
}

async function post(token: string, path: string, body: object, { brokerId = 1, format = '' } = {}) {
  const type = format === '' ? 'application/json' : `application/vnd.kafka.${format}.v2+json`;
  const response = await fetch(`http://127.0.0.1:${cluster.broker(brokerId).broker?.registryPort}${path}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': type },
    body: JSON.stringify(body),
  });
  return { status: response.status, text: await response.text() };
}

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    secure: true,
    config: {
      ...oauthSettings,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-512,OAUTHBEARER',
      'jackdaw.sasl.oauthbearer.principal.prefix': 'sso/',
      'authorizer.class.name': 'StandardAuthorizer',
      'delegation.token.secret.key': 'secret',
      'schema.registry.port': 0,
      'admin.port': 0,
      'jackdaw.audit.topic.enable': true,
    },
    topics: ['sales.orders', 'sales.idle', 'sales.inbox', 'sales.jobs', 'public'],
  });
  await create(
    ...['Group:sales', 'Group:interns'].flatMap((group) => [
      acl(group, 'ALLOW', 'sales.'),
      acl(group, 'ALLOW', 'dlq.sales.'),
      acl(group, 'ALLOW', 'sales.', 'GROUP'),
    ]),
    acl('User:*', 'ALLOW', 'public'),
    acl('Group:contractors', 'DENY', 'sales.'),
  );
});
after(() => cluster.stop());

test('a group ALLOW grants access, a group DENY wins, and the provider’s admin is no super user', async (context) => {
  await produce(await connect(context, member), 'sales.orders', 'allowed');
  for (const token of [leaver, contractor, tokenOf('admin', [])])
    await assert.rejects(produce(await connect(context, token), 'sales.orders', 'x'), { codeName: 'TOPIC_AUTHORIZATION_FAILED' });
  const described = await describePrincipal(await connect(context, contractor));
  assert.deepEqual(described, { principal: 'User:sso/ann', groups: ['contractors', 'sales'], groupAclWarning: null });
});

test('re-authentication replaces a connection’s groups', async (context) => {
  let token = member;
  const connection = await openConnection(context, 'sales.idle', () => token);
  assert.equal(await fetchError(connection, 'sales.idle'), ErrorCode.NONE);
  token = leaver;
  await connection.reauthenticate();
  assert.equal(await fetchError(connection, 'sales.idle'), ErrorCode.TOPIC_AUTHORIZATION_FAILED);
});

test('without re-authentication, a waiting fetch and then the connection end with the token', async (context) => {
  const connection = await openConnection(context, 'sales.idle', () => tokenOf('ann', ['sales'], 4));
  assert.equal(await fetchError(connection, 'sales.idle', 3_600_000), ErrorCode.NONE);
  await cluster.waitFor('the disconnect', async () => (await fetchError(connection, 'sales.idle').catch(() => null)) === null);
});

test('groups reach the leader from every broker’s gateway and registry, and cached clients do not keep them', async () => {
  for (const { id: brokerId } of cluster.brokers) {
    const statuses: number[] = [];
    for (const token of [member, leaver, contractor]) {
      const produced = await post(token, '/topics/sales.orders', { records: [{ value: 1 }] }, { brokerId, format: 'json' });
      const registered = await post(token, `/subjects/sales.${brokerId}-value/versions`, { schema: '"int"' }, { brokerId });
      statuses.push(produced.status, registered.status);
    }
    assert.deepEqual(statuses, [200, 200, 403, 403, 403, 403]);
  }
});

test('a schema that was cached for a member is not used after the user has left the group', async () => {
  const { text } = await post(member, '/subjects/sales.cached-value/versions', { schema: '"long"' });
  const body = { value_schema_id: (JSON.parse(text) as { id: number }).id, records: [{ value: 1 }] };
  assert.equal((await post(member, '/topics/public', body, { format: 'avro' })).status, 200);
  assert.equal((await post(leaver, '/topics/public', body, { format: 'avro' })).status, 403);
});

test('an HTTP consumer survives a new token only if it has the same groups', async () => {
  const subscribe = (token: string) => post(token, '/consumers/sales.g/instances/c/subscription', { topics: ['sales.idle'] });
  assert.equal((await post(member, '/consumers/sales.g', { name: 'c' })).status, 200);
  assert.equal((await subscribe(tokenOf('ann', [...unrelated, 'sales']))).status, 204);
  assert.match((await subscribe(contractor)).text, /groups changed/);
  assert.equal((await subscribe(member)).status, 404);
});

test('jobs are received over HTTP with the groups of the current token', async () => {
  const reset = { operation: 'set', key: 'share.auto.offset.reset', value: 'earliest' } as const;
  await alterConfigs(await cluster.client(), { type: 'group', name: 'sales.jobs' }, [reset]);
  await create(acl('Group:sales', 'ALLOW', 'sales.jobs'));
  const receive = async (token: string, job: string): Promise<void> => {
    await cluster.produce('sales.jobs', [JSON.stringify(job)]);
    const { status, text } = await post(token, '/queues/sales.jobs/receive', {});
    assert.ok(status === 200 && text.includes('receipt'), text);
  };
  await receive(tokenOf('ann', ['interns']), 'first');
  await create(acl('Group:interns', 'DENY', 'sales.jobs'));
  await receive(member, 'second');
  assert.equal((await post(leaver, '/queues/sales.jobs/receive', {})).status, 403);
});

test('a user with groups cannot create a delegation token', async (context) => {
  const errorOf = async (token: string): Promise<number> =>
    (await (await connect(context, token)).callAny(apis.createDelegationToken, { renewers: [], maxLifetimeMs: -1 })).errorCode;
  assert.equal(await errorOf(contractor), ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  assert.equal(await errorOf(tokenOf('service', [])), ErrorCode.NONE);
});

test('a delegation token and its renewals end with the access token that created it', async (context) => {
  const client = await connect(context, tokenOf('service', [], 600));
  const create = (maxLifetimeMs: number) => client.callAny(apis.createDelegationToken, { renewers: [], maxLifetimeMs });
  const { hmac, issueTimestampMs, maxTimestampMs } = await create(-1);
  assert.ok(maxTimestampMs - issueTimestampMs <= 601_000);
  const renewed = await client.callAny(apis.renewDelegationToken, { hmac, renewPeriodMs: 86_400_000 });
  assert.equal(renewed.expiryTimestampMs, maxTimestampMs);
  const short = await create(5_000);
  assert.equal(short.maxTimestampMs - short.issueTimestampMs, 5_000);
});

test("audit events name the token's subject and the granting group, on every port and through every broker", async (context) => {
  await create(acl('Group:red', 'ALLOW', 'red.'), acl('Group:blue', 'ALLOW', 'blue.'), acl('User:sso/eva', 'ALLOW', 'own.'));
  const token = tokenOf('eva', ['blue', 'red']);
  const topics = ['red.a', 'blue.a', 'own.a', 'other.a'].map((name) => ({
    name,
    numPartitions: 3,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }));
  await (await connect(context, token)).callAny(apis.createTopics, { topics, timeoutMs: 30_000, validateOnly: false });
  await create(acl('User:marker', 'ALLOW', 'marker'));
  for (const partition of [0, 1, 2]) await produce(await cluster.client(), 'red.a', 'x', undefined, partition);
  const api = `http://127.0.0.1:${cluster.broker(1).broker?.adminPort}/api/v1/topics/red.a`;
  const headers = { authorization: `Bearer ${token}`, 'x-jackdaw-console': '1' };
  await (await fetch(`${api}/download`, { headers })).text();
  // Each partition has another leader, so two of these requests cross a link between brokers.
  await fetch(`${api}/trim`, { method: 'POST', headers, body: JSON.stringify({ name: 'red.a', offsets: { 0: 1, 1: 1, 2: 1 } }) });
  for (const brokerId of [1, 2, 3])
    await post(token, `/subjects/blue.${brokerId}-value/versions`, { schema: '"string"' }, { brokerId });
  const expected = [
    'CreateTopics red.a success Group:red',
    'CreateTopics blue.a success Group:blue',
    'CreateTopics own.a success ',
    'CreateTopics other.a denied ',
    'ExportRecords red.a success Group:red',
    ...[1, 2, 3].flatMap((id) => ['DeleteRecords red.a success Group:red', `RegisterSchema blue.${id}-value success Group:blue`]),
  ];
  const search = async (user: string): Promise<string[]> => {
    const { events = [] } = (await searchAuditTrail(await cluster.client(), { user, limit: 100 })) ?? {};
    return events.map((event) => `${event.action} ${event.resource} ${event.outcome} ${event.grantingGroups?.join()}`).toSorted();
  };
  await cluster.waitFor('the events', async () => (await search('sso/eva')).length >= expected.length);
  assert.deepEqual(await search('sub:eva'), expected.toSorted());
  assert.deepEqual(await search('Group:blue'), expected.filter((line) => line.endsWith('Group:blue')).toSorted());
  assert.deepEqual(await search('eva'), []);
});

test('a new leader authorizes scheduled records, retries and dead letters with the groups of each record', async (context) => {
  await cluster.createTopic('dlq.sales.later', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  const configs = { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.sales.later' };
  await cluster.createTopic('sales.later', { configs });
  await cluster.createTopic('sales.retry', { configs: { 'jackdaw.retry.to': 'sales.inbox', 'jackdaw.retry.delays': '1h' } });
  const asMember = await connect(context, member);
  await produce(asMember, 'sales.retry', 'retried');
  await produce(asMember, 'sales.later', 'as a member', 'sales.inbox');
  await produce(await connect(context, tokenOf('ann', ['interns'])), 'sales.later', 'as an intern', 'sales.inbox');
  await produce(await connect(context, tokenOf('bob', ['sales'])), 'sales.later', 'of a denied user', 'sales.inbox');
  await produce(await connect(context, tokenOf('cid', ['sales', 'temps'])), 'sales.later', 'of a temp', 'sales.inbox');
  await create(acl('Group:temps', 'DENY', 'sales.inbox'));
  await create(acl('Group:interns', 'DENY', 'sales.inbox'), acl('User:sso/bob', 'DENY', 'sales.inbox'));
  const leader = await cluster.waitForLeader('sales.later', 0);
  await cluster.broker(leader).stop();
  const admin = await cluster.client();
  for (const topic of ['sales.later', 'sales.retry']) {
    await cluster.waitForLeader(topic, 0, { not: leader });
    const records = await listScheduledRecords(admin, { topic, limit: 10 });
    await alterScheduledRecords(admin, { action: 'deliver', topic, records });
  }
  assert.deepEqual(
    new Set(await cluster.values('dlq.sales.later', { count: 3 })),
    new Set(['as an intern', 'of a denied user', 'of a temp']),
  );
  assert.deepEqual(new Set(await cluster.values('sales.inbox', { count: 2 })), new Set(['as a member', 'retried']));
});

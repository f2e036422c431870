/** Tests the v3 admin API: configs, partitions, ACLs and consumer groups, as an administrator and as a tenant. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { commitOffsets, setPassword } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, jsonRecords, plainJson, type Reply } from './http-client.ts';

type Row = Readonly<Record<string, unknown>>;

let cluster: TestCluster;
let admin: HttpClient;
let anna: HttpClient;
let base: string;
const acl = { pattern_type: 'LITERAL', principal: 'User:anna', host: '*', permission: 'ALLOW' };

before(async () => {
  cluster = await startCluster({
    brokers: 1,
    topics: { orders: { partitions: 2 }, salaries: { partitions: 1 }, growing: { partitions: 1 } },
    config: {
      'schema.registry.port': 0,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:admin',
    },
  });
  for (const user of ['admin', 'anna']) {
    await setPassword(await cluster.client(), user, { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  }
  [admin, anna] = [HttpClient.of(cluster, 1, 'admin:secret'), HttpClient.of(cluster, 1, 'anna:secret')];
  await cluster.waitFor('the password is known', async () => (await anna.request('GET', '/topics')).status === 200);
  const { data } = (await admin.request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
  base = `/v3/clusters/${data[0]?.cluster_id}`;
});
after(() => cluster.stop());

function send(method: string, path: string, body?: object, http = admin): Promise<Reply> {
  return http.request(method, `${base}${path}`, body === undefined ? {} : { body: JSON.stringify(body), type: plainJson });
}

async function get(path: string, http = admin): Promise<Row> {
  const { status, json, text } = await send('GET', path, undefined, http);
  assert.equal(status, 200, text);
  return json as Row;
}

async function columns(path: string, names: readonly string[], http = admin): Promise<unknown[][]> {
  return ((await get(path, http))['data'] as Row[]).map((row) => names.map((name) => row[name]));
}

for (const [path, name, source] of [
  ['/topics/orders/configs', 'retention.ms', 'DYNAMIC_TOPIC_CONFIG'],
  ['/brokers/1/configs', 'log.retention.bytes', 'DYNAMIC_BROKER_CONFIG'],
  ['/broker-configs', 'log.retention.ms', 'DYNAMIC_DEFAULT_BROKER_CONFIG'],
] as const) {
  test(`${path}: a config is set, validated, altered in a batch and reset`, async () => {
    const current = async (): Promise<Row> => (await send('GET', `${path}/${name}`)).json as Row;
    assert.equal((await send('PUT', `${path}/${name}`, { value: '86400001' })).status, 204);
    await cluster.waitFor('the value is set', async () => (await current())['value'] === '86400001');
    assert.equal((await current())['source'], source);
    assert.equal((await send('PUT', `${path}/${name}`, { value: 'soon' })).status, 400);
    assert.equal((await send('POST', `${path}:alter`, { data: [{ name, value: '5' }], validate_only: true })).status, 204);
    assert.equal((await current())['value'], '86400001');
    assert.equal((await send('POST', `${path}:alter`, { data: [{ name, value: 86_400_002 }] })).status, 204);
    await cluster.waitFor('the batch is applied', async () => (await columns(path, ['value'])).flat().includes('86400002'));
    assert.equal((await send('DELETE', `${path}/${name}`)).status, 204);
    await cluster.waitFor('the value is reset', async () => (await current())['source'] !== source);
    assert.equal((await send('GET', `${path}/no.such.key`)).status, 404);
    if (path !== '/broker-configs') assert.equal((await send('DELETE', `${path}/${name}s`)).status, 404);
    assert.equal((await send('GET', path, undefined, anna)).status, 403);
    assert.equal((await send('PUT', `${path}/${name}`, { value: '1' }, anna)).status, 403);
  });
}

test('partitions are added, and their replicas are listed', async () => {
  assert.equal((await send('PATCH', '/topics/growing', { partitions_count: 3 }, anna)).status, 403);
  assert.equal((await send('PATCH', '/topics/growing', { partitions_count: 3 })).status, 200);
  await cluster.waitFor('the partitions exist', async () => (await get('/topics/growing'))['partitions_count'] === 3);
  assert.equal((await send('PATCH', '/topics/growing', { partitions_count: 2 })).status, 400);
  assert.deepEqual(await columns('/topics/growing/partitions/2/replicas', ['broker_id', 'is_leader', 'is_in_sync']), [
    [1, true, true],
  ]);
  assert.equal((await send('GET', '/topics/growing/partitions/2/replicas/9')).status, 404);
});

test('ACLs are created, searched and deleted, and an incomplete filter deletes nothing', async () => {
  const bob = { ...acl, principal: 'User:bob', resource_type: 'TOPIC', resource_name: 'orders', operation: 'READ' };
  assert.equal((await send('POST', '/acls', bob, anna)).status, 403);
  const created = await send('POST', '/acls', bob);
  assert.equal(created.status, 201);
  const query = new URL(created.headers.location ?? '').search;
  await cluster.waitFor('the ACL exists', async () => (await columns('/acls?principal=User:bob', ['operation'])).length === 1);
  assert.equal((await send('GET', '/acls', undefined, anna)).status, 403);
  assert.equal((await send('POST', '/acls', { ...bob, operation: 'ANY' })).status, 400);
  assert.equal((await send('DELETE', '/acls')).status, 400);
  assert.equal((await send('DELETE', `/acls${query.replace(/principal=[^&]*/, 'principal=')}`)).status, 400);
  assert.equal((await send('DELETE', `/acls${query.replace('principal', 'principle')}`)).status, 400);
  assert.equal((await send('DELETE', `/acls${query}&principal=User:anna`)).status, 400);
  const { data } = (await send('DELETE', `/acls${query}`)).json as { data: Row[] };
  assert.deepEqual(
    data.map((row) => row['principal']),
    ['User:bob'],
  );
});

test('groups are described with their members and lag, within the caller’s ACLs', async () => {
  const post = (path: string, body: object, type = plainJson) =>
    admin.request('POST', path, { body: JSON.stringify(body), type });
  await post('/topics/orders/partitions/1', { records: [{ value: 1 }, { value: 2 }, { value: 3 }] }, jsonRecords);
  const offsets = [
    { topic: 'orders', partition: 1, offset: 1 },
    { topic: 'salaries', partition: 0, offset: 0 },
  ];
  for (const group of ['billing', 'payroll']) await commitOffsets(await cluster.client(), group, { offsets });
  await post('/consumers/billing', { name: 'a', 'auto.commit.enable': false });
  await post('/consumers/billing/instances/a/subscription', { topics: ['orders'] });
  const group = '/consumer-groups/billing';
  await cluster.waitFor('the consumer has its partitions', async () => {
    await admin.request('GET', '/consumers/billing/instances/a/records?timeout=100');
    return (await get(`${group}/lag-summary`))['max_lag_consumer_id'] !== '';
  });
  const consumerId = String((await columns(`${group}/consumers`, ['consumer_id']))[0]?.[0]);
  assert.deepEqual(
    (await columns(`${group}/consumers/${consumerId}/assignments`, ['partition_id']))
      .flat()
      .toSorted((a, b) => Number(a) - Number(b)),
    [0, 1],
  );
  assert.deepEqual(await columns('/consumer-groups', ['consumer_group_id', 'state']), [
    ['billing', 'STABLE'],
    ['payroll', 'EMPTY'],
  ]);
  const lagColumns = ['topic_name', 'current_offset', 'log_end_offset', 'lag', 'consumer_id'];
  assert.deepEqual(await columns(`${group}/lags`, lagColumns), [
    ['orders', 1, 3, 2, consumerId],
    ['salaries', 0, 0, 0, ''],
  ]);
  assert.equal((await get(`${group}/lags/orders/partitions/1`))['lag'], 2);
  assert.equal((await get(`${group}/lag-summary`))['total_lag'], 2);
  assert.equal((await send('GET', '/consumer-groups/none')).status, 404);

  const data = [
    { ...acl, operation: 'DESCRIBE', resource_type: 'TOPIC', resource_name: 'orders' },
    { ...acl, operation: 'DESCRIBE', resource_type: 'GROUP', resource_name: 'billing' },
  ];
  assert.equal((await send('POST', '/acls:batch', { data })).status, 204);
  await cluster.waitFor('the ACLs apply', async () => (await send('GET', group, undefined, anna)).status === 200);
  assert.deepEqual(await columns('/consumer-groups', ['consumer_group_id'], anna), [['billing']]);
  assert.deepEqual(await columns(`${group}/lags`, ['topic_name'], anna), [['orders']]);
  assert.equal((await send('GET', '/consumer-groups/payroll/lags', undefined, anna)).status, 403);
});

test('a deletion with a body or a dry-run parameter is rejected, not widened', async () => {
  const filter = 'resource_type=ANY&pattern_type=ANY&operation=ANY&permission=ANY';
  await send('POST', '/acls', { ...acl, operation: 'READ', resource_type: 'TOPIC', resource_name: 'kept' });
  const replies = [
    await send('DELETE', `/acls?${filter}`, { principal: 'User:carol' }),
    await send('DELETE', '/topics/orders', { validate_only: true }),
    await send('DELETE', '/topics/orders?validate_only=true'),
    await send('PATCH', '/topics/orders?dry_run=1', { partitions_count: 9 }),
    await admin.request('PUT', '/mode/orders', { body: '{"mode":"READONLY","recursive":true}', type: plainJson }),
  ];
  for (const { status, text } of replies)
    assert.deepEqual([status, /principal|validate_only|recursive/.test(text)], [400, true], text);
  assert.equal((await get('/topics/orders'))['partitions_count'], 2);
  await cluster.waitFor('the ACL is listed', async () => (await columns('/acls?resource_name=kept', ['principal'])).length === 1);
});

test('a batch of ACLs that fails in part says which were created', async () => {
  const valid = { ...acl, operation: 'READ', resource_type: 'TOPIC', resource_name: 'batch' };
  const { status, text } = await send('POST', '/acls:batch', { data: [valid, { ...valid, principal: 'anna' }] });
  assert.equal(status, 400);
  assert.match(text, /1 of 2 ACLs were created, but not those at index 1: /);
});

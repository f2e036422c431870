/** Tests that HTTP callers have the same permissions and quotas as Kafka clients, on first and repeated requests. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterQuotas, createAcls, setPassword, type Acl } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, jsonRecords, plainJson } from './http-client.ts';

let cluster: TestCluster;
let anna: HttpClient;
const all = { host: '*', permission: 'ALLOW', patternType: 'LITERAL', principal: 'User:anna' } as const;
const record = { body: '{"records":[{"value":1}]}', type: jsonRecords };

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: ['orders', 'salaries', 'letters'],
    config: {
      'schema.registry.port': 0,
      'admin.port': 0,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'connection.failed.authentication.delay.ms': 0,
    },
  });
  const client = await cluster.client();
  await setPassword(client, 'anna', { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  const acls: Acl[] = [
    { ...all, operation: 'READ', resourceType: 'TOPIC', resourceName: 'orders' },
    { ...all, operation: 'WRITE', resourceType: 'TOPIC', resourceName: 'letters' },
    { ...all, operation: 'READ', resourceType: 'GROUP', resourceName: 'mine' },
  ];
  for (const { error } of await createAcls(client, acls)) assert.equal(error, undefined);
  await cluster.produce('orders', ['1', '2']);
  anna = HttpClient.of(cluster, 1, 'anna:secret');
  await cluster.waitFor('the password is known', async () => (await anna.request('GET', '/topics')).status === 200);
});
after(() => cluster.stop());

test('unauthenticated requests are rejected with 401', async () => {
  for (const http of [HttpClient.of(cluster), HttpClient.of(cluster, 1, 'anna:wrong')]) {
    assert.equal(await http.errorOf('GET', '/topics'), '401 401');
    assert.equal(await http.errorOf('POST', '/topics/letters', record), '401 401');
    assert.equal(await http.errorOf('GET', '/topics/orders/events'), '401 401');
  }
});

test('a caller can list, read and write the topics that its ACLs allow', async () => {
  assert.deepEqual((await anna.request('GET', '/topics')).json, ['letters', 'orders']);
  assert.equal((await anna.request('POST', '/topics/letters', record)).status, 200);
  assert.equal((await anna.request('GET', '/topics/orders/partitions/0/records?offset=0')).status, 200);
});

test('unauthorized requests are rejected with 403 and Kafka’s error, also when repeated', async () => {
  const { json } = await anna.request('GET', '/v3/clusters');
  const { data } = json as { data: readonly { cluster_id: string }[] };
  const streamed = { body: '{"value":{"type":"JSON","data":1}}', type: plainJson };
  for (let i = 0; i < 2; i++) {
    for (const topic of ['orders', 'salaries']) {
      assert.equal(await anna.errorOf('POST', `/topics/${topic}`, record), '403 40301', topic);
      const path = `/v3/clusters/${data[0]?.cluster_id}/topics/${topic}/records`;
      assert.equal(await anna.errorOf('POST', path, streamed), '403 40301', topic);
    }
    for (const topic of ['letters', 'salaries', 'none']) {
      assert.equal(await anna.errorOf('GET', `/topics/${topic}/partitions/0/records?offset=0`), '403 40301', topic);
      assert.equal(await anna.errorOf('GET', `/topics/${topic}/events`), '403 40301', topic);
    }
  }
  const { text } = await anna.request('POST', '/topics/orders', record);
  assert.match(text, /authoriz/i);
  assert.match(cluster.logs(), /anna/);
});

test('resuming an event stream requires read permission', async () => {
  const [first] = await (async () => {
    for await (const event of anna.events('/topics/orders/events?from=earliest')) return [event];
    return [];
  })();
  assert.equal(first?.data.value, 1);
  const path = `/topics/orders/events?last-event-id=${first?.id}`;
  for await (const { data } of HttpClient.of(cluster, 2, 'anna:secret').events(path)) {
    assert.equal(data.value, 2);
    break;
  }
  assert.equal(await HttpClient.of(cluster, 2).errorOf('GET', path), '401 401');
  const other = `/topics/salaries/events?last-event-id=${first?.id}`;
  assert.equal(await HttpClient.of(cluster, 2, 'anna:secret').errorOf('GET', other), '403 40301');
});

test('a caller that exceeds the produce quota of its user is throttled', async () => {
  const client = await cluster.client();
  const leader = cluster.broker(await client.leaderOf('letters', 0)).broker;
  const isThrottled = async (): Promise<boolean> => {
    const page = await (await fetch(`http://127.0.0.1:${leader?.adminPort}/metrics`)).text();
    const times = page.matchAll(/^kafka_network_requestmetrics_throttletimems\{request="Produce".* (\S+)$/gm);
    return [...times].some(([, ms]) => Number(ms) > 0);
  };
  assert.equal(await isThrottled(), false);
  assert.equal((await alterQuotas(client, { user: 'anna' }, { producer_byte_rate: 10_000 })).error, undefined);
  const body = JSON.stringify({ records: [{ value: 'x'.repeat(20_000) }] });
  await cluster.waitFor('throttling', async () => {
    assert.equal((await anna.request('POST', '/topics/letters', { body, type: jsonRecords })).status, 200);
    return await isThrottled();
  });
  assert.equal((await alterQuotas(client, { user: 'anna' }, { producer_byte_rate: null })).error, undefined);
});

test('a consumer belongs to its user and requires the group ACL', async () => {
  const type = 'application/vnd.kafka.v2+json';
  const make = (group: string) => anna.request('POST', `/consumers/${group}`, { body: '{"name":"a"}', type });
  assert.equal((await make('mine')).status, 200);
  const base = '/consumers/mine/instances/a';
  assert.equal(await anna.errorOf('POST', `${base}/subscription`, { body: '{"topics":["salaries"]}', type }), '403 40301');
  assert.equal((await anna.request('POST', `${base}/subscription`, { body: '{"topics":["orders"]}', type })).status, 204);
  assert.equal((await anna.request('GET', `${base}/records`)).status, 200);
  assert.equal(await anna.errorOf('POST', '/consumers/theirs', { body: '{"name":"a"}', type }), '403 40301');
  await setPassword(await cluster.client(), 'anna', { password: 'new', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  const again = HttpClient.of(cluster, 1, 'anna:new');
  await cluster.waitFor('the new password is known', async () => (await again.request('GET', '/topics')).status === 200);
  assert.equal(await again.errorOf('GET', `${base}/records`), '404 40403');
});

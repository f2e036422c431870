/**
 * Streams and consumers end, and free their slots, when their client disconnects, their user is deleted, or an ACL is removed.
 * Slots are shared fairly between users.
 */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { after, before, test, type TestContext } from 'node:test';
import { createAcls, deleteAcls, deleteUser, setPassword, type Acl, type Cluster } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson } from './http-client.ts';

let cluster: TestCluster;
let admin: Cluster;
let streamPath: string;

before(async () => {
  cluster = await startCluster({
    brokers: 1,
    topics: ['orders'],
    config: {
      'schema.registry.port': 0,
      'admin.port': 0,
      'jackdaw.http.max.consumers': 20,
      'jackdaw.http.max.streams': 20,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
      'connection.failed.authentication.delay.ms': 0,
    },
  });
  admin = await cluster.client();
  await cluster.produce('orders', ['1', '2']);
  const { data } = (await (await newUser('first')).request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
  streamPath = `/v3/clusters/${data[0]?.cluster_id}/topics/orders/records`;
});
after(() => cluster.stop());

function aclOf(user: string, resourceType: 'TOPIC' | 'GROUP'): Acl {
  const resourceName = resourceType === 'TOPIC' ? 'orders' : user;
  const principal = `User:${user}`;
  return { principal, host: '*', permission: 'ALLOW', patternType: 'LITERAL', operation: 'ALL', resourceType, resourceName };
}

/** Creates a user with access to the `orders` topic and to the group with the user's name. */
async function newUser(name: string): Promise<HttpClient> {
  await createAcls(admin, [aclOf(name, 'TOPIC'), aclOf(name, 'GROUP')]);
  await setPassword(admin, name, { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4_096 });
  const http = HttpClient.of(cluster, 1, `${name}:secret`);
  await cluster.waitFor('the password is known', async () => (await http.request('GET', '/topics')).status === 200);
  return http;
}

function headOf(user: string, requestLine: string, headers = ''): string {
  const authorization = Buffer.from(`${user}:secret`).toString('base64');
  return `${requestLine} HTTP/1.1\r\nhost: localhost\r\nauthorization: Basic ${authorization}\r\n${headers}\r\n`;
}

interface Connection {
  readonly socket: Socket;
  received: string;
}

function send(context: TestContext, text: string): Connection {
  const connection = { socket: connect(cluster.broker(1).broker?.registryPort ?? 0, '127.0.0.1'), received: '' };
  connection.socket.on('data', (chunk: Buffer) => (connection.received += chunk.toString())).on('error', () => undefined);
  connection.socket.write(text);
  context.after(() => connection.socket.destroy());
  return connection;
}

function whenReceived(connection: Connection, pattern: RegExp): Promise<unknown> {
  return cluster.waitFor(`a response with ${pattern}`, () => Promise.resolve(pattern.test(connection.received)));
}

function adminClient(headers = {}): HttpClient {
  return new HttpClient(cluster.broker(1).broker?.adminPort ?? 0, { 'x-jackdaw-console': '1', ...headers });
}

function whenGauge(name: string, value: number): Promise<unknown> {
  const line = `\njackdaw_gateway_${name} ${value}\n`;
  return cluster.waitFor(line, async () => (await adminClient().request('GET', '/metrics')).text.includes(line));
}

async function newConsumer(http: HttpClient, group: string, name: string): Promise<string> {
  const body = JSON.stringify({ name, format: 'json', 'auto.offset.reset': 'earliest' });
  const { status, text } = await http.request('POST', `/consumers/${group}`, { body, type: plainJson });
  assert.equal(status, 200, text);
  return `/consumers/${group}/instances/${name}`;
}

async function assignedConsumer(http: HttpClient, group: string): Promise<string> {
  const path = await newConsumer(http, group, 'c');
  const body = '{"partitions":[{"topic":"orders","partition":0}]}';
  assert.equal((await http.request('POST', `${path}/assignments`, { body, type: plainJson })).status, 204);
  return path;
}

test('a client that disconnects during its password check, or with pipelined requests, keeps no stream slot', async (context) => {
  await newUser('hasty');
  const head = headOf('hasty', 'GET /topics/orders/events');
  const pipelining = send(context, head.repeat(10));
  await whenReceived(pipelining, /retry: 1000/);
  await whenGauge('event_streams', 1);
  pipelining.socket.destroy();
  // A changed password empties the login cache, so the next requests wait for a check.
  await setPassword(admin, 'hasty', { password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 16_384 });
  for (let i = 0; i < 20; i++) send(context, head).socket.end();
  const last = send(context, head);
  await whenReceived(last, /event: position/);
  last.socket.destroy();
  await whenGauge('event_streams', 0);
});

const revocations = [
  {
    name: 'deleted',
    code: 401,
    revoke: (user: string) => deleteUser(admin, { name: user, mechanisms: { 'SCRAM-SHA-256': 4_096 } }),
  },
  { name: 'denied', code: 40301, revoke: (user: string) => deleteAcls(admin, [aclOf(user, 'TOPIC')]) },
];
for (const { name, code, revoke } of revocations) {
  test(`the produce stream, event stream and console tail of a ${name} user end`, async (context) => {
    await newUser(name);
    const writing = send(context, `${headOf(name, `POST ${streamPath}`, 'transfer-encoding: chunked\r\n')}2\r\n{}\r\n`);
    const reading = send(context, headOf(name, 'GET /topics/orders/events'));
    const login = await adminClient().request('POST', '/api/v1/session', {
      body: JSON.stringify({ user: name, password: 'secret' }),
    });
    const cookie = login.headers['set-cookie']?.[0]?.split(';', 1)[0];
    const tail = (await adminClient({ cookie }).open('GET', '/api/v1/topics/orders/tail')).resume();
    assert.equal(tail.statusCode, 200);
    await whenReceived(writing, /"error_code":200/);
    await whenReceived(reading, /event: position/);
    await revoke(name);
    await whenReceived(writing, new RegExp(`"error_code":${code},`));
    await whenReceived(reading, /\r\n0\r\n\r\n$/);
    await cluster.waitFor('the streams have ended', () => Promise.resolve(writing.socket.closed && tail.closed));
  });
}

test('an event stream that loses its ACL while records arrive ends with the reason', async (context) => {
  const http = await newUser('interrupted');
  const reading = send(context, headOf('interrupted', 'GET /topics/orders/events'));
  await whenReceived(reading, /event: position/);
  await deleteAcls(admin, [aclOf('interrupted', 'TOPIC')]);
  await cluster.waitFor('the ACL is gone', async () => (await http.request('GET', '/topics')).text === '[]');
  await cluster.produce('orders', ['3']);
  await whenReceived(reading, /\n: \{"error_code":40301,.*\n\n\r\n0\r\n\r\n$/);
});

test('a consumer returns no prefetched records without the topic ACL, and is deleted without the group ACL', async () => {
  const http = await newUser('demoted');
  const path = await assignedConsumer(http, 'demoted');
  assert.equal((await http.request('GET', `${path}/records?max_bytes=1&timeout=20000`)).status, 200);
  await deleteAcls(admin, [aclOf('demoted', 'TOPIC')]);
  await cluster.waitFor('the ACL is gone', async () => (await http.request('GET', '/topics')).text === '[]');
  assert.equal(await http.errorOf('GET', `${path}/records?timeout=20000`), '403 40301');
  await deleteAcls(admin, [aclOf('demoted', 'GROUP')]);
  await whenGauge('consumers', 0);
});

test('deleting a consumer ends its pending read', async (context) => {
  const http = await newUser('deleting');
  const path = await assignedConsumer(http, 'deleting');
  await http.request('POST', `${path}/positions/end`, {
    body: '{"partitions":[{"topic":"orders","partition":0}]}',
    type: plainJson,
  });
  const reading = send(context, headOf('deleting', `GET ${path}/records?timeout=60000`));
  await http.request('GET', `${path}/offsets`);
  assert.equal((await http.request('DELETE', path)).status, 204);
  await whenReceived(reading, /"error_code":40403/);
});

test('HEAD on a consumer’s records does not consume them', async () => {
  const http = await newUser('peeking');
  const path = await assignedConsumer(http, 'peeking');
  assert.equal((await http.request('HEAD', `${path}/records?timeout=20000`)).status, 200);
  assert.match((await http.request('GET', `${path}/records?timeout=20000`)).text, /"value":1,/);
  await http.request('DELETE', path);
});

test('one user may have all consumers and event streams, and a second user still gets one of each', async (context) => {
  const [greedy, modest] = [await newUser('greedy'), await newUser('modest')];
  for (let i = 0; i < 20; i++) await newConsumer(greedy, 'greedy', `c${i}`);
  const streams = Array.from({ length: 20 }, () => send(context, headOf('greedy', 'GET /topics/orders/events')));
  for (const stream of streams) await whenReceived(stream, /retry: 1000/);
  for (const [method, path] of [
    ['POST', '/consumers/greedy'],
    ['GET', '/topics/orders/events'],
  ] as const) {
    const { status, headers, text } = await greedy.request(method, path);
    assert.deepEqual([status, headers['retry-after']], [503, '1']);
    assert.match(text, /User:greedy has 20 (HTTP consumers|open event streams).*the limit is 20\. Raise jackdaw\.http\.max/);
  }
  await newConsumer(modest, 'modest', 'c');
  assert.equal(await greedy.errorOf('GET', '/consumers/greedy/instances/c19/subscription'), '404 40403');
  await whenReceived(send(context, headOf('modest', 'GET /topics/orders/events')), /event: position/);
  await cluster.waitFor('one stream has ended', () =>
    Promise.resolve(streams.some(({ received }) => received.includes('"error_code":503'))),
  );
});

/** Tests that the gateway, the registry, the console and the health checks follow RFC 9110 and RFC 9112. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson } from './http-client.ts';

let cluster: TestCluster;
let api: HttpClient;
let admin: HttpClient;

before(async () => {
  cluster = await startCluster({ brokers: 1, topics: ['orders'], config: { 'schema.registry.port': 0, 'admin.port': 0 } });
  api = HttpClient.of(cluster);
  admin = new HttpClient(cluster.broker(1).broker?.adminPort ?? 0, { 'x-jackdaw-console': '1' });
});
after(() => cluster.stop());

async function exchange(port: number | undefined, requests: readonly string[]): Promise<string> {
  const socket = connect(port ?? 0, '127.0.0.1');
  socket.write(`${requests.map((line) => `${line} HTTP/1.1\r\nhost: localhost\r\n`).join('\r\n')}connection: close\r\n\r\n`);
  return textOf(socket);
}

test('405 has an Allow header', async () => {
  for (const [http, path, allow] of [
    [api, '/topics/orders', 'GET, HEAD, POST'],
    [api, '/subjects', 'GET, HEAD'],
    [api, '/consumers/g', 'POST'],
    [admin, '/api/v1/topics/orders/messages', 'GET, HEAD, POST'],
    [admin, '/metrics', 'GET, HEAD'],
  ] as const) {
    const { status, headers } = await http.request('PATCH', path);
    assert.deepEqual([status, headers.allow], [405, allow], path);
  }
});

test('a compressed body gets 415 with Accept-Encoding', async () => {
  const { data } = (await api.request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
  const compressed = { body: gzipSync('{}'), type: plainJson, headers: { 'content-encoding': 'gzip' } };
  for (const [http, path] of [
    [api, '/topics/orders'],
    [api, `/v3/clusters/${data[0]?.cluster_id}/topics/orders/records`],
    [api, '/consumers/g'],
    [api, '/subjects/s/versions'],
    [admin, '/api/v1/topics'],
  ] as const) {
    const { status, headers } = await http.request('POST', path, compressed);
    assert.deepEqual([status, headers['accept-encoding']], [415, 'identity'], path);
  }
});

test('an absolute request target is served, and its host is checked instead of the Host header', async () => {
  for (const [http, path] of [
    [api, '/topics?a=b'],
    [api, '/subjects'],
    [api, ''],
    [admin, '/api/v1/topics'],
    [admin, '/health/live'],
  ] as const) {
    assert.equal((await http.request('GET', `HTTP://localhost:1${path}`)).status, 200, path);
  }
  assert.equal((await api.request('GET', 'http://other.example.com/topics')).status, 421);
  assert.equal((await admin.request('GET', 'http://other.example.com/api/v1/topics')).status, 421);
});

test('HEAD on a stream ends at once, and pipelined requests are answered in order', async () => {
  const { broker } = cluster.broker(1);
  const streams = ['events', 'topics/orders/tail', 'topics/orders/download'].map((path) => `HEAD /api/v1/${path}`);
  const fromAdmin = await exchange(broker?.adminPort, [...streams, 'GET /health/live']);
  assert.match(fromAdmin, /^(HTTP\/1.1 200 OK\r\n(.+\r\n)+\r\n){4}\{"status":"ok"\}\n$/);
  const fromApi = await exchange(broker?.registryPort, ['HEAD /topics/orders/events', 'GET /brokers', 'GET /subjects']);
  assert.match(fromApi, /event-stream.*\{"brokers":\[1\]\}HTTP\/1.1 200 .*\[\]$/s);
});

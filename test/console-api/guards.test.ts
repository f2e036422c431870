/** Tests the admin port's request checks. It serves monitoring clients and the console's own pages, but no other origins. */
import assert from 'node:assert/strict';
import { connect, type Socket } from 'node:net';
import { after, before, test } from 'node:test';
import type { Session } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from './api-client.ts';

let cluster: TestCluster;
let api: ApiClient;

before(async () => {
  cluster = await startCluster({ config: { 'admin.port': 0, 'jackdaw.console.url': 'https://ops.example.com/kafka/' } });
  api = ApiClient.of(cluster);
});
after(() => cluster.stop());

const session = '/api/v1/session';

test('/metrics and /health are exempt from the console checks', async () => {
  const metrics = await api.request('/metrics', { headers: { host: 'anything.example.com' } });
  assert.equal(metrics.status, 200);
  assert.equal(metrics.headers['content-security-policy'], undefined);
  const posted = await api.request('/health/live', { method: 'POST' });
  assert.deepEqual(
    [posted.status, posted.headers['allow'], posted.text],
    [405, 'GET, HEAD', '{"error":"only GET and HEAD are allowed"}\n'],
  );
  assert.equal((await api.request('/health/nothing')).status, 404);
});

test('the Host header must name this broker', async () => {
  const statusFor = async (host: string): Promise<number> => (await api.request(session, { headers: { host } })).status;
  for (const host of ['localhost:1', '127.0.0.1', '[::1]:9644', 'ops.example.com'])
    assert.equal(await statusFor(host), 200, host);
  for (const host of ['evil.example.com', 'localhost.evil.example.com']) assert.equal(await statusFor(host), 421, host);
});

test('cross-origin requests are rejected', async () => {
  const statusFor = async (headers: Record<string, string>): Promise<number> => (await api.request(session, { headers })).status;
  assert.equal(await statusFor({ origin: 'http://evil.example.com' }), 403);
  assert.equal(await statusFor({ 'sec-fetch-site': 'cross-site' }), 403);
  assert.equal(await statusFor({ origin: `http://127.0.0.1:${api.port}`, 'sec-fetch-site': 'same-origin' }), 200);
  assert.equal(await statusFor({ origin: 'https://ops.example.com' }), 200);
});

test('writes need the console header, and a public console without users is read-only', async () => {
  const without = await api.request<{ error: { message: string } }>('/api/v1/topics', {
    method: 'POST',
    body: { name: 'x' },
    headers: { 'x-jackdaw-console': '' },
  });
  assert.equal(without.status, 403);
  assert.equal(await api.errorOf('POST', '/topics', { name: 'x' }), '403 READ_ONLY');
  assert.equal(await api.errorOf('PUT', '/groups/x', { isPaused: true }), '403 READ_ONLY');
  assert.equal((await api.get<Session>('/session')).isReadOnly, true);
});

test('the public URL path prefix is accepted whether or not a proxy strips it', async () => {
  for (const prefix of ['', '/kafka']) assert.equal((await api.request(`${prefix}${session}`)).status, 200);
});

test('unknown paths and methods get API error responses', async () => {
  assert.equal(await api.errorOf('GET', '/nothing'), '404 NOT_FOUND');
  assert.equal(await api.errorOf('PATCH', '/session', {}), '405 BAD_REQUEST');
  assert.equal((await api.request('/api/v2/session')).status, 404);
  const { status, text, headers } = await api.request(session, { method: 'HEAD' });
  assert.deepEqual([status, text, headers['content-type']], [200, '', 'application/json; charset=utf-8']);
});

test('idle connections and open event streams do not block a health probe', async () => {
  const streams = await Promise.all(Array.from({ length: 70 }, () => api.events('/events')));
  const probe = await api.request('/health/live');
  for (const stream of streams) stream.close();
  assert.equal(probe.status, 200);
});

test('an oversized body is rejected with status 413', async () => {
  const socket: Socket = connect(api.port, '127.0.0.1');
  const head = `POST ${session} HTTP/1.1\r\nhost: localhost\r\nx-jackdaw-console: 1\r\ncontent-length: 9000000\r\n\r\n`;
  socket.write(head);
  socket.on('error', () => undefined);
  const response = new Promise<string>((resolve) => socket.once('data', (chunk) => resolve(chunk.toString())));
  socket.write('x'.repeat(3_000_000));
  assert.match(await response, /^HTTP\/1.1 413/);
  socket.destroy();
});

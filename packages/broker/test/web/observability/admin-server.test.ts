/** Tests the admin server's responses, errors and port handling. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { test, type TestContext } from 'node:test';
import { until } from '@jackdaw/harness';
import { startAdminServerNearby } from '../../../src/web/observability/admin-port.ts';
import {
  startAdminServer,
  type AdminServer,
  type AdminServerOptions,
  type HttpApplication,
} from '../../../src/web/observability/admin-server.ts';
import { pageStream, type PagePiece } from '../../../src/web/observability/page-stream.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

function pageOf(parts: Iterable<string>): Promise<PagePiece> {
  return pageStream(each(parts), 'GET /metrics', systemPlatform);
}

function* each(parts: Iterable<string>): Generator<string> {
  yield* parts;
}

interface TestResponse {
  readonly status: number;
  readonly headers: Record<string, unknown>;
  readonly body: string;
}

interface RequestOptions {
  readonly method?: string;
  readonly body?: string;
  readonly accept?: string;
}

async function start(context: TestContext, options: Partial<AdminServerOptions> = {}): Promise<AdminServer> {
  const server = await startAdminServer({
    host: '127.0.0.1',
    port: 0,
    metrics: { contentType: 'text/plain; version=0.0.4', page: () => pageOf(['a 1\n']) },
    isReady: () => ({ isOk: true, reasons: [] }),
    isStarted: () => ({ isOk: true, reasons: [] }),
    isSettled: () => ({ isOk: true, reasons: [] }),
    onError: () => {},
    ...options,
  });
  context.after(() => server.close());
  return server;
}

function send(server: AdminServer, path: string, options: RequestOptions = {}): Promise<TestResponse> {
  return new Promise((resolve, reject) => {
    const { method = 'GET', body, accept } = options;
    const headers = { ...(body === undefined ? {} : { 'content-length': body.length }), ...(accept !== undefined && { accept }) };
    const sent = request({ host: server.host, port: server.port, path, method, headers }, (response) => {
      const chunks: Buffer[] = [];
      response.on('error', reject);
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => {
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks).toString() });
      });
    });
    sent.on('error', reject);
    sent.end(body);
  });
}

/** Returns what follows the gauge with which the server begins every page. */
function pageIn({ body }: TestResponse): string | undefined {
  return body.split('\njackdaw_metrics_names_hidden 0\n')[1];
}

test('a caller that must not see names gets only the status of a health check', async (context) => {
  const isReady = () => ({ isOk: false, reasons: ['topic a'], warnings: ['topic b'] });
  const { status, body } = await send(await start(context, { isReady, nameAccess: () => 'log in' }), '/health/ready');
  assert.deepEqual([status, JSON.parse(body)], [503, { status: 'unavailable' }]);
});

test('a scraper that gives up before the page is ready causes no error', async (context) => {
  const errors: unknown[] = [];
  let scrapes = 0;
  const page = async (): Promise<PagePiece> => {
    if (scrapes++ > 0) return pageOf(['a 2\n']);
    await once(scraper.end().resume(), 'close');
    await send(server, '/health/live');
    isPrepared = true;
    return pageOf(['a 1\n']);
  };
  let isPrepared = false;
  const server = await start(context, { metrics: { contentType: 'text/plain', page }, onError: (error) => errors.push(error) });
  const scraper = connect(server.port, server.host);
  scraper.write('GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await until('the page is prepared', () => isPrepared);
  assert.equal(pageIn(await send(server, '/metrics')), 'a 2\n');
  assert.deepEqual(errors, []);
});

test('a public request gets no metrics, and only the status of a health check', async (context) => {
  const server = await start(context, {
    isPublic: () => true,
    isReady: () => ({ isOk: false, reasons: ['topic merger-plans'] }),
  });
  assert.equal((await send(server, '/metrics')).status, 404);
  const { status, body } = await send(server, '/health/ready');
  assert.deepEqual([status, JSON.parse(body)], [503, { status: 'unavailable' }]);
});

test('the server binds a free port and serves /metrics with its content type', async (context) => {
  const server = await start(context);
  assert.ok(server.port > 0);
  const result = await send(server, '/metrics?x=1');
  assert.equal(result.status, 200);
  assert.equal(result.headers['content-type'], 'text/plain; version=0.0.4');
  assert.equal(pageIn(result), 'a 1\n');
});

test('HEAD has the headers of GET and no body', async (context) => {
  const result = await send(await start(context), '/health/live', { method: 'HEAD' });
  assert.equal(result.status, 200);
  assert.equal(result.body, '');
  assert.equal(result.headers['content-length'], '16');
});

test('a broker that is not ready reports the reason and is still live', async (context) => {
  const server = await start(context, { isReady: () => ({ isOk: false, reasons: ['broker 1 is fenced'] }) });
  const ready = await send(server, '/health/ready');
  assert.equal(ready.status, 503);
  assert.deepEqual(JSON.parse(ready.body), { status: 'unavailable', reasons: ['broker 1 is fenced'] });
  assert.equal((await send(server, '/health/live')).status, 200);
  assert.equal((await send(server, '/health/started')).status, 200);
});

test('unknown paths, other methods and request bodies are rejected', async (context) => {
  const server = await start(context);
  const unknown = await send(server, '/__proto__');
  assert.equal(unknown.status, 404);
  assert.ok((JSON.parse(unknown.body) as { paths: string[] }).paths.includes('/metrics'));
  const post = await send(server, '/metrics', { method: 'POST', body: 'x' });
  assert.equal(post.status, 405);
  assert.equal(post.headers['allow'], 'GET, HEAD');
  const withBody = await send(server, '/metrics', { method: 'GET', body: 'x' });
  assert.equal(withBody.status, 413);
});

/** Creates an application that responds to every request with the same text. */
function applicationWith(text: string, options: { prefix?: string; maxConnections?: number } = {}): HttpApplication {
  return {
    name: `the application of ${text}`,
    maxConnections: options.maxConnections ?? 8,
    takes: (path) => path.startsWith(options.prefix ?? '/'),
    handle: async (_request, response) => void response.end(text),
    onListening: () => undefined,
  };
}

test('each application handles its own paths and has its own connection limit', async (context) => {
  const full = applicationWith('subjects', { prefix: '/subjects', maxConnections: 0 });
  const server = await start(context, {
    applications: [full, applicationWith('schemas', { prefix: '/schemas' }), applicationWith('page')],
  });
  assert.equal((await send(server, '/schemas/1')).body, 'schemas');
  assert.equal((await send(server, '/topics')).body, 'page');
  assert.equal(pageIn(await send(server, '/metrics')), 'a 1\n');
  const rejected = await send(server, '/subjects');
  assert.equal(rejected.status, 503);
  assert.match(rejected.body, /the application of subjects has reached its limit of 0 connections/);
});

test('the root path serves the console to browsers and a path list to other clients', async (context) => {
  const page = applicationWith('<p>');
  const server = await start(context, { applications: [page] });
  for (const accept of [
    'text/html,application/xhtml+xml,*/*;q=0.8',
    'text/html;q=0.9',
    'text/*',
    'application/json, TEXT/HTML',
  ]) {
    assert.equal((await send(server, '/', { accept })).body, '<p>', accept);
  }
  for (const accept of [undefined, '*/*', 'application/json', 'text/plain', 'text/html;q=0, */*']) {
    const result = await send(server, '/?x=1', accept === undefined ? {} : { accept });
    assert.equal(result.status, 200, accept);
    const listed = JSON.parse(result.body) as unknown;
    assert.deepEqual(listed, { paths: ['/metrics', '/health/live', '/health/ready', '/health/started', '/health/settled'] });
  }
  assert.equal((await send(server, '/app.js', { accept: '*/*' })).body, '<p>', 'the rest is the console’s');
});

test('a failing metrics source returns 500, and the error is logged but not exposed', async (context) => {
  const errors: unknown[] = [];
  const failing = { contentType: 'text/plain', page: () => Promise.reject(new Error('secret path')) };
  const server = await start(context, { metrics: failing, onError: (error) => errors.push(error) });
  const result = await send(server, '/metrics');
  assert.equal(result.status, 500);
  assert.ok(!result.body.includes('secret'));
  assert.equal(errors.length, 1);
});

test('a failure in the middle of a page resets the connection', async (context) => {
  const errors: unknown[] = [];
  const parts = function* (): Generator<string> {
    yield 'a'.repeat(100_000);
    throw new Error('a source has failed');
  };
  const metrics = { contentType: 'text/plain', page: () => pageOf(parts()) };
  const server = await start(context, { metrics, onError: (error) => errors.push(error) });
  await assert.rejects(send(server, '/metrics'), { code: 'ECONNRESET' });
  assert.equal(String(errors[0]), 'Error: a source has failed');
  assert.equal((await send(server, '/health/live')).status, 200);
});

test('a long page is generated with backpressure, and a slow reader blocks no other', async (context) => {
  let written = 0;
  const partCount = 1_000;
  const parts = function* (): Generator<string> {
    for (; written < partCount; written++) yield '#'.repeat(64 * 1024);
  };
  const page = pageOf(parts());
  const server = await start(context, { metrics: { contentType: 'text/plain', page: () => page } });
  const slow = connect(server.port, server.host);
  context.after(() => slow.destroy());
  slow.pause();
  slow.write('GET /metrics HTTP/1.1\r\nhost: broker\r\n\r\n');
  const quick = await send(server, '/health/live');
  assert.equal(quick.status, 200);
  // The socket buffers hold far less than the whole page.
  assert.ok(written < partCount, 'the whole page was made for a client that reads nothing');
  const whole = await send(server, '/metrics');
  assert.equal(pageIn(whole)?.length, partCount * 64 * 1024);
});

test('a broker whose default admin port is in use picks a nearby one', async (context) => {
  const first = await start(context);
  const options = { metrics: { contentType: '', page: () => pageOf([]) }, onError: () => {} };
  const health = () => ({ isOk: true, reasons: [] });
  const second = await startAdminServerNearby({
    ...options,
    host: first.host,
    port: first.port,
    isReady: health,
    isStarted: health,
    isSettled: health,
  });
  context.after(() => second.close());
  assert.notEqual(second.port, first.port);
  assert.equal((await send(second, '/health/live')).status, 200);
});

test('startup fails if the port is in use, and closing the server frees its port', async (context) => {
  const first = await start(context);
  await assert.rejects(start(context, { port: first.port }), { code: 'EADDRINUSE' });
  const second = await startAdminServer({
    host: '127.0.0.1',
    port: 0,
    metrics: { contentType: 'text/plain', page: () => pageOf([]) },
    isReady: () => ({ isOk: true, reasons: [] }),
    isStarted: () => ({ isOk: true, reasons: [] }),
    isSettled: () => ({ isOk: true, reasons: [] }),
    onError: () => {},
  });
  await second.close();
  await start(context, { port: second.port });
});

test('idle connections cannot block probes for longer than the request timeout', async (context) => {
  const server = await start(context, { requestTimeoutMs: 100 });
  const silent = Array.from({ length: 64 }, () => connect(server.port, server.host));
  context.after(() => silent.forEach((socket) => socket.destroy()));
  for (const socket of silent) socket.on('error', () => undefined).resume();
  await Promise.all(silent.map((socket) => once(socket, 'close')));
  assert.equal((await send(server, '/health/live')).status, 200);
});

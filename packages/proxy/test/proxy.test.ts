/** Tests the proxy setting, and requests against a mock proxy. test/proxy/main.ts tests a broker and the CLI with a real one. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { noProxy, openRequest, parseProxySetting, routeNoteOf, type HttpProxy } from '../src/index.ts';
import { proxyFor } from '../src/proxy-setting.ts';

function proxyOf(text: string | null, env: Record<string, string> = {}): HttpProxy | undefined {
  const parsed = parseProxySetting(text, env);
  assert.ok(parsed.ok, JSON.stringify(parsed));
  return parsed.proxy;
}

async function listen(t: TestContext): Promise<{ server: Server; address: string }> {
  const server = createServer((_request, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function send(url: string, proxy: HttpProxy | undefined, signal?: AbortSignal): Promise<void> {
  const request = openRequest(new URL(url), { method: 'GET', headers: {}, agent: false, proxy, signal });
  const [response] = (await once(request.end(), 'response')) as [IncomingMessage];
  response.resume();
}

test('only env reads the variables, and prefers their lowercase names', () => {
  const env = {
    HTTPS_PROXY: 'http://upper.test',
    https_proxy: 'lower.test:3128',
    HTTP_PROXY: 'http://plain.test',
    NO_PROXY: 'A, b',
  };
  for (const off of [null, '', 'off']) assert.equal(proxyOf(off, env), undefined);
  assert.deepEqual(proxyOf('env', env), { http: 'http://plain.test', https: 'http://lower.test:3128', exceptions: ['a', 'b'] });
  assert.deepEqual(proxyOf('http://own.test', env), { http: 'http://own.test', https: 'http://own.test', exceptions: [] });
  assert.match(JSON.stringify(parseProxySetting('env', {})), /HTTPS_PROXY is not set/);
});

test('a malformed proxy is an error that does not reveal its password', () => {
  for (const url of ['socks5://me:a-secret@proxy.test', 'http://me:a-secret%@proxy.test', 'http://me:1/a-secret@proxy.test']) {
    for (const parsed of [parseProxySetting(url, {}), parseProxySetting('env', { HTTPS_PROXY: url })]) {
      assert.ok(!parsed.ok, url);
      assert.doesNotMatch(parsed.error, /a-secret/);
    }
  }
});

test('NO_PROXY matches domains, ports, addresses and ranges', () => {
  const cases = [
    ['*', 'a.test', true],
    ['a.test', 'b.a.test', true],
    ['.a.test', 'a.test', true],
    ['*.a.test', 'b.a.test', true],
    ['a.test', 'ba.test', false],
    ['a.test:443', 'a.test', true],
    ['a.test:9000', 'a.test', false],
    ['192.0.2.0/24', '192.0.2.7', true],
    ['192.0.2.0/24', '198.51.100.7', false],
    ['2.7', '192.0.2.7', false],
    ['192.0.2.0/99', '192.0.2.7', false],
    ['::1', '[::1]', true],
    ['[::1]:9000', '[::1]:9000', true],
    ['', '127.0.0.1', false],
  ] as const;
  for (const [entry, host, isDirect] of cases) {
    const proxy = proxyOf('env', { HTTPS_PROXY: 'proxy.test', NO_PROXY: entry });
    assert.equal(proxyFor(new URL(`https://${host}`), proxy) === null, isDirect, `${entry} and ${host}`);
  }
});

test('a connection error names the proxy, or suggests the setting if a variable would apply', () => {
  const [url, env] = [new URL('https://a.test'), { HTTPS_PROXY: 'http://me:a-secret@proxy.test:3128' }];
  assert.equal(routeNoteOf(url, proxyOf('env', env), env), ' (through the proxy proxy.test:3128)');
  assert.equal(routeNoteOf(url, undefined, env), ' (HTTPS_PROXY is set, but is used only with jackdaw.http.proxy=env)');
  assert.equal(routeNoteOf(url, undefined, { ...env, NO_PROXY: 'a.test' }) + routeNoteOf(url, noProxy, env), '');
});

test("plain HTTP goes to the proxy with an absolute URL and the proxy's login, and forbids caching", async (t) => {
  const { server, address } = await listen(t);
  const received = once(server, 'request') as Promise<[IncomingMessage]>;
  await send('http://127.0.0.1:1/a?b=c', proxyOf(`http://me:p%40ss@${address}`));
  const [{ url, headers }] = await received;
  assert.deepEqual([url, headers.host], ['http://127.0.0.1:1/a?b=c', '127.0.0.1:1']);
  assert.deepEqual(
    [headers['proxy-authorization'], headers['cache-control']],
    [`Basic ${btoa('me:p@ss')}`, 'no-cache, no-store'],
  );
});

test('a tunnel that is rejected or never answered fails the request, and the destination is not contacted', async (t) => {
  const [{ server, address }, destination] = [await listen(t), await listen(t)];
  let directConnections = 0;
  destination.server.on('connection', () => directConnections++);
  const [url, proxy] = [`https://${destination.address}/`, proxyOf(`http://${address}`)];
  server.once('connect', (_request, socket) => socket.end('HTTP/1.1 404 Not Found\r\n\r\n'));
  await assert.rejects(send(url, proxy), /the proxy rejected the connection to 127.0.0.1:\d+ with status 404/);

  const aborter = new AbortController();
  const aborted = assert.rejects(send(url, proxy, aborter.signal), /aborted/);
  const [, socket] = (await once(server, 'connect')) as [IncomingMessage, Socket];
  aborter.abort();
  await Promise.all([aborted, once(socket.resume(), 'end')]);
  socket.destroy();
  await assert.rejects(send(`http://${destination.address}/`, proxyOf('http://127.0.0.1:1')), /ECONNREFUSED/);
  assert.equal(directConnections, 0);
});

test('every request has a User-Agent, also one for a tunnel', async (t) => {
  const { server, address } = await listen(t);
  const agents: (string | undefined)[] = [];
  server.on('request', ({ headers }: IncomingMessage) => agents.push(headers['user-agent']));
  server.on('connect', ({ headers }: IncomingMessage, socket: Socket) => {
    agents.push(headers['user-agent']);
    socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
  });
  await send(`http://${address}`, undefined);
  await send(`http://${address}`, proxyOf(`http://${address}`));
  await assert.rejects(send(`https://${address}`, proxyOf(`http://${address}`)), /status 403/);
  assert.deepEqual(agents, ['jackdaw', 'jackdaw', 'jackdaw']);
});

/** Tests authentication on a real broker's API port over TLS, by password, console cookie and client certificate. */
import assert from 'node:assert/strict';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { connect } from 'node:tls';
import { authority, certificateOf, startSecured, tlsSettings } from './secured-brokers.ts';

interface RequestOptions {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
  readonly own?: ReturnType<typeof certificateOf>;
}

const api = { 'schema.registry.port': '0', 'schema.registry.security.protocol': 'SSL' };

async function send(
  port: number,
  path: string,
  { method = 'GET', headers = {}, body, own }: RequestOptions = {},
): Promise<IncomingMessage> {
  const options = {
    host: '127.0.0.1',
    port,
    path,
    method,
    headers,
    agent: false as const,
    ca: authority.certificate,
    ...(own !== undefined && { key: own.key, cert: own.certificate }),
  };
  const response = await new Promise<IncomingMessage>(
    (resolve, reject) => void request(options, resolve).on('error', reject).end(body),
  );
  await text(response);
  return response;
}

/** Returns the response statuses of the registry and the gateway. */
async function statuses(port: number, requestOptions: RequestOptions = {}): Promise<(number | undefined)[]> {
  return [(await send(port, '/subjects', requestOptions)).statusCode, (await send(port, '/topics', requestOptions)).statusCode];
}

test('a console cookie authenticates allowed origins on the API port until logout', async (context) => {
  const origin = 'https://shop.example.com';
  const { broker } = await startSecured(context, {
    ...api,
    ...tlsSettings(),
    'admin.port': '0',
    'admin.security.protocol': 'SSL',
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="wonder";',
    'access.control.allow.origin': origin,
  });
  const { adminPort, registryPort: port } = broker;
  assert.deepEqual(await statuses(port), [401, 401]);
  const authorization = `Basic ${Buffer.from('alice:wonder').toString('base64')}`;
  assert.deepEqual(await statuses(port, { headers: { authorization } }), [200, 200]);

  const ofConsole = { 'x-jackdaw-console': '1' };
  const body = JSON.stringify({ user: 'alice', password: 'wonder' });
  const login = await send(adminPort, '/api/v1/session', { method: 'POST', headers: ofConsole, body });
  const cookie = login.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
  assert.deepEqual(await statuses(port, { headers: { cookie } }), [200, 200]);
  const allowed = await send(port, '/topics', { headers: { cookie, origin } });
  assert.deepEqual([allowed.statusCode, allowed.headers['access-control-allow-credentials']], [200, 'true']);
  assert.deepEqual(await statuses(port, { headers: { cookie, origin: 'https://other.example.com' } }), [403, 403]);
  await send(adminPort, '/api/v1/session', { method: 'DELETE', headers: { ...ofConsole, cookie } });
  assert.deepEqual(await statuses(port, { headers: { cookie } }), [401, 401]);
});

test('a client certificate authenticates the caller if the API port requires one', async (context) => {
  const { broker } = await startSecured(context, {
    ...api,
    ...tlsSettings(),
    listeners: 'SSL://127.0.0.1:0',
    'listener.name.schema.registry.ssl.client.auth': 'required',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  });
  assert.deepEqual(await statuses(broker.registryPort, { own: certificateOf('anna') }), [200, 200]);
  await assert.rejects(statuses(broker.registryPort));
});

for (const key of ['ssl.client.auth', 'listener.name.ssl.ssl.client.auth']) {
  test(`without an authorizer, ${key}=required closes the HTTP ports to anonymous callers`, async (context) => {
    const ports = { 'schema.registry.port': '0', 'admin.port': '0' };
    const { broker, lines } = await startSecured(context, {
      ...ports,
      ...tlsSettings(),
      listeners: 'SSL://127.0.0.1:0',
      [key]: 'required',
    });
    const urls = [`${broker.registryPort}/subjects`, `${broker.registryPort}/topics`, `${broker.adminPort}/api/v1/topics`];
    for (const url of urls) assert.equal((await fetch(`http://127.0.0.1:${url}`)).status, 401, url);
    assert.equal(lines('schema.registry.port requires a login').length, 1);
  });
}

test('without an authorizer, a client certificate admits a caller to the API port', async (context) => {
  const { broker } = await startSecured(context, {
    ...api,
    ...tlsSettings(),
    listeners: 'SSL://127.0.0.1:0',
    'ssl.client.auth': 'required',
  });
  assert.deepEqual(await statuses(broker.registryPort, { own: certificateOf('anna') }), [200, 200]);
  await assert.rejects(statuses(broker.registryPort));
});

test('HTTPS serves a client that offers only HTTP/1.0', async (context) => {
  const { broker } = await startSecured(context, { ...api, ...tlsSettings() });
  const socket = connect({
    host: '127.0.0.1',
    port: broker.registryPort,
    ca: authority.certificate,
    ALPNProtocols: ['http/1.0'],
  });
  socket.write('GET / HTTP/1.0\r\nhost: 127.0.0.1\r\n\r\n');
  assert.match(await text(socket), /^HTTP\/1\.1 200 /);
});

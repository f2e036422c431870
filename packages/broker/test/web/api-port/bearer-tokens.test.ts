/** Tests bearer tokens on the API port, with a mock identity provider on the loopback interface. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { Cluster, describeConfigs } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { startSecured } from '../../core/security/secured-brokers.ts';

const [provider, outsider] = [generateKeyPairSync('ed25519'), generateKeyPairSync('ed25519')];
const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1_000) + seconds;

function tokenOf(claims: object = {}, { privateKey } = provider): string {
  const all = { sub: 'alice', iss: 'https://idp', aud: 'kafka', iat: inSeconds(-60), exp: inSeconds(600), ...claims };
  const signed = `${encoded({ alg: 'EdDSA', kid: 'k' })}.${encoded(all)}`;
  return `${signed}.${sign(null, Buffer.from(signed), privateKey).toString('base64url')}`;
}

async function start(context: TestContext) {
  const keys = JSON.stringify({ keys: [{ ...provider.publicKey.export({ format: 'jwk' }), kid: 'k' }] });
  const server = createServer((_request, response) => response.end(keys)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close().closeAllConnections());
  const secured = await startSecured(context, {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'security.inter.broker.protocol': 'PLAINTEXT',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`,
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.expected.issuer': 'https://idp',
    'connection.failed.authentication.delay.ms': '0',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice',
    'schema.registry.port': '0',
    'schema.registry.security.protocol': 'PLAINTEXT',
  });
  const request = (token: string, path: string, body?: object): Promise<Response> =>
    fetch(`http://127.0.0.1:${secured.broker.registryPort}${path}`, {
      headers: {
        authorization: `Bearer ${token}`,
        'content-type': 'application/vnd.kafka.json.v2+json',
        ...(path.startsWith('/consumers') && { 'content-type': 'application/json' }),
      },
      ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
    });
  return { ...secured, request };
}

test('a token authenticates its subject, under the rules of the OAUTHBEARER listener', async (context) => {
  const { request, lines } = await start(context);
  assert.equal((await request(tokenOf(), '/subjects')).status, 200);
  assert.equal((await request(tokenOf(), '/topics/t', { records: [{ value: 1 }] })).status, 200);
  assert.equal((await request(tokenOf({ sub: 'bob' }), '/topics/t', { records: [{ value: 1 }] })).status, 403);
  const invalid = [{ aud: 'other' }, { iss: 'other' }, { exp: inSeconds(-1) }].map((claims) => tokenOf(claims));
  for (const token of [...invalid, tokenOf({}, outsider), 'nonsense']) {
    const { status, headers } = await request(token, '/topics');
    assert.equal(status, 401);
    assert.match(headers.get('www-authenticate') ?? '', /Bearer/);
    assert.deepEqual(lines(token), []);
  }
  assert.ok(lines('it has an unexpected audience (aud)').length > 0);
});

test('streams and consumers end when the token expires, unless a consumer gets a new one', async (context) => {
  const { request } = await start(context);
  await request(tokenOf(), '/topics/t', { records: [{ value: 1 }] });
  await request(tokenOf(), '/consumers/g', { name: 'first' });
  const short = tokenOf({ exp: inSeconds(5) });
  for (const name of ['renewed', 'expired']) assert.equal((await request(short, '/consumers/g', { name })).status, 200);
  const statusOf = async (name: string) => (await request(tokenOf(), `/consumers/g/instances/${name}/subscription`)).status;
  assert.equal(await statusOf('renewed'), 200);
  assert.match(await (await request(short, '/topics/t/events')).text(), /the bearer token has expired/);
  assert.equal((await request(short, '/topics')).status, 401);
  // A request to the consumer would renew it, so wait until its name is free instead.
  const isNameFree = async (): Promise<boolean> => (await request(tokenOf(), '/consumers/g', { name: 'expired' })).status !== 409;
  await until('the consumer ends with its token', isNameFree, { timeoutMs: 60_000, intervalMs: 100 });
  assert.equal(await statusOf('renewed'), 200);
});

test('a user without cluster ACLs can read the registry’s address and no other broker config', async (context) => {
  const { bootstrapServers } = await start(context);
  const token = () => Promise.resolve(tokenOf({ sub: 'bob' }));
  const cluster = await Cluster.connect({ bootstrapServers, sasl: { mechanism: 'OAUTHBEARER', token } });
  context.after(() => cluster.close());
  const [name] = [...cluster.brokers.keys()].map(String);
  const describe = async (keys: readonly string[]) =>
    (await describeConfigs(cluster, [{ type: 'broker', name: name ?? '' }], { keys }))[0];
  const address = await describe(['schema.registry.port', 'schema.registry.security.protocol']);
  assert.deepEqual(
    address?.entries.map(({ value }) => value),
    ['0', 'PLAINTEXT'],
  );
  for (const keys of [[], ['schema.registry.port', 'log.dirs']]) {
    assert.equal((await describe(keys))?.error?.codeName, 'CLUSTER_AUTHORIZATION_FAILED');
  }
});

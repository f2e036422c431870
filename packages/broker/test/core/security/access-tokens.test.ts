/** Tests OAuth access token validation, including key rotation and identity provider outages. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { constants, createHmac, generateKeyPairSync, sign, type KeyObject } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { Cluster } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { KeySet } from '../../../src/core/security/key-set.ts';
import type { TokenRules } from '../../../src/core/security/json-web-token.ts';
import { oauthExchange } from '../../../src/core/security/oauth-exchange.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';
import { startSecured } from './secured-brokers.ts';

const nowSeconds = 1_800_000_000;
const rules: TokenRules = {
  audiences: ['kafka'],
  issuer: 'https://idp',
  clockSkewMs: 30_000,
  subjectClaim: 'sub',
};
const good = { sub: 'alice', iss: 'https://idp', aud: 'kafka', iat: nowSeconds - 60, exp: nowSeconds + 600 };

interface Signer {
  readonly kid?: string;
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
}

const rsa = (kid: string, modulusLength = 2048): Signer => ({ kid, ...generateKeyPairSync('rsa', { modulusLength }) });
const ec = (kid: string, namedCurve: string): Signer => ({ kid, ...generateKeyPairSync('ec', { namedCurve }) });
const signers = {
  rsa: rsa('rsa'),
  weak: rsa('weak', 1024),
  p256: ec('p256', 'prime256v1'),
  p384: ec('p384', 'secp384r1'),
  p521: ec('p521', 'secp521r1'),
  ed: { kid: 'ed', ...generateKeyPairSync('ed25519') },
} as const;
const outsider = rsa('rsa');

interface Header {
  readonly alg?: string;
  readonly crit?: readonly string[];
  readonly b64?: boolean;
}

const encoded = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

function tokenOf(claims: object, { kid, privateKey }: Signer, header: Header = {}): string {
  const { alg = 'RS256' } = header;
  const signed = `${encoded({ alg, typ: 'JWT', ...(kid === undefined ? {} : { kid }), ...header })}.${encoded(claims)}`;
  const padding = alg.startsWith('PS')
    ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }
    : {};
  const hash = alg === 'EdDSA' ? null : `sha${alg.slice(2)}`;
  const signature = sign(hash, Buffer.from(signed), { key: privateKey, dsaEncoding: 'ieee-p1363', ...padding });
  return `${signed}.${signature.toString('base64url')}`;
}

const published = ({ kid, publicKey }: Signer, more: object = {}): object => ({
  ...publicKey.export({ format: 'jwk' }),
  ...(kid === undefined ? {} : { kid }),
  ...more,
});

interface Provider {
  readonly url: string;
  keys: readonly object[];
  asked: number;
  readonly server: Server;
}

async function provider(context: TestContext, keys: readonly object[]): Promise<Provider> {
  const server = createServer((_request, response) => {
    idp.asked++;
    response.end(JSON.stringify({ keys: idp.keys }));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  context.after(() => server.close());
  const idp: Provider = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`, keys, asked: 0, server };
  return idp;
}

interface Checker {
  readonly timers: ManualTimers;
  readonly closed: AbortController;
  readonly failures: unknown[];
  /** Returns the authenticated principal, or the reason for the rejection. */
  readonly check: (token: string, changed?: Partial<TokenRules>) => Promise<string>;
}

function checker(url: string): Checker {
  const timers = new ManualTimers();
  const closed = new AbortController();
  const failures: unknown[] = [];
  const keys = new KeySet({
    url,
    refreshMs: 60_000,
    retryBackoffMs: 100,
    maxRetryBackoffMs: 10_000,
    tls: {},
    clock: timers.clock,
    timers,
    closed: closed.signal,
    onFailure: (error) => void failures.push(error),
  });
  return {
    timers,
    closed,
    failures,
    check: async (token, changed) => {
      const exchange = oauthExchange({ keys, rules: { ...rules, ...changed }, wallMs: () => nowSeconds * 1_000 });
      const step = await exchange.step(Buffer.from(`n,,\u0001auth=Bearer ${token}\u0001\u0001`));
      if (step.kind === 'accepted' && step.principal.groups !== undefined) return JSON.stringify(step.principal.groups);
      if (step.kind === 'accepted') return `${step.principal.name} until ${step.expiresMs}`;
      const end = await exchange.step(Buffer.of(1));
      assert.ok(step.kind === 'challenge' && end.kind === 'refused' && end.clientMessage === '{"status":"invalid_token"}');
      return end.reason;
    },
  };
}

test('a token needs a subject and a valid audience, issuer and lifetime', async (context) => {
  const { url } = await provider(context, [published(signers.rsa)]);
  const { check } = checker(url);
  const cases: readonly (readonly [object, RegExp])[] = [
    [{}, /^alice until 1800000600000$/],
    // RFC 7519 §4.1.3: the audience is a string or a list of strings, and each must match exactly.
    [{ aud: ['other', 'kafka'] }, /^alice/],
    [{ aud: 'other kafka' }, /(no|unexpected) audience/],
    [{ aud: ['other kafka'] }, /(no|unexpected) audience/],
    [{ aud: 'Kafka' }, /(no|unexpected) audience/],
    [{ aud: [] }, /(no|unexpected) audience/],
    [{ aud: { kafka: 'kafka' } }, /(no|unexpected) audience/],
    [{ aud: undefined }, /(no|unexpected) audience/],
    [{ iss: 'https://idp/' }, /(no|unexpected) issuer/],
    [{ iss: undefined }, /(no|unexpected) issuer/],
    [{ exp: nowSeconds - 29 }, /^alice/],
    [{ exp: nowSeconds - 30 }, /has expired/],
    [{ exp: undefined }, /no expiry/],
    [{ exp: '1800000600' }, /exp/],
    [{ iat: undefined }, /no issue time/],
    [{ nbf: nowSeconds + 30 }, /^alice/],
    [{ nbf: nowSeconds + 31 }, /not valid yet/],
    [{ sub: undefined }, /no subject claim/],
    [{ sub: '  ' }, /no subject claim/],
    [{ sub: ' admin\n' }, /^admin(?!\n)/],
    [{ sub: '\u00a0admin' }, /^\u00a0admin/],
    [{ sub: 7 }, /no subject claim/],
    [{ sub: 'x'.repeat(10_000) }, /too long/],
  ];
  for (const [claims, expected] of cases) {
    assert.match(await check(tokenOf({ ...good, ...claims }, signers.rsa)), expected, JSON.stringify(claims).slice(0, 80));
  }
  const odd = { ...good, aud: 'x', iss: 'y', login: 'bob' };
  assert.match(await check(tokenOf(odd, signers.rsa), { audiences: [], issuer: null, subjectClaim: 'login' }), /^bob/);
  // Properties inherited from Object.prototype are not claims.
  assert.match(await check(tokenOf(good, signers.rsa), { subjectClaim: 'constructor' }), /no subject claim/);
});

test('a token must be signed by a provider key with a matching algorithm', async (context) => {
  const keys = Object.values(signers).map((signer) => published(signer));
  const { url } = await provider(context, [...keys, { kty: 'oct', k: 'c2VjcmV0', kid: 'secret' }, { kty: 'none' }]);
  const { check } = checker(url);
  const kinds: readonly (readonly [Signer, readonly string[]])[] = [
    [signers.rsa, ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512']],
    [signers.p256, ['ES256']],
    [signers.p384, ['ES384']],
    [signers.p521, ['ES512']],
    [signers.ed, ['EdDSA']],
  ];
  for (const [signer, algorithms] of kinds) {
    for (const alg of algorithms) assert.match(await check(tokenOf(good, signer, { alg })), /^alice/, alg);
  }
  const { kid: _kid, ...unnamed } = signers.rsa;
  assert.match(await check(tokenOf(good, unnamed)), /^alice/, 'a token may leave out which key it is');

  const real = tokenOf(good, signers.rsa);
  const [header = '', claims = '', signature = ''] = real.split('.');
  const publicPem = signers.rsa.publicKey.export({ type: 'spki', format: 'pem' });
  const hmacOf = (key: string | Buffer, kid: string): string => {
    const text = `${encoded({ alg: 'HS256', kid })}.${claims}`;
    return `${text}.${createHmac('sha256', key).update(text).digest('base64url')}`;
  };
  const invalidTokens: readonly (readonly [string, string])[] = [
    ['another key of the same name', tokenOf(good, outsider)],
    ['other claims', `${header}.${encoded({ ...good, sub: 'admin' })}.${signature}`],
    ['a weak key', tokenOf(good, signers.weak)],
    ['an algorithm of another curve', tokenOf(good, signers.p384, { alg: 'ES256' })],
    ['the public key as a secret', hmacOf(publicPem, 'rsa')],
    ['a secret that is published', hmacOf('secret', 'secret')],
    ['no signature', `${encoded({ alg: 'none' })}.${claims}.`],
    ['no signature, with some text', `${encoded({ alg: 'none' })}.${claims}.${signature}`],
    ['an unknown extension', tokenOf(good, signers.rsa, { crit: ['exp'] })],
    ['unencoded claims', tokenOf(good, signers.rsa, { crit: ['b64'], b64: false })],
    ['a part too many', `${real}.${signature}`],
    ['text', 'geheim'],
    ['a large token', tokenOf({ ...good, more: 'x'.repeat(70_000) }, signers.rsa)],
  ];
  for (const [what, token] of invalidTokens) {
    const reason = await check(token);
    assert.doesNotMatch(reason, /^(alice|admin)/, what);
    assert.ok(!reason.includes('geheim') && reason.length < 200, 'the token is not revealed');
  }
});

test('rotated keys apply immediately, and cached keys are used while the provider is down', async (context) => {
  const idp = await provider(context, [published(signers.rsa)]);
  const { check, timers, failures } = checker(idp.url);
  const old = tokenOf(good, signers.rsa);
  const next = { ...rsa('next') };
  assert.match(await check(old), /^alice/);
  assert.equal(idp.asked, 1);

  // Made-up key ids cause at most one request to the provider every ten seconds.
  for (let i = 0; i < 20; i++)
    assert.match(await check(tokenOf(good, { ...outsider, kid: `k${i}` })), /does not match any of the provider's keys/);
  assert.equal(idp.asked, 1);
  timers.pass(10_000);
  idp.keys = [published(next), published(signers.rsa, { use: 'enc' })];
  assert.match(await check(tokenOf(good, next)), /^alice/);
  assert.equal(idp.asked, 2);
  assert.match(
    await check(old),
    /does not match any of the provider's keys/,
    'a key that is taken back, or is for something else',
  );

  idp.server.close();
  idp.server.closeAllConnections();
  timers.pass(3_600_000);
  for (let i = 0; i < 3; i++) assert.match(await check(tokenOf(good, next)), /^alice/);
  while (failures.length === 0) await new Promise(setImmediate);
  assert.match(await check(tokenOf(good, next)), /^alice/);
});

test('a withdrawn key stops working without any login in between, even if a refresh fails', async (context) => {
  const idp = await provider(context, [published(signers.rsa)]);
  const { check, timers, closed, failures } = checker(idp.url);
  const refreshAfter = async (ms: number): Promise<void> => {
    timers.pass(ms);
    await until('the next refresh is scheduled', () => timers.open === 1);
  };
  assert.match(await check(tokenOf(good, signers.rsa)), /^alice/);
  idp.server.prependOnceListener('request', (_request, response) => void response.writeHead(503));
  idp.keys = [published(signers.ed)];
  await refreshAfter(60_000);
  assert.equal(failures.length, 1);
  await refreshAfter(100);
  assert.equal(idp.asked, 3);
  assert.match(await check(tokenOf(good, signers.rsa)), /does not match/);
  idp.keys = [];
  await refreshAfter(60_000);
  assert.match(await check(tokenOf(good, signers.ed, { alg: 'EdDSA' })), /does not match/);
  closed.abort();
  assert.equal(timers.open, 0);
});

test('groups come from the configured claim, and a token whose groups were left out is rejected or marked', async (context) => {
  const { check } = checker((await provider(context, [published(signers.rsa)])).url);
  const overage = { _claim_names: { groups: 'src1' } };
  const cases: readonly (readonly [claim: string | undefined, claims: object, expected: string])[] = [
    [undefined, { groups: ['a'], ...overage }, 'alice until'],
    ['groups', { groups: ['b', '/a', 'b'] }, '["/a","b"]'],
    ['groups', { groups: 'CN=Domain Users,DC=example' }, '["CN=Domain Users,DC=example"]'],
    ['groups', {}, '["(unknown)"]'],
    ['constructor', {}, '["(unknown)"]'],
    ['a.b', { a: { b: ['nested'] }, 'a.b': ['literal'] }, '["literal"]'],
    ['resource_access.my.app.roles', { resource_access: { my: {}, 'my.app': { roles: ['r'] } } }, '["r"]'],
    ['groups', { groups: [{ name: 'a' }] }, 'a list of strings'],
    ['groups', overage, 'use app roles'],
    ['groups', { hasgroups: true }, 'use app roles'],
    ['roles', { ...overage, hasgroups: true }, '["(unknown)"]'],
  ];
  for (const [groupsClaim, claims, expected] of cases) {
    const result = await check(tokenOf({ ...good, ...claims }, signers.rsa), { groupsClaim });
    assert.ok(result.includes(expected), `${JSON.stringify(claims)}: ${result}`);
  }
});

test('keys without a key id are tried in turn', async (context) => {
  const keys = [outsider, signers.p256, signers.rsa].map((signer) =>
    published({ ...signer, kid: undefined } as unknown as Signer),
  );
  const { url } = await provider(context, keys);
  const { check } = checker(url);
  assert.match(await check(tokenOf(good, signers.rsa)), /^alice/);
  assert.match(await check(tokenOf(good, signers.p256, { alg: 'ES256' })), /^alice/);
});

test('clients authenticate to a broker with OAUTHBEARER', async (context) => {
  const { url } = await provider(context, [published(signers.rsa)]);
  const { bootstrapServers, lines } = await startSecured(context, {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'security.inter.broker.protocol': 'PLAINTEXT',
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': url,
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.expected.issuer': 'https://idp',
    'connection.failed.authentication.delay.ms': '0',
  });
  const seconds = Math.floor(Date.now() / 1_000);
  const connect = (claims: object): Promise<Cluster> => {
    const token = tokenOf({ ...good, iat: seconds, exp: seconds + 60, ...claims }, signers.rsa);
    return Cluster.connect({
      bootstrapServers,
      deadlineMs: 5_000,
      sasl: { mechanism: 'OAUTHBEARER', token: () => Promise.resolve(token) },
    });
  };
  const cluster = await connect({});
  assert.deepEqual((await cluster.fetchMetadata(null)).topics, []);
  await cluster.close();
  assert.ok(lines('"user":"alice"').length > 0);
  await assert.rejects(connect({ aud: 'other kafka' }));
  assert.ok(lines('it has an unexpected audience (aud)').length > 0);
});

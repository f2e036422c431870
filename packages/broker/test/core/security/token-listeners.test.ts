/** Tests which rules the HTTP ports apply to a token if several listeners enable OAUTHBEARER, and how a rejection is recorded. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { until } from '@jackdaw/harness';
import { AuditAggregator } from '../../../src/core/security/audit-aggregator.ts';
import { oauthExchange } from '../../../src/core/security/oauth-exchange.ts';
import { SaslLogin } from '../../../src/core/security/sasl-login.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';
import { startSecured } from './secured-brokers.ts';
import { fileWith, keySet, oauthSettings, tokenOf } from './signed-tokens.ts';

const apps = 'listener.name.apps.';
const own = 'jackdaw.sasl.oauthbearer.';
const withoutClaim = { groups: undefined };

/** The listener APPS comes first. `whoIs` returns the principal and groups at the console, or null for a rejected token. */
async function start(context: TestContext, settings: Readonly<Record<string, string>>) {
  const { broker, lines } = await startSecured(context, {
    ...oauthSettings,
    listeners: 'APPS://127.0.0.1:0,MAIN://127.0.0.1:0',
    'listener.security.protocol.map': 'APPS:SASL_PLAINTEXT,MAIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    'connection.failed.authentication.delay.ms': '0',
    'admin.port': '0',
    [`${own}groups.claim.required`]: 'true',
    [`${apps}${own}groups.claim.required`]: 'false',
    ...settings,
  });
  const whoIs = async (claims: object = {}): Promise<string | null> => {
    const headers = { authorization: `Bearer ${tokenOf('carl', ['ext'], 3_600, claims)}` };
    const response = await fetch(`http://127.0.0.1:${broker.adminPort}/api/v1/session`, { headers });
    const { principal, groups } = (await response.json()) as { principal: string | null; groups: string[] };
    return principal && [principal, ...groups].join(' ');
  };
  return { whoIs, lines };
}

test('a lax listener neither hides the groups of a token nor admits one without the required claim', async (context) => {
  const { whoIs, lines } = await start(context, {
    [`${apps}${own}groups.claim.name`]: '',
    [`${apps}sasl.oauthbearer.expected.audience`]: 'kafka,apps',
  });
  await until('groups are in effect', async () => (await whoIs({ jti: Math.random() })) === 'User:carl ext');
  assert.equal(await whoIs(withoutClaim), null);
  assert.equal(await whoIs({ ...withoutClaim, aud: 'apps' }), 'User:carl');
  assert.match(lines('"action":"Login"').join(), /"tokenSubject":"carl".*listener MAIN: token rejected: it lacks the required/);
  assert.equal(await whoIs({ sub: 'dan', aud: 'other' }), null);
  assert.match(lines('"tokenSubject":"dan"').join(), /unexpected audience/);
});

test('a listener that could not load its keys still prevents a laxer one from deciding', async (context) => {
  const url = `file://${fileWith('none.json', '{"keys":[]}')}`;
  const { whoIs } = await start(context, { 'listener.name.main.sasl.oauthbearer.jwks.endpoint.url': url });
  assert.equal(await whoIs(withoutClaim), null);
});

test('the inter-broker listener admits no token over HTTP, but its stricter rules apply', async (context) => {
  const { whoIs } = await start(context, {
    'inter.broker.listener.name': 'MAIN',
    'sasl.enabled.mechanisms': 'OAUTHBEARER,SCRAM-SHA-512',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
    'sasl.jaas.config':
      'org.apache.kafka.common.security.scram.ScramLoginModule required username="b" password="a-long-password-123";',
    'listener.name.main.sasl.oauthbearer.expected.audience': 'kafka,internal',
  });
  assert.equal(await whoIs(), 'User:carl ext');
  assert.equal(await whoIs(withoutClaim), null);
  assert.equal(await whoIs({ aud: 'internal' }), null);
});

test('a token is rejected if listeners give it different groups, unless one listener is named', async (context) => {
  const otherClaim = { [`${apps}${own}groups.claim.name`]: 'roles' };
  const { whoIs, lines } = await start(context, otherClaim);
  assert.equal(await whoIs(), null);
  assert.match(lines('"action":"Login"').join(), /give it different .*jackdaw\.http\.password\.sources/);
  const named = await start(context, { ...otherClaim, 'jackdaw.http.password.sources': 'APPS' });
  assert.equal(await named.whoIs(withoutClaim), 'User:carl (unknown)');
});

test('the first listener names the user, as in earlier releases', async (context) => {
  const { whoIs } = await start(context, { [`${apps}${own}principal.prefix`]: 'apps/', [`${apps}${own}groups.claim.name`]: '' });
  await until('groups are in effect', async () => (await whoIs({ jti: Math.random() })) === 'User:apps/carl ext');
});

test("another issuer's users and groups have the prefixes of their own listener", async (context) => {
  const { whoIs } = await start(context, {
    [`${apps}sasl.oauthbearer.expected.issuer`]: 'partner',
    [`${apps}${own}principal.prefix`]: 'partner/',
    [`${apps}${own}groups.prefix`]: 'partner/',
  });
  assert.equal(await whoIs(), 'User:carl ext');
  assert.equal(await whoIs({ iss: 'partner' }), 'User:partner/carl partner/ext');
  assert.equal(await whoIs({ ...withoutClaim, iss: 'partner' }), 'User:partner/carl partner/(unknown)');
});

test('a rejected token is reported once with its subject, without waiting for the client to acknowledge it', async () => {
  const [key] = (JSON.parse(keySet) as { keys: [object] }).keys;
  const rules = { audiences: ['other'], issuer: 'idp', clockSkewMs: 0, subjectClaim: 'sub' };
  const begin = () => oauthExchange({ keys: { firstOf: (_id, check) => check(key) }, rules, wallMs: Date.now });
  const timers = new ManualTimers();
  const subjects: unknown[] = [];
  const login = new SaslLogin({
    mechanisms: new Map([['OAUTHBEARER', { begin, maxReauthMs: 0 }]]),
    failureDelayMs: 0,
    clock: timers.clock,
    timers,
    events: {
      onRejected: ({ tokenSubject }) => void subjects.push(tokenSubject),
      onAccepted: () => assert.fail('accepted'),
      onExpired: () => assert.fail('expired'),
    },
    onAuthenticated: () => assert.fail('authenticated'),
    end: () => undefined,
  });
  await login.onHandshake('OAUTHBEARER', 1);
  await login.onAuthenticate(Buffer.from(`n,,\u0001auth=Bearer ${tokenOf('dan', [])}\u0001\u0001`));
  assert.deepEqual(subjects, ['dan']);
  assert.match((await login.onAuthenticate(Buffer.of(1))).errorMessage ?? '', /invalid_token/);
  assert.deepEqual(subjects, ['dan']);
});

test('events that are only counted keep their subject', () => {
  const subjects: unknown[] = [];
  const limits = { perSource: 1, total: 10 };
  const aggregator = new AuditAggregator(
    new ManualTimers(),
    (entry) => void subjects.push([entry.resource, entry.tokenSubject]),
    limits,
  );
  const denial = {
    principal: 'User:dan',
    tokenSubject: 'dan',
    action: 'Fetch',
    resourceType: 'topic',
    outcome: 'denied',
  } as const;
  for (const resource of ['a', 'b']) aggregator.add({ ...denial, resource });
  aggregator.flush();
  assert.deepEqual(subjects, [
    ['a', 'dan'],
    ['*', 'dan'],
  ]);
});

/** Tests a listener's OAuth settings: trust in a provider behind a company CA, groups, and warnings. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { issueCertificate } from '@jackdaw/pki';
import { groupAclWarning, groupDenyWarning } from '../../../src/core/security/group-acls.ts';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { openGuard, type GuardServices } from '../../../src/core/security/open-guard.ts';
import { TlsContexts } from '../../../src/core/security/tls-contexts.ts';
import { logInWithToken } from '../../../src/core/security/token-login.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';
import { authority, certificateOf, days, loopback, tlsSettings } from './secured-brokers.ts';
import { fileWith, keySet, oauthSettings, tokenOf } from './signed-tokens.ts';

type Settings = Readonly<Record<string, string>>;

const claimKey = 'jackdaw.sasl.oauthbearer.groups.claim.name';
const requiredKey = 'jackdaw.sasl.oauthbearer.groups.claim.required';
const base = {
  listeners: 'SASL_SSL://127.0.0.1:9092',
  ...tlsSettings(),
  'security.inter.broker.protocol': 'SSL',
  ...oauthSettings,
};

const logged: string[] = [];

function jaas(options: string): Settings {
  const module = 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule';
  return { 'listener.name.sasl_ssl.oauthbearer.sasl.jaas.config': `${module} required ${options};` };
}

function load(settings: Settings) {
  const loaded = loadConfig({ env: {}, sets: Object.entries({ ...base, ...settings }).map(([key, value]) => `${key}=${value}`) });
  if (!loaded.ok) throw new Error(loaded.errors.join('\n'));
  return loaded;
}

/** Returns the user's name and groups, or null if the listener rejects the token. */
async function logIn(given: Settings, claims: object = {}): Promise<string | null> {
  const settings = new ListenerSettings(load(given).config.view, 'SASL_SSL');
  const services = {
    clock: { wallMs: Date.now, monotonicMs: () => 0 },
    timers: new ManualTimers(),
    users: { credentialsFor: () => null, hasPassword: () => false },
    log: { onKeySetFailure: () => undefined, warnRateLimited: (_fields: object, line: string) => logged.push(line) },
    closed: AbortSignal.abort(),
  } as unknown as GuardServices;
  const contexts = new TlsContexts(settings);
  const guard = await openGuard({ name: 'SASL_SSL', protocol: 'SASL_SSL' }, settings, { contexts, services });
  const login = await logInWithToken(
    [...(guard?.mechanisms.values() ?? [])].map((mechanism) => ({ ...mechanism, name: 'SASL_SSL', isSource: true })),
    tokenOf('admin', ['sales'], 3_600, claims),
    Date.now,
  );
  return login.kind === 'accepted' ? [login.principal.name, ...(login.principal.groups ?? [])].join(' ') : null;
}

test('a provider is trusted through its JAAS truststore, or else the listener truststore and NODE_EXTRA_CA_CERTS', async (t) => {
  const company = issueCertificate({ commonName: 'company', usage: 'authority', ...days(0, 100) });
  const { key, certificate: cert } = certificateOf('idp', loopback, company);
  // Like Kubernetes, this provider rejects a client that accepts only application/json.
  const server = createServer({ key, cert }, ({ headers }, response) =>
    response.writeHead(headers.accept?.includes('application/jwk-set+json') === true ? 200 : 406).end(keySet),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close().closeAllConnections());
  const provider = { 'sasl.oauthbearer.jwks.endpoint.url': `https://127.0.0.1:${(server.address() as AddressInfo).port}/keys` };
  const trusting = (file: string): Settings => ({ ...provider, ...jaas(`ssl.truststore.location="${file}"`) });
  const companyFile = fileWith('company.pem', company.certificate);
  const ofListener = { 'ssl.truststore.certificates': authority.certificate + company.certificate };

  assert.equal(await logIn(provider), null);
  assert.equal(await logIn(trusting(companyFile)), 'admin sales');
  assert.equal(await logIn({ ...provider, ...ofListener }), 'admin sales');
  assert.equal(await logIn({ ...trusting(fileWith('other.pem', authority.certificate)), ...ofListener }), null);
  assert.match(load(trusting(`${companyFile}.missing`)).warnings.join(), /ssl\.truststore\.location: file not found/);
  process.env['NODE_EXTRA_CA_CERTS'] = companyFile;
  assert.equal(await logIn(provider), 'admin sales');
});

test('groups need the claim, and the broker warns if it is not configured', async () => {
  assert.equal(await logIn({ [claimKey]: '' }), 'admin');
  assert.equal(groupAclWarning(load({}).config), null);
  assert.match(groupAclWarning(load({ [claimKey]: '' }).config) ?? '', /until .*groups\.claim\.name/);
});

test('a token without the groups claim is rejected only where the claim is required', async () => {
  const required = { [requiredKey]: 'true' };
  for (const groups of [undefined, null]) {
    assert.equal(await logIn({}, { groups }), 'admin (unknown)');
    assert.equal(await logIn({ 'jackdaw.sasl.oauthbearer.groups.claim.omitted.if.empty': 'true' }, { groups }), 'admin');
    assert.equal(await logIn(required, { groups }), null);
  }
  assert.equal(await logIn(required, { groups: [] }), 'admin');
  assert.equal(groupDenyWarning(load({}).config), null);
});

test('client_id takes the place of the audience only where that is configured', async () => {
  const cognito = { 'jackdaw.sasl.oauthbearer.audience.claim.name': 'client_id' };
  const accessToken = { aud: undefined, client_id: 'kafka' };
  assert.equal(await logIn({}, accessToken), null);
  assert.equal(await logIn(cognito, accessToken), 'admin sales');
  for (const claims of [{ client_id: 'other' }, {}]) assert.equal(await logIn(cognito, claims), null);
});

test('the principal prefix can be set for one listener, and does not apply to groups', async () => {
  assert.equal(await logIn({ 'listener.name.sasl_ssl.jackdaw.sasl.oauthbearer.principal.prefix': 'sso/' }), 'sso/admin sales');
});

test('the warning about a DENY names the settings that a listener overrides', () => {
  const prefix = 'listener.name.sasl_plaintext.';
  const lax = { listeners: `${base.listeners},SASL_PLAINTEXT://127.0.0.1:9094`, [requiredKey]: 'true' };
  const remedyOf = (settings: Settings) => groupDenyWarning(load({ ...lax, ...settings }).config)?.split('; set ')[1];
  assert.equal(remedyOf({ [prefix + claimKey]: '' }), `${prefix}${claimKey}=groups`);
  assert.equal(remedyOf({ [prefix + claimKey]: '', [`${prefix}sasl.oauthbearer.expected.issuer`]: 'partner' }), undefined);
});

test('a groups claim that is a string is split only at the configured delimiter, or if it is a JSON array', async () => {
  const cases: readonly (readonly [string | null, unknown, string, boolean?])[] = [
    [null, 'pay team', '(unknown) pay team', true],
    [null, 'pay,ext', '(unknown) pay,ext', true],
    [null, 'pay', 'pay'],
    [null, '["pay", "ext"]', 'ext pay'],
    ['none', 'pay team', 'pay team'],
    ['comma', 'pay team, ext,', 'ext pay team'],
    ['comma', ['cn=pay,ou=a'], 'cn=pay,ou=a'],
    ['semicolon', 'pay;ext', 'ext pay'],
    ['space', 'pay  ext', 'ext pay'],
  ];
  for (const [delimiter, groups, expected, isWarned = false] of cases) {
    logged.length = 0;
    const settings = delimiter === null ? {} : { 'jackdaw.sasl.oauthbearer.groups.claim.delimiter': delimiter };
    assert.equal(await logIn(settings, { groups }), `admin ${expected}`);
    assert.equal(logged.join().includes('groups.claim.delimiter'), isWarned);
  }
});

test('listeners that share group names across issuers are rejected, and those that disagree about tokens cause a warning', () => {
  const prefix = 'listener.name.sasl_plaintext.';
  const warningsOf = (settings: Settings): string =>
    load({ listeners: `${base.listeners},SASL_PLAINTEXT://127.0.0.1:9094`, ...settings }).warnings.join('\n');
  const partner = { [`${prefix}sasl.oauthbearer.expected.issuer`]: 'partner' };
  const strict = { [prefix + requiredKey]: 'true' };
  assert.throws(() => warningsOf(partner), /different issuers.*sasl_plaintext\.jackdaw\.sasl\.oauthbearer\.groups\.prefix/);
  assert.match(warningsOf(strict), /under different rules.*jackdaw\.http\.password\.sources/);
  const harmless = [
    {},
    { ...partner, [`${prefix}jackdaw.sasl.oauthbearer.groups.prefix`]: 'partner/' },
    { ...partner, [`${prefix}jackdaw.sasl.oauthbearer.groups.prefix`]: '' },
    { ...strict, 'jackdaw.http.password.sources': 'SASL_SSL' },
    { ...strict, [`${prefix}sasl.oauthbearer.expected.audience`]: 'apps' },
  ];
  for (const settings of harmless) assert.doesNotMatch(warningsOf(settings), /listeners SASL_SSL and/);
});

test('a console with HTTPS rejects a remote provider without TLS, and one without HTTPS only warns', () => {
  const signOn = { 'jackdaw.console.oidc.client.id': 'console', 'jackdaw.console.oidc.issuer.url': 'http://login.example' };
  assert.throws(() => load({ ...signOn, 'jackdaw.console.url': 'https://console.example/' }), /provider's https:/);
  assert.match(
    load({ ...signOn, 'jackdaw.console.url': 'http://localhost:9644/' }).warnings.join(),
    /sign-on uses .* without TLS/,
  );
});

test('OAuth settings that are ineffective or risky cause a warning', () => {
  const second = { listeners: `${base.listeners},SASL_PLAINTEXT://127.0.0.1:9094` };
  const cases: readonly (readonly [Settings, RegExp])[] = [
    [jaas('clientSecret="s" oauth.check.issuer="true"'), /no effect: clientSecret, oauth\.check\.issuer$/m],
    [{ [claimKey]: '', [requiredKey]: 'true' }, /claim\.required has no effect/],
    [jaas('unfinished='), /is ignored for OAUTHBEARER/],
    [{ 'sasl.oauthbearer.scope.claim.name': 'scp' }, /no effect.*scope\.claim\.name/],
    [{ 'sasl.oauthbearer.header.urlencode': 'true' }, /header\.urlencode/],
    [{ 'sasl.enabled.mechanisms': 'SCRAM-SHA-512' }, /groups\.claim\.name has no effect/],
    [{ [claimKey]: '', 'super.users': 'Group:admins' }, /groups in super\.users have no effect/],
    [{ ...second, [`listener.name.sasl_ssl.${claimKey}`]: '' }, /listener SASL_SSL: .*bypass a DENY/],
  ];
  for (const [settings, expected] of cases) assert.match(load(settings).warnings.join('\n'), expected);
  assert.doesNotMatch(load({}).warnings.join('\n'), /oauthbearer/i);
});

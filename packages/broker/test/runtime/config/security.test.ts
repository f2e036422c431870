/** Tests TLS and SASL configuration: Kafka's keys, JAAS lines and variables, and the startup errors. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { effectiveSettings, loadConfig, type LoadedConfig } from '../../../src/load-config.ts';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { saslSettings } from '../../../src/core/security/sasl-settings.ts';
import { tlsSettings } from '../../core/security/secured-brokers.ts';

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-config-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const tls = tlsSettings();
const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

function load(settings: Record<string, string>, env: Record<string, string> = {}): LoadedConfig {
  return loadConfig({ env, sets: Object.entries(settings).map(([key, value]) => `${key}=${value}`), hostname: 'machine' });
}

function errorsOf(settings: Record<string, string>, env?: Record<string, string>): string {
  const loaded = load(settings, env);
  return loaded.ok ? '' : loaded.errors.join('\n');
}

test('a compose environment for the Apache image, with a JAAS file, is accepted', () => {
  const file = join(directory, 'kafka_jaas.conf');
  writeFileSync(file, `KafkaServer {\n  ${plain} username="admin" password="a" user_admin="a" user_alice="b";\n};`);
  const store = join(directory, 'broker.pem');
  writeFileSync(store, `${tls['ssl.keystore.key']}${tls['ssl.keystore.certificate.chain']}`);
  const env = {
    KAFKA_LISTENERS: 'SASL_SSL://:9092,CONTROLLER://:9093',
    KAFKA_ADVERTISED_LISTENERS: 'SASL_SSL://kafka:9092',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL',
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
    KAFKA_SSL_KEYSTORE_FILENAME: store,
    KAFKA_SSL_KEYSTORE_CREDENTIALS: 'missing',
    KAFKA_OPTS: `-Xmx1g -Djava.security.auth.login.config=${file}`,
  };
  const loaded = load({}, env);
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const [mechanism] = saslSettings(new ListenerSettings(loaded.config.view, 'SASL_SSL'));
  assert.deepEqual(mechanism?.name === 'PLAIN' && [...mechanism.passwords], [
    ['admin', 'a'],
    ['alice', 'b'],
  ]);
  assert.match(loaded.warnings.join('\n'), /this broker admits no other node/);
});

test('listener- and mechanism-prefixed keys override general ones, also as variables', () => {
  const env = { KAFKA_LISTENER_NAME_INSIDE_PLAIN_SASL_JAAS_CONFIG: `${plain} user_x="1";` };
  const sasl = { listeners: 'INSIDE://127.0.0.1:9092', 'listener.security.protocol.map': 'INSIDE:SASL_PLAINTEXT' };
  const settings = { ...sasl, 'sasl.jaas.config': `${plain} user_y="2";`, 'connections.max.reauth.ms': '5' };
  const loaded = load({ ...settings, 'listener.name.inside.plain.connections.max.reauth.ms': '7' }, env);
  assert.ok(loaded.ok);
  const [mechanism] = saslSettings(new ListenerSettings(loaded.config.view, 'INSIDE'));
  assert.ok(mechanism?.name === 'PLAIN');
  assert.deepEqual([...mechanism.passwords.keys(), mechanism.maxReauthMs], ['x', 7]);
  assert.match(
    loaded.warnings.join('\n'),
    /SASL_PLAINTEXT with PLAIN: anyone who can intercept network traffic can read passwords/,
  );
  const shown = JSON.stringify(effectiveSettings(loaded.config.view, loaded.sources));
  assert.ok(!shown.includes('user_x') && !shown.includes('user_y'), 'secrets are hidden');
});

test('an invalid security config fails startup with a remedy', () => {
  const sslOnly = { listeners: 'SSL://127.0.0.1:9092' };
  const sasl = { listeners: 'SASL_SSL://127.0.0.1:9092', ...tls };
  const oauth = { ...sasl, 'sasl.enabled.mechanisms': 'OAUTHBEARER', 'sasl.oauthbearer.jwks.endpoint.url': 'https://idp/keys' };
  const signOn = { 'jackdaw.console.oidc.client.id': 'console', 'jackdaw.console.url': 'https://console.example/' };
  const claims = { 'sasl.oauthbearer.expected.audience': 'kafka', 'sasl.oauthbearer.expected.issuer': 'idp' };
  const cases: readonly (readonly [Record<string, string>, RegExp])[] = [
    [{ 'jackdaw.console.oidc.client.id': 'console' }, /jackdaw\.console\.url.*single sign-on requires it/],
    [signOn, /the console accepts no access tokens; enable OAUTHBEARER/],
    [{ ...signOn, ...oauth, ...claims }, /oidc\.issuer\.url.*it is required/],
    [sslOnly, /ssl\.keystore\.location=.*needs a certificate; .*jackdaw security init/],
    [{ ...sslOnly, 'ssl.keystore.location': '/none.p12' }, /ssl\.keystore\.location=\/none\.p12 .*ENOENT/],
    [{ ...sslOnly, ...tls, 'ssl.enabled.protocols': 'TLSv1.1' }, /must include TLSv1\.2 or TLSv1\.3/],
    [{ ...sslOnly, ...tls, 'ssl.principal.mapping.rules': 'RULE:x' }, /neither DEFAULT nor RULE/],
    [sasl, /GSSAPI \(Kerberos\), which is Kafka's default, is not supported; use one or more of PLAIN, SCRAM/],
    [{ ...sasl, 'sasl.enabled.mechanisms': 'GSSAPI' }, /GSSAPI \(Kerberos\) is not supported/],
    [{ ...sasl, 'sasl.enabled.mechanisms': 'PLAIN' }, /PLAIN has no users, so no client could authenticate/],
    [{ ...sasl, 'sasl.enabled.mechanisms': 'PLAIN', 'sasl.jaas.config': 'x' }, /invalid JAAS syntax/],
    [oauth, /expected\.audience=.*tokens intended for another service would be accepted/],
    [{ ...oauth, 'sasl.oauthbearer.expected.audience': 'kafka' }, /expected\.issuer=.*allow\.unverified\.issuer=true/],
    [{ 'security.inter.broker.protocol': 'SASL_PLAINTEXT' }, /requires a shared username and password.*KAFKA_INTER_BROKER_USER/],
    [{ 'security.inter.broker.protocol': 'SSL' }, /needs a certificate/],
    [{ 'listener.security.protocol.map': 'PLAINTEXT:TLS' }, /invalid protocol TLS for PLAINTEXT/],
    [{ 'listener.name.x.ssl.keystor.location': 'a' }, /did you mean listener\.name\.x\.ssl\.keystore\.location\?/],
    [{ 'listener.name.x.ssl.client.auth': 'maybe' }, /listener\.name\.x\.ssl\.client\.auth=maybe/],
    [
      {
        ...tls,
        listeners: 'SSL://:9092',
        'advertised.listeners': 'SSL://h:9092',
        'controller.quorum.bootstrap.servers': 'other:9093',
      },
      /inter-broker traffic on .* is unauthenticated/,
    ],
  ];
  for (const [settings, expected] of cases) assert.match(errorsOf(settings), expected);
  const verified = { 'sasl.oauthbearer.allow.unverified.audience': 'true', 'sasl.oauthbearer.allow.unverified.issuer': 'true' };
  assert.equal(errorsOf({ ...oauth, ...verified }), '');
});

test('inter-broker link protection is derived from the inter-broker and controller protocols', () => {
  const cases: readonly (readonly [Record<string, string>, string])[] = [
    [{}, 'none'],
    [{ 'security.inter.broker.protocol': 'SSL' }, 'certificates'],
    [{ 'security.inter.broker.protocol': 'SASL_SSL' }, 'certificates'],
    [{ 'listener.security.protocol.map': 'CONTROLLER:SASL_SSL' }, 'certificates'],
    [{ 'security.inter.broker.protocol': 'SASL_PLAINTEXT', 'sasl.jaas.config': `${plain} username="a" password="b";` }, 'login'],
  ];
  for (const [settings, expected] of cases) {
    const loaded = load({ ...tls, ...settings });
    assert.equal(loaded.ok ? loaded.config.linkProtection : loaded.errors.join(), expected);
  }
});

test('a console that exposes plaintext passwords to the network causes a startup warning', () => {
  const scram = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";';
  const sasl = { listeners: 'SASL_SSL://127.0.0.1:9092', 'sasl.enabled.mechanisms': 'SCRAM-SHA-256', 'sasl.jaas.config': scram };
  const open = { ...tls, ...sasl, 'security.inter.broker.protocol': 'SSL', 'admin.host': '0.0.0.0' };
  const plainHttp = { ...open, 'admin.security.protocol': 'PLAINTEXT' };
  const warnsWith = (settings: Record<string, string>): boolean => {
    const loaded = load(settings);
    assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join());
    return loaded.warnings.some((warning) => /^admin\.port takes passwords .* set admin\.security/.test(warning));
  };
  assert.equal(warnsWith(plainHttp), true);
  assert.equal(warnsWith({ ...plainHttp, 'admin.host': '' }), true);
  assert.equal(warnsWith({ 'admin.host': '0.0.0.0', 'authorizer.class.name': 'StandardAuthorizer' }), true);
  const quiet = [
    open,
    { ...plainHttp, 'admin.host': '127.0.0.1' },
    { ...open, 'admin.security.protocol': 'SSL' },
    { ...plainHttp, 'jackdaw.console': 'off' },
    { ...plainHttp, 'admin.port': '-1' },
    { 'admin.host': '0.0.0.0' },
  ];
  for (const settings of quiet) assert.equal(warnsWith(settings), false, JSON.stringify(Object.keys(settings)));
});

test('Kafka’s allow-list of OAuth URLs in KAFKA_OPTS applies to mirrors', () => {
  const urls = ['https://login.example.com/token', 'file:///run/token'];
  const loaded = load({}, { KAFKA_OPTS: `-Xmx1g -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${urls.join(',')} -Da=b` });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  assert.deepEqual(loaded.config.view.list('jackdaw.mirror.allowed.urls'), urls);
});

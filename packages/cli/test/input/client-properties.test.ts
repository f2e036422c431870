/**
 * Tests client property validation: typos never redirect a command to another cluster, and application files work unchanged.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { clientSecurity } from '@jackdaw/client/security';
import { UsageError } from '../../src/failure.ts';
import { effectiveProperties, knownProperties } from '../../src/input/client-properties.ts';
import { connectionSettings, type ConnectionSettings } from '../../src/settings.ts';

function settings(properties: readonly string[], env: Record<string, string> = {}): ConnectionSettings {
  const flags = { 'bootstrap-server': undefined, profile: undefined, 'command-config': undefined };
  return connectionSettings({ ...flags, 'command-property': [...properties] }, env);
}

test('a typo in a connection or security property is an error with a suggestion', () => {
  const slips = [
    ['bootstrap.server', 'bootstrap.servers'],
    ['bootstrap_servers', 'bootstrap.servers'],
    ['BootstrapServers', 'bootstrap.servers'],
    ['security.protocl', 'security.protocol'],
    ['sasl.jass.config', 'sasl.jaas.config'],
    ['ssl.trustore.location', 'ssl.truststore.location'],
  ] as const;
  for (const [typed, meant] of slips) {
    assert.throws(
      () => settings([`${typed}=x`]),
      (error) => error instanceof UsageError && error.message.includes(`"${typed}"`) && error.hint === `did you mean ${meant}?`,
    );
  }
});

test('Java and librdkafka properties are accepted, and other unknown names cause a warning', () => {
  const java = [
    'acks=all',
    'key.serializer=org.apache.kafka.common.serialization.StringSerializer',
    'value.deserializer=x',
    'ssl.keystore.type=JKS',
    'ssl.truststore.password=x',
    'schema.registry.url=http://registry',
    'sasl.login.callback.handler.class=x',
  ];
  assert.deepEqual(settings([...java, 'bootstrap.servers=a:1']).warnings, []);
  const librdkafka = settings([
    'metadata.broker.list=b:2',
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanisms=SCRAM-SHA-256',
    'sasl.username=u',
    'sasl.password=p',
  ]);
  assert.deepEqual([librdkafka.bootstrap, librdkafka.client.sasl?.mechanism, librdkafka.warnings], ['b:2', 'SCRAM-SHA-256', []]);
  assert.deepEqual(settings(['fetch.min.byte=1', 'my.key=2']).warnings, [
    '--command-property: ignoring unknown properties: fetch.min.byte (fetch.min.bytes?), my.key',
  ]);
});

test('a typo error names the file, and both bootstrap environment variables are read', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-properties-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'client.properties');
  writeFileSync(file, 'bootstrap.server=prod:9092\n');
  const args = { 'bootstrap-server': undefined, profile: undefined, 'command-config': file, 'command-property': undefined };
  assert.throws(() => connectionSettings(args, {}), new RegExp(`${file}: unknown property "bootstrap.server"`));
  assert.equal(settings([], { JACKDAW_BOOTSTRAP_SERVERS: 'c:3' }).bootstrap, 'c:3');
  assert.equal(settings([], { JACKDAW_BOOTSTRAP_SERVERS: 'c:3', JACKDAW_BOOTSTRAP_SERVER: 'd:4' }).bootstrap, 'd:4');
});

test('passwords can come from config providers, and an unresolved reference is an error', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-secrets-'));
  context.after(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'pw'), 'right\n');
  const file = join(directory, 'client.properties');
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
  const passwordBehind = (reference: string, more = ''): unknown => {
    const line = `sasl.jaas.config=${module} username="u" password="${reference}";`;
    writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n${line}\n${more}`);
    const args = { 'bootstrap-server': undefined, profile: undefined, 'command-config': file, 'command-property': undefined };
    const { sasl } = connectionSettings(args, { PW: 'right' }).client;
    return sasl !== undefined && 'password' in sasl ? sasl.password : undefined;
  };
  const place = directory.replaceAll('\\', '/');
  assert.equal(passwordBehind('${env:PW}'), 'right');
  assert.equal(passwordBehind(`\${directory:${place}:pw}`), 'right');
  const named = 'config.providers=d\nconfig.providers.d.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider\n';
  assert.equal(passwordBehind(`\${d:${place}:pw}`, `${named}schema.registry.password=\${vault:x}\n`), 'right');
  assert.throws(
    () => passwordBehind('${env:NONE}'),
    (error) =>
      error instanceof UsageError &&
      error.message === `--command-config ${file}: sasl.jaas.config: \${env:NONE}: the environment variable NONE is not set`,
  );
  assert.throws(() => passwordBehind('${vault:x:y}'), /unknown config provider vault/);
});

test('an address in -X wins over the environment, in the spelling of Kafka, kcat and rpk', () => {
  for (const name of ['bootstrap.servers', 'metadata.broker.list', 'brokers']) {
    const { bootstrap, warnings } = settings([`${name}=named:1`], { JACKDAW_BOOTSTRAP_SERVER: 'default:1' });
    assert.deepEqual([bootstrap, warnings], ['named:1', []]);
  }
  assert.equal(settings(['schema.registry.url=http://a'], { JACKDAW_SCHEMA_REGISTRY: 'http://b' }).registryUrl, 'http://a');
});

test('an address that would be ignored is an error, unless it leads to the same cluster', () => {
  for (const name of ['broker.list', 'bootstrap', 'spring.kafka.bootstrap-servers', 'kafka_api.brokers', 'host'])
    assert.throws(() => settings([`${name}=named:1`]), /names the cluster "named:1", but the default is "localhost:9092"/, name);
  assert.throws(
    () => settings(['brokers=a:1', 'bootstrap.servers=b:1']),
    /brokers in --command-property names the cluster "a:1"/,
  );
  assert.throws(() => settings(['registry.hosts=a:1']), /unknown property "registry.hosts"/);
  const withOption = (option: string) =>
    connectionSettings(
      {
        'bootstrap-server': option,
        profile: undefined,
        'command-config': undefined,
        'command-property': ['brokers=a:1,localhost'],
      },
      {},
    );
  assert.equal(withOption('b:1').bootstrap, 'b:1');
  assert.deepEqual(withOption('b:1').warnings, ['using b:1 from -b, not a:1,localhost from --command-property']);
  for (const same of ['A:1', '127.0.0.1:9092']) assert.deepEqual(withOption(same).warnings, []);
});

test('the environment never overrules the address in a file silently', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-profiles-'));
  context.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'jackdaw'));
  const file = join(directory, 'jackdaw', 'prod.properties');
  writeFileSync(file, 'bootstrap.servers=prod:1\n');
  const env = { XDG_CONFIG_HOME: directory, JACKDAW_BOOTSTRAP_SERVER: 'dev:1' };
  const none = { 'bootstrap-server': undefined, profile: undefined, 'command-config': undefined, 'command-property': undefined };
  assert.match(
    connectionSettings({ ...none, profile: 'prod' }, env).warnings.join(),
    /^using dev:1 from JACKDAW_\w+, not prod:1 /,
  );
  assert.equal(connectionSettings({ ...none, profile: 'prod', 'bootstrap-server': 'tunnel:1' }, env).bootstrap, 'tunnel:1');
  assert.deepEqual(connectionSettings({ ...none, 'command-config': file }, env).warnings, [
    `using dev:1 from JACKDAW_BOOTSTRAP_SERVER, not prod:1 from --command-config ${file}`,
  ]);
});

test('quotes around a value are removed, except around credentials, where they cause a warning', () => {
  const { bootstrap, client, warnings } = settings([
    'bootstrap.servers="a:1"',
    "security.protocol='SASL_PLAINTEXT'",
    'sasl.username=u',
    'sasl.password="p"',
  ]);
  assert.deepEqual([bootstrap, client.sasl], ['a:1', { mechanism: 'PLAIN', username: 'u', password: '"p"' }]);
  assert.deepEqual(warnings, ['--command-property: the quotes around sasl.password are part of its value']);
});

function merged(...sources: Record<string, string>[]) {
  const known = sources.map((source) => knownProperties(new Map(Object.entries(source)), 'a file'));
  return Object.fromEntries(effectiveProperties(known, { env: {}, readFile: () => '' }));
}

const jaasWith = (options: string) => ({ 'sasl.jaas.config': `LoginModule required ${options};` });

test('a later source replaces the user name or password that an earlier one gives in another form', () => {
  const loginOf = (...sources: Record<string, string>[]) =>
    clientSecurity(new Map(Object.entries(merged({ 'security.protocol': 'SASL_PLAINTEXT' }, ...sources)))).sasl;
  const plain = (username: string, password: string) => ({ mechanism: 'PLAIN', username, password });
  const [admin, alice] = [jaasWith('username="admin" password="a"'), { 'sasl.username': 'alice', 'sasl.password': 'b' }];
  assert.deepEqual(loginOf(admin, alice), plain('alice', 'b'));
  assert.deepEqual(loginOf(alice, admin), plain('admin', 'a'));
  assert.deepEqual(loginOf({ ...admin, ...alice }), plain('admin', 'a'));
  assert.deepEqual(loginOf(jaasWith('username="t" password="h" tokenauth=true'), alice), plain('alice', 'b'));
  assert.deepEqual(loginOf(admin, { 'sasl.password': 'new' }), plain('admin', 'new'));
  assert.deepEqual(loginOf(jaasWith('username="a\\"b"'), { 'sasl.password': 'new' }), plain('a"b', 'new'));
  assert.throws(() => loginOf(jaasWith('username='), alice), /sasl\.jaas\.config: line 1/);
});

test("a later source replaces an OAuth client's credentials that an earlier one gives in another form", () => {
  const properties = {
    'sasl.oauthbearer.client.credentials.client.id': 'admin',
    'sasl.oauthbearer.client.credentials.client.secret': 'a',
    'sasl.oauthbearer.scope': 'all',
  };
  const jaas = jaasWith('clientId="app" clientSecret="b" scope="read"');
  const assertion = { 'sasl.oauthbearer.assertion.file': 'admin.jwt' };
  assert.deepEqual(merged(properties, jaas), jaas);
  assert.deepEqual(merged(jaas, properties), { ...jaasWith(''), ...properties });
  assert.deepEqual(merged(assertion, jaas), jaas);
  assert.deepEqual(merged(assertion, properties), properties);
  const extension = jaasWith('extension_pool="p"');
  assert.deepEqual(merged(properties, extension), { ...properties, ...extension });
});

test('a later source replaces a certificate or a truststore that an earlier one gives in another form', () => {
  const pem = { 'ssl.keystore.certificate.chain': 'admin', 'ssl.keystore.key': 'admin' };
  const files = { 'ssl.certificate.location': 'alice.pem', 'ssl.key.location': 'alice.key' };
  const store = { 'ssl.keystore.location': 'alice.p12' };
  const trust = [{ 'ssl.truststore.certificates': 'old' }, { 'ssl.truststore.location': 'new.pem' }] as const;
  for (const [earlier, later] of [[pem, files], [files, pem], [pem, store], [files, store], trust] as const)
    assert.deepEqual(merged(earlier, later), later);
});

/** Tests config provider references in config files, environment variables, flags and JAAS files. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { effectiveSettings, loadConfig, type LoadedConfig, type LoadOptions } from '../../../src/load-config.ts';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { saslSettings } from '../../../src/core/security/sasl-settings.ts';

const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
const jaasKey = 'listener.name.client.plain.sasl.jaas.config';
const listener = [
  'listeners=CLIENT://127.0.0.1:9092',
  'listener.security.protocol.map=CLIENT:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
];
const secrets: Readonly<Record<string, string>> = { '/s/admin': 'right\n', '/secrets.properties': 'admin=right\n' };

function load(lines: readonly string[], options: Partial<LoadOptions> = {}): LoadedConfig {
  const readFile = (path: string): string => {
    const text = path === '/c.properties' ? [...listener, ...lines].join('\n') : secrets[path];
    if (text === undefined) throw new Error('ENOENT');
    return text;
  };
  return loadConfig({ file: '/c.properties', env: {}, readFile, hostname: 'machine', ...options });
}

function passwordOf(loaded: LoadedConfig): string | undefined {
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const [mechanism] = saslSettings(new ListenerSettings(loaded.config.view, 'CLIENT'));
  return mechanism?.name === 'PLAIN' ? mechanism.passwords.get('admin') : undefined;
}

function errorsOf(loaded: LoadedConfig): string {
  assert.ok(!loaded.ok, 'the configuration is taken');
  return loaded.errors.join('\n');
}

test('provider references are resolved in files, variables and flags', () => {
  const env = { PW: 'right' };
  const line = (reference: string): string => `${module} user_admin="${reference}";`;
  for (const reference of ['${env:PW}', '${file:/secrets.properties:admin}', '${directory:/s:admin}']) {
    assert.equal(passwordOf(load([`${jaasKey}=${line(reference)}`], { env })), 'right', reference);
    const variable = { KAFKA_LISTENER_NAME_CLIENT_PLAIN_SASL_JAAS_CONFIG: line(reference) };
    assert.equal(passwordOf(load([], { env: { ...env, ...variable } })), 'right', `${reference} in a variable`);
    assert.equal(passwordOf(load([], { env, sets: [`${jaasKey}=${line(reference)}`] })), 'right', `${reference} in a flag`);
  }
});

test('providers can be declared in the file or in variables', () => {
  const jaas = `${jaasKey}=${module} user_admin="\${own:/secrets.properties:admin}";`;
  const className = 'org.apache.kafka.common.config.provider.FileConfigProvider';
  assert.equal(passwordOf(load([jaas, 'config.providers=own', `config.providers.own.class=${className}`])), 'right');
  const env = { KAFKA_CONFIG_PROVIDERS: 'own', KAFKA_CONFIG_PROVIDERS_OWN_CLASS: className };
  assert.equal(passwordOf(load([jaas], { env })), 'right');
  const limited = { ...env, KAFKA_CONFIG_PROVIDERS_OWN_PARAM_ALLOWED_PATHS: '/s' };
  assert.match(errorsOf(load([jaas], { env: limited })), /allowed\.paths=\/s does not allow \/secrets\.properties/);
});

test('an unresolvable reference fails startup with its location', () => {
  const text = errorsOf(
    load([`${jaasKey}=${module} user_admin="\${vault:secret/kafka:admin}";`, 'ssl.key.password=${env:NONE}']),
  );
  assert.match(
    text,
    /^listener\.name\.client\.plain\.sasl\.jaas\.config \(from \/c\.properties line 4\): \$\{vault:…\}: unknown config provider/m,
  );
  assert.match(text, /^ssl\.key\.password \(from \/c\.properties line 5\): \$\{env:NONE\}: .* NONE is not set$/m);
});

test('references in ignored keys are not resolved', () => {
  const ignored = ['confluent.license=${vault:x:y}', 'config.providers.vault.param.token=${env:NONE}', 'my.own=${a:b}'];
  assert.equal(passwordOf(load([`${jaasKey}=${module} user_admin="right";`, ...ignored])), 'right');
});

test('a resolved secret never appears in an error message', () => {
  const env = { PW: 'hunter2-hunter2' };
  const wrong = ['num.partitions=${env:PW}', 'advertised.listeners=CLIENT://h:1,${env:PW}', 'broker.rack="${env:PW}" # x'];
  const text = errorsOf(load([`${jaasKey}=${module} user_admin="right";`, ...wrong], { env }));
  assert.match(text, /num\.partitions=\$\{env:PW\}/);
  assert.doesNotMatch(text, /hunter2/);
  const later = errorsOf(
    load([`${jaasKey}=${module} user_admin="right";`, 'advertised.listeners=CLIENT://h:1,${env:PW}'], { env }),
  );
  assert.match(later, /\$\{env:PW\}/);
  assert.doesNotMatch(later, /hunter2/);
});

test('a secret read from a _FILE variable is not searched for references', () => {
  const env = { KAFKA_SSL_KEY_PASSWORD_FILE: '/odd' };
  const loaded = loadConfig({ env, readFile: () => 'a${b:c}\n', hostname: 'machine' });
  assert.ok(loaded.ok);
  assert.equal(loaded.config.view.text('ssl.key.password'), 'a${b:c}');
});

test('a shell-style placeholder is kept literally, with a warning', () => {
  const loaded = load([`${jaasKey}=${module} user_admin="\${ADMIN_PASSWORD}";`]);
  assert.ok(loaded.ok);
  assert.match(
    loaded.warnings.join('\n'),
    /contains \$\{…\} without a config provider, so it is used literally; use \$\{env:NAME\}/,
  );
  assert.doesNotMatch(JSON.stringify(effectiveSettings(loaded.config.view, loaded.sources)), /ADMIN_PASSWORD/);
});

test('a JAAS file resolves references and the Java properties in KAFKA_OPTS', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-jaas-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, 'jaas.conf');
  const passwordBehind = (reference: string, options = ''): string | undefined => {
    writeFileSync(file, `KafkaServer { ${module} user_admin="${reference}"; };`);
    const env = { PW: 'right', KAFKA_OPTS: `${options} -Djava.security.auth.login.config=${file}` };
    return passwordOf(load([], { env }));
  };
  assert.equal(passwordBehind('${admin.password}', '-Dadmin.password=right'), 'right');
  assert.equal(passwordBehind('${env:PW}'), 'right');
  assert.throws(
    () => passwordBehind('${admin.password}'),
    /user_admin.*Java system property that is not set; add -DNAME=… to KAFKA_OPTS/,
  );
});

/**
 * Tests config keys that enable Java security plug-ins, which Jackdaw cannot run. A broker must not silently start without that
 * protection.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerConfigKeys, guardKeys, validateBrokerConfigChange } from '@jackdaw/metadata';
import { recurringWarnings } from '../../../src/runtime/config/recurring-warnings.ts';
import { loadConfig, type LoadedConfig } from '../../../src/load-config.ts';

function load(keys: Record<string, string>, env: Record<string, string> = {}): LoadedConfig {
  return loadConfig({ env, sets: Object.entries(keys).map(([key, value]) => `${key}=${value}`), hostname: 'machine' });
}

/** Returns a value that would enable the key's protection in Kafka. */
function guardingValue(name: string): string {
  if (name === 'enable.fips') return 'true';
  return name.startsWith('quota.') ? '1048576' : 'com.example.OurRules';
}

const warningOnly = [
  'quota.producer.default',
  'quota.consumer.default',
  'enable.fips',
  'confluent.append.record.interceptor.classes',
];

test('keys that Kafka 4.4 ignores are accepted with a warning, with or without jackdaw.ignored.guards', () => {
  for (const name of warningOnly) {
    for (const ignored of ['', name]) {
      const loaded = load({ [name]: guardingValue(name), 'jackdaw.ignored.guards': ignored });
      assert.ok(loaded.ok, name);
      assert.equal(loaded.warnings.filter((warning) => warning.startsWith(`${name}=`)).length, 1, name);
    }
  }
});

test('the warning for a default quota key names the command that replaces it', () => {
  const loaded = load({ 'quota.consumer.default': '2048' }, { KAFKA_QUOTA_PRODUCER_DEFAULT: '10485760' });
  assert.ok(loaded.ok);
  assert.match(loaded.warnings.join('\n'), /jackdaw quota set produce=10485760 --client-defaults/);
  assert.match(loaded.warnings.join('\n'), /jackdaw quota set consume=2048 --client-defaults/);
});

test('an unsupported plug-in key fails startup with a remedy and an override', () => {
  for (const name of [...guardKeys.keys()].filter((key) => !warningOnly.includes(key))) {
    const rejected = load({ [name]: guardingValue(name) });
    assert.ok(!rejected.ok, `${name} was taken`);
    assert.match(rejected.errors[0] ?? '', /cannot run this Java plug-in, and without it .+; .+\. To start anyway, set /, name);
    const [, setting = ''] = / set (jackdaw\.ignored\.guards=\S+)$/.exec(rejected.errors[0] ?? '') ?? [];
    const [key = '', value = ''] = setting.split('=');
    const started = load({ [name]: guardingValue(name), [key]: value });
    assert.ok(started.ok, started.ok ? '' : started.errors.join('\n'));
    assert.match(
      started.warnings.join('\n'),
      new RegExp(`^${name} is ignored because it is listed in jackdaw\\.ignored\\.guards: `, 'm'),
    );
    assert.equal(recurringWarnings(started.config).length, 1);
  }
});

test('the suggested jackdaw.ignored.guards value lists every configured plug-in key', () => {
  const guards = { 'create.topic.policy.class.name': 'a.B', 'listener.name.outside.ssl.engine.factory.class': 'c.D' };
  const rejected = load({ ...guards, 'jackdaw.ignored.guards': 'security.providers' });
  assert.ok(!rejected.ok);
  assert.equal(rejected.errors.length, 2);
  const value = 'security.providers,create.topic.policy.class.name,ssl.engine.factory.class';
  for (const error of rejected.errors) assert.ok(error.endsWith(` set jackdaw.ignored.guards=${value}`), error);
  assert.ok(load({ ...guards, 'jackdaw.ignored.guards': value }).ok);
});

test('the built-in Kafka classes and default values are accepted without a warning', () => {
  const kafkas = {
    'principal.builder.class': 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder',
    'ssl.engine.factory.class': 'org.apache.kafka.common.security.ssl.DefaultSslEngineFactory',
    'ssl.trustmanager.algorithm': 'PKIX',
    'ssl.provider': 'SunJSSE',
    'sasl.oauthbearer.jwt.validator.class': 'org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator',
    'create.topic.policy.class.name': '',
    'quota.producer.default': '9223372036854775807',
    'enable.fips': 'false',
  };
  const loaded = load(kafkas);
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  assert.deepEqual(loaded.warnings, []);
  for (const name of guardKeys.keys()) {
    const value = brokerConfigKeys.get(name)?.defaultValue ?? '';
    assert.ok(load({ [name]: value }).ok, `${name}=${value}, the default`);
  }
});

test('plug-in keys are also detected in the environment variables of Kafka images', () => {
  for (const [variable, name] of [
    ['KAFKA_CLIENT_QUOTA_CALLBACK_CLASS', 'client.quota.callback.class'],
    ['KAFKA_BROKER_INTERCEPTOR_CLASS', 'broker.interceptor.class'],
  ] as const) {
    const rejected = load({}, { [variable]: guardingValue(name) });
    assert.ok(!rejected.ok && rejected.errors[0]?.startsWith(`${name}=`), variable);
  }
});

test('an unsupported plug-in cannot be set as a dynamic config', () => {
  const change = (name: string, value: string): string | null => validateBrokerConfigChange({ name, value, scope: 'broker' });
  assert.match(change('listener.name.outside.principal.builder.class', 'com.example.Ours') ?? '', /cannot run this Java plug-in/);
  assert.match(change('ssl.engine.factory.class', 'com.example.Ours') ?? '', /cannot run this Java plug-in/);
  const standard = 'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder';
  assert.equal(change('listener.name.outside.principal.builder.class', standard), null);
});

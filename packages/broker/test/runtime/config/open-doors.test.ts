/** Tests that insecure settings meant for migrations cause a warning at every startup and once a day. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recurringWarnings } from '../../../src/runtime/config/recurring-warnings.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { tlsSettings } from '../../core/security/secured-brokers.ts';

const secured = { listeners: 'SSL://127.0.0.1:9092', 'security.inter.broker.protocol': 'SSL', ...tlsSettings() };
const authorizer = { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:admin' };

/** Returns the daily warnings for these settings, after checking that each is also a startup warning. */
function dailyWarningsFor(settings: Readonly<Record<string, string>>): string {
  const sets = Object.entries({ ...secured, ...settings }).map(([key, value]) => `${key}=${value}`);
  const loaded = loadConfig({ env: {}, sets });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const lasting = recurringWarnings(loaded.config);
  for (const sentence of lasting) assert.equal(loaded.warnings.filter((warning) => warning === sentence).length, 1, sentence);
  return lasting.join('\n');
}

test('allowing plaintext brokers causes a startup warning and a daily warning', () => {
  const warnings = dailyWarningsFor({ 'jackdaw.plaintext.brokers.allowed': 'true' });
  assert.match(
    warnings,
    /^jackdaw\.plaintext\.brokers\.allowed=true: anyone who can reach CONTROLLER on port \d+ can join as a broker without/,
  );
});

test('allow.everyone.if.no.acl.found causes a startup warning and a daily warning', () => {
  assert.match(
    dailyWarningsFor({ ...authorizer, 'allow.everyone.if.no.acl.found': 'true' }),
    /^allow\.everyone\.if\.no\.acl\.found=true: /,
  );
  assert.equal(dailyWarningsFor(authorizer), '');
});

test('a previous inter-broker password causes a warning that does not reveal it, unless it is empty', () => {
  const key = 'jackdaw.inter.broker.previous.password';
  const withPassword = {
    'security.inter.broker.protocol': 'SASL_PLAINTEXT',
    'sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required username="broker" password="new";',
  };
  const warning = dailyWarningsFor({ ...withPassword, [key]: 'old-secret' });
  assert.match(warning, /is set: anyone who knows that password can still join as a broker/);
  assert.doesNotMatch(warning, /old-secret/);
  assert.match(
    dailyWarningsFor({ [key]: 'old-secret' }),
    /has no effect, because inter-broker traffic does not use SASL_PLAINTEXT/,
  );
  assert.equal(dailyWarningsFor({ ...withPassword, [key]: '' }), '');
});

test('settings that do not weaken security cause no warning', () => {
  assert.equal(dailyWarningsFor({}), '');
  assert.equal(dailyWarningsFor({ 'allow.everyone.if.no.acl.found': 'true' }), '');
});

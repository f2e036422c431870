/** Tests that insecure settings meant for migrations cause a warning at every startup and once a day. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recurringWarnings } from '../../src/config/recurring-warnings.ts';
import { loadConfig } from '../../src/load-config.ts';
import { tlsSettings } from '../security/secured-brokers.ts';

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

test('settings that do not weaken security cause no warning', () => {
  assert.equal(dailyWarningsFor({}), '');
  assert.equal(dailyWarningsFor({ 'allow.everyone.if.no.acl.found': 'true' }), '');
});

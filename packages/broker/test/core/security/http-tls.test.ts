/** Tests which HTTP ports use TLS without a setting of their own. open-routes.slow.test.ts sends them requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig, type LoadedConfig } from '../../../src/load-config.ts';
import { tlsSettings } from './secured-brokers.ts';

type Settings = Record<string, string>;

const tls = tlsSettings();
const secured = {
  ...tls,
  listeners: 'SASL_SSL://:9092,CONTROLLER://localhost:9093',
  'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
  'admin.host': '0.0.0.0',
  'schema.registry.port': '8081',
};

function load(settings: Settings): LoadedConfig {
  return loadConfig({ env: {}, sets: Object.entries({ ...secured, ...settings }).map(([key, value]) => `${key}=${value}`) });
}

function inheritedWith(settings: Settings): Settings {
  const loaded = load(settings);
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join());
  return Object.fromEntries(loaded.config.inheritedTls);
}

test('a port that takes passwords from other machines uses the certificate of the client listener', () => {
  const both = { admin: 'SASL_SSL', 'schema.registry': 'SASL_SSL' };
  assert.deepEqual(inheritedWith({}), both);
  assert.deepEqual(inheritedWith({ listeners: 'SSL://:9091,SASL_SSL://:9092,CONTROLLER://localhost:9093' }), both);
  assert.deepEqual(inheritedWith({ 'jackdaw.console': 'off', 'jackdaw.metrics.password': 'x'.repeat(16) }), both);
});

test("a port's own key store is preferred", () => {
  const own = Object.fromEntries(Object.entries(tls).map(([key, value]) => [`listener.name.admin.${key}`, value]));
  assert.equal(inheritedWith(own)['admin'], 'admin');
});

test('a port inherits no TLS if it is local, takes no passwords, or has an explicit protocol', () => {
  const ofAdmin = [
    { 'admin.host': '127.0.0.1' },
    { 'jackdaw.console': 'off' },
    { 'admin.security.protocol': 'PLAINTEXT' },
    { 'admin.security.protocol': 'SSL' },
  ];
  for (const settings of ofAdmin) assert.deepEqual(inheritedWith(settings), { 'schema.registry': 'SASL_SSL' });
  const listener = (name: string): Settings => ({ listeners: `${name}://:9092,CONTROLLER://localhost:9093` });
  const ofBoth = [listener('SASL_PLAINTEXT'), listener('SSL'), { ...listener('SSL'), 'ssl.client.auth': 'required' }];
  for (const settings of ofBoth) assert.deepEqual(inheritedWith(settings), {});
});

test('a request for client certificates is not ignored, and a short metrics password is rejected', () => {
  const errorsWith = (settings: Settings): string => {
    const loaded = load(settings);
    return loaded.ok ? '' : loaded.errors.join();
  };
  assert.match(errorsWith({ 'listener.name.admin.ssl.client.auth': 'required' }), /applies only if this is set to SSL/);
  assert.match(errorsWith({ 'jackdaw.metrics.password': 'short' }), /=\[hidden\].*has 5 characters, but needs at least 16/);
  assert.equal(errorsWith({ 'jackdaw.metrics.password': '' }), '');
});

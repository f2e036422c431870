/**
 * Tests the API registry, including its historical exceptions.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, apiDefinitions, isSupportedVersion } from '../src/apis.ts';
import * as messages from '../src/messages/exports.ts';

test('the request and response of each API share its key and version range', () => {
  for (const [key, { name, request, response, flexibleFrom }] of apiDefinitions) {
    assert.equal(ApiKey[name], key);
    assert.equal(request.name, `${name}Request`);
    assert.equal(response.name, `${name}Response`);
    assert.equal(request.key, key);
    assert.equal(response.key, key);
    assert.deepEqual(request.versions, response.versions);
    assert.equal(request.flexibleFrom, flexibleFrom);
    assert.equal(response.flexibleFrom, flexibleFrom);
  }
  assert.deepEqual([...apiDefinitions.keys()], Object.values(ApiKey));
});

test('no two requests share an API key, including the inter-broker ones', () => {
  const requests = Object.entries(messages).filter(([name]) => name.endsWith('Request'));
  const keys = requests.map(([, request]) => (request as { key: number }).key);
  assert.ok(keys.includes(20_000));
  assert.deepEqual(keys, [...new Set(keys)]);
});

test('Produce is advertised from version 0 but served from version 3', () => {
  const produce = apiDefinitions.get(ApiKey.Produce);
  assert.equal(produce?.advertisedMinVersion, 0);
  assert.equal(produce?.minVersion, 3);
  assert.equal(isSupportedVersion(ApiKey.Produce, 2), false);
  for (const { key, advertisedMinVersion, minVersion } of apiDefinitions.values()) {
    if (key !== ApiKey.Produce) assert.equal(advertisedMinVersion, minVersion);
  }
});

test('the unstable InitProducerId version 6 is defined but not advertised', () => {
  const definition = apiDefinitions.get(ApiKey.InitProducerId);
  assert.equal(definition?.maxVersion, 5);
  assert.equal(definition?.request.versions[1], 6);
});

test('F7: unknown API keys and versions are not supported', () => {
  assert.equal(isSupportedVersion(ApiKey.Fetch, 18), true);
  assert.equal(isSupportedVersion(ApiKey.Fetch, 19), false);
  assert.equal(isSupportedVersion(ApiKey.Fetch, -1), false);
  assert.equal(isSupportedVersion(999, 0), false);
});

test('only SaslHandshake and OffsetDelete have no flexible version', () => {
  const inflexible = [...apiDefinitions.values()].filter(({ flexibleFrom }) => flexibleFrom === null);
  assert.deepEqual(
    inflexible.map(({ name }) => name),
    ['SaslHandshake', 'OffsetDelete'],
  );
});

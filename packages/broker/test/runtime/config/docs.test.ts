/** Tests that the generated configuration docs match the key tables. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { brokerConfigKeys, derivedLimitKeys, internalBrokerKeys, topicConfigKeys } from '@jackdaw/metadata';
import { configurationJsonSchema, configurationMarkdown } from '../../../src/runtime/config/docs.ts';

/** Relative to packages/broker/dist/test/runtime/config. */
const docs = new URL('../../../../../../docs/', import.meta.url);

test('the config reference and its schema are up to date (node packages/broker/dist/src/runtime/config/docs-main.js)', () => {
  assert.ok(existsSync(new URL('reference/configuration.md', docs)), 'docs/reference/configuration.md is missing');
  assert.equal(readFileSync(new URL('reference/configuration.md', docs), 'utf8'), configurationMarkdown());
  assert.equal(readFileSync(new URL('configuration.schema.json', docs), 'utf8'), configurationJsonSchema());
});

test('every config key is documented with a complete sentence, except the internal ones', () => {
  const text = configurationMarkdown();
  const limits = readFileSync(new URL('reference/limits.md', docs), 'utf8');
  for (const key of [...brokerConfigKeys.values(), ...topicConfigKeys.values()]) {
    const isListed = derivedLimitKeys.has(key.name) ? limits.includes(`\`${key.name}\``) : text.includes(`\n\`${key.name}\` | `);
    assert.equal(isListed, !internalBrokerKeys.has(key.name), key.name);
    assert.match(key.doc, /\.$/, key.name);
  }
});

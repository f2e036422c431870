/** Tests JSON Schemas with numbers that are too small for a double. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dataCodecOf, jsonSchemaFormat, parseExactJson } from '../../src/index.ts';

test('a tiny multipleOf is valid if it is positive, and is checked exactly', () => {
  const { text } = jsonSchemaFormat.parse('{"multipleOf":3e-999999999}', new Map());
  const codec = dataCodecOf({ id: 1, type: 'JSON', text, references: [] });
  assert.equal(codec.decode(codec.encode(parseExactJson('1.5'))), 1.5);
  assert.throws(() => codec.encode(parseExactJson('1')), /must be multiple of/);
  for (const divisor of ['-1e-999999999', '0e-999999999']) {
    assert.throws(() => jsonSchemaFormat.parse(`{"multipleOf":${divisor}}`, new Map()), /must be > 0/);
  }
});

/** Tests schemas and metadata that are large but within the limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { avroFormat } from '../../src/avro/avro-format.ts';
import type { SchemaFormat } from '../../src/format.ts';
import { jsonSchemaFormat } from '../../src/json-schema/json-schema-format.ts';
import { guidOf } from '../../src/registry/guid.ts';

const times = <T>(count: number, item: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => item(i));

function isCompatible(format: SchemaFormat, older: object, newer: object): boolean {
  const parse = (schema: object) => format.parse(JSON.stringify(schema), new Map());
  return parse(newer).problemsReading(parse(older)).length === 0;
}

test('a doc-only change is compatible in an Avro schema that is too complex to compare', () => {
  const events = (type: string) =>
    times(600, (i) => ({ type: 'record', name: `E${i}`, fields: times(20, (j) => ({ name: `c${j}`, type })) }));
  const union = (type: string) => ({ type: 'record', name: 'U', fields: [{ name: 'e', type: events(type) }] });
  assert.equal(isCompatible(avroFormat, union('long'), { ...union('long'), doc: 'v2' }), true);
  assert.equal(isCompatible(avroFormat, union('long'), { ...union('int'), doc: 'v2' }), false);
});

test('a description-only change is compatible in a complex JSON Schema, except inside const data', () => {
  const link = (i: number) => ({ $ref: `#/definitions/D${i % 400}` });
  const definitions = Object.fromEntries(times(400, (i) => [`D${i}`, { type: 'object', properties: { next: link(i + 1) } }]));
  const chain = { definitions, properties: { first: link(0) } };
  assert.equal(isCompatible(jsonSchemaFormat, chain, { ...chain, description: 'v2' }), true);
  const withConstant = (description: string) => ({ ...chain, properties: { first: link(0), c: { const: { description } } } });
  assert.equal(isCompatible(jsonSchemaFormat, withConstant('a'), withConstant('b')), false);
});

test('a GUID can be computed for metadata with very many properties', () => {
  const names = times(190_000, (i) => `k${i}`);
  const metadata = { properties: Object.fromEntries(names.map((name) => [name, ''])), sensitive: names };
  const fields = { type: 'AVRO', text: '"int"', references: [], metadata, ruleSet: null };
  assert.match(
    guidOf(fields, (parts) => String(parts.length).padStart(32, '0')),
    /0570002$/,
  );
});

/** Tests that a `$ref` resolves in the right document when ids are shared, in validation and in compatibility checks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dataCodecOf, InvalidDataError, jsonSchemaFormat, type ParsedSchema } from '../../src/index.ts';

type Imported = Readonly<Record<string, object>>;

const $id = 'http://example.com/example.json';
const $schema = 'https://json-schema.org/draft/2020-12/schema';
const referencesOf = (imported: Imported) => Object.entries(imported).map(([name, one]) => ({ name, text: JSON.stringify(one) }));

function parse(root: object, imported: Imported): ParsedSchema {
  return jsonSchemaFormat.parse(JSON.stringify(root), new Map(referencesOf(imported).map(({ name, text }) => [name, text])));
}

/** Asserts that the property `b` has the type that is passed to `importedWith`. */
function assertResolves(root: object, importedWith: (type: string) => Imported): void {
  const codec = dataCodecOf({
    id: 1,
    type: 'JSON',
    text: JSON.stringify(root),
    references: referencesOf(importedWith('string')),
  });
  codec.encode({ b: 's' });
  assert.throws(() => codec.encode({ b: 1 }), InvalidDataError);
  const older = parse(root, importedWith('string'));
  assert.deepEqual(parse(root, importedWith('string')).problemsReading(older), []);
  assert.notDeepEqual(parse(root, importedWith('boolean')).problemsReading(older), []);
}

const documents: Readonly<Record<string, (type: string) => object>> = {
  'a pointer': (type) => ({ $id, definitions: { v: { type } }, allOf: [{ $ref: '#/definitions/v' }] }),
  'a relative URI': (type) => ({ $id, definitions: { v: { type } }, allOf: [{ $ref: 'example.json#/definitions/v' }] }),
  'an id that is an anchor': (type) => ({ $id, definitions: { v: { $id: '#v', type } }, allOf: [{ $ref: '#v' }] }),
  'an anchor': (type) => ({ $schema, $id, $defs: { v: { $anchor: 'v', type } }, $ref: '#v' }),
  'the id of a subschema': (type) => ({ $id, definitions: { v: { $id: 'v.json', type } }, allOf: [{ $ref: 'v.json' }] }),
};

for (const [name, documentWith] of Object.entries(documents)) {
  const properties = { a: { $ref: 'a.json' }, b: { $ref: 'b.json' } };
  const importedWith = (type: string): Imported => ({ 'a.json': documentWith('integer'), 'b.json': documentWith(type) });

  test(`${name} resolves in its own document if a sibling has the same id`, () => {
    assertResolves({ properties }, importedWith);
  });

  test(`${name} resolves in its own document if the root has the same id`, () => {
    assertResolves({ ...documentWith('integer'), allOf: undefined, $ref: undefined, properties }, importedWith);
  });
}

test('a pointer does not fall back to another document with the same id', () => {
  const root = { $id, definitions: { v: {} }, properties: { b: { $ref: 'b.json' } } };
  assert.throws(() => parse(root, { 'b.json': { $id, allOf: [{ $ref: '#/definitions/v' }] } }), /not defined/);
});

test('the name of a reference takes precedence over the id of another one', () => {
  const root = { properties: { b: { $ref: 'b.json' } } };
  assertResolves(root, (type) => ({ 'a.json': { $id: 'b.json', type: 'integer' }, 'b.json': { type } }));
});

test('an anchor is found by the name of a reference that has another id', () => {
  const root = { properties: { b: { $ref: 'b.json#v' } } };
  assertResolves(root, (type) => ({ 'b.json': { $schema, $id, $defs: { v: { $anchor: 'v', type } } } }));
});

test('a bundled schema that repeats the id of its document keeps its own definitions', () => {
  const root = { properties: { b: { $ref: 'b.json' } } };
  assertResolves(root, (type) => ({
    'b.json': { $id, definitions: { v: { type: 'integer' } }, allOf: [documents['a pointer']?.(type)] },
  }));
});

test('a relative id of the root is applied once', () => {
  const root = { $id: 'schemas/order.json', properties: { b: { $ref: 'b.json' } } };
  assertResolves(root, (type) => ({ 'schemas/b.json': { type } }));
});

test('a $ref matches the name of a reference with or without dot segments', () => {
  const spellings = [
    ['./t.json', 't.json'],
    ['t.json', './t.json'],
    ['a/../t.json', 't.json'],
    ['./../t.json', '../t.json'],
  ] as const;
  for (const [$ref, name] of spellings) {
    assertResolves({ properties: { b: { $ref } } }, (type) => ({ [name]: { type } }));
    assertResolves({ properties: { b: { $ref: `${$ref}#/definitions/v` } } }, (type) => ({
      [name]: { definitions: { v: { type } } },
    }));
  }
});

test('a $ref prefers the reference with its exact name, and does not match one in another directory', () => {
  assertResolves({ properties: { b: { $ref: './t.json' } } }, (type) => ({ 't.json': {}, './t.json': { type } }));
  assertResolves({ properties: { b: { $ref: 't.json' } } }, (type) => ({ './t.json': {}, 't.json': { type } }));
  assertResolves({ properties: { b: { $ref: './t.json' } } }, (type) => ({ '../t.json': {}, 't.json': { type } }));
});

/**
 * Tests every kind of JSON Schema difference with an example pair and its classification in Confluent's registry. A kind
 * without an example fails the test.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { jsonSchemaFormat } from '../../src/index.ts';
import { compareSchemas } from '../../src/json-schema/compare-schemas.ts';
import { differenceKinds, type DifferenceKind } from '../../src/json-schema/differences.ts';
import type { Json, JsonObject } from '../../src/json-schema/json-value.ts';
import { loadSchema } from '../../src/json-schema/load-schema.ts';

type Example = readonly [older: Json, newer: Json];

const text = { type: 'string' };
const number = { type: 'number' };
const whole = { type: 'integer' };
const modern = (schema: JsonObject): Json => ({ $schema: 'https://json-schema.org/draft/2020-12/schema', ...schema });
const closed = (properties: JsonObject, more: JsonObject = {}): Json => ({
  type: 'object',
  properties,
  additionalProperties: false,
  ...more,
});
const open = (properties: JsonObject, more: JsonObject = {}): Json => ({ type: 'object', properties, ...more });
const partly = (rule: JsonObject, properties: JsonObject = {}, more: JsonObject = {}): Json => ({
  type: 'object',
  properties,
  additionalProperties: rule,
  ...more,
});
const items = (list: readonly Json[], more: JsonObject = {}): Json => ({ type: 'array', items: list, ...more });
const reversed = ([older, newer]: Example): Example => [newer, older];

/** Builds examples in which a limit is added and increased. */
const limit = (type: string, keyword: string, more: JsonObject = {}): { added: Example; increased: Example } => ({
  added: [modern({ type, ...more }), modern({ type, ...more, [keyword]: 4 })],
  increased: [modern({ type, ...more, [keyword]: 4 }), modern({ type, ...more, [keyword]: 5 })],
});

const limits = {
  MAX_LENGTH: limit('string', 'maxLength'),
  MAXIMUM: limit('number', 'maximum'),
  EXCLUSIVE_MAXIMUM: limit('number', 'exclusiveMaximum'),
  MAX_PROPERTIES: limit('object', 'maxProperties'),
  MAX_ITEMS: limit('array', 'maxItems'),
  MAX_CONTAINS: limit('array', 'maxContains', { contains: text }),
  MIN_LENGTH: limit('string', 'minLength'),
  MINIMUM: limit('number', 'minimum'),
  EXCLUSIVE_MINIMUM: limit('number', 'exclusiveMinimum'),
  MIN_PROPERTIES: limit('object', 'minProperties'),
  MIN_ITEMS: limit('array', 'minItems'),
  MIN_CONTAINS: limit('array', 'minContains'),
};

/** Generates the compatible or the incompatible examples for every kind of limit. */
function limitExamples(isAllowed: boolean): [string, Example][] {
  return Object.entries(limits).flatMap(([name, { added, increased }]): [string, Example][] => {
    const isUpper = name.includes('MAX');
    const wider: [string, Example] = isUpper ? [`${name}_INCREASED`, increased] : [`${name}_DECREASED`, reversed(increased)];
    const narrower: [string, Example] = isUpper ? [`${name}_DECREASED`, reversed(increased)] : [`${name}_INCREASED`, increased];
    return isAllowed ? [[`${name}_REMOVED`, reversed(added)], wider] : [[`${name}_ADDED`, added], narrower];
  });
}

const allowed = {
  ID_CHANGED: [{ $id: 'http://a.example/1' }, { $id: 'http://a.example/2' }],
  TITLE_CHANGED: [{ title: 'a' }, { title: 'b' }],
  DESCRIPTION_CHANGED: [text, { ...text, description: 'a name' }],
  DEFAULT_CHANGED: [
    { ...text, default: 'a' },
    { ...text, default: 'b' },
  ],
  SCHEMA_REMOVED: [{ type: 'array', items: text }, { type: 'array' }],
  TYPE_EXTENDED: [whole, number],
  PATTERN_REMOVED: [{ ...text, pattern: '^a' }, text],
  MULTIPLE_OF_REMOVED: [{ ...number, multipleOf: 2 }, number],
  MULTIPLE_OF_REDUCED: [
    { ...number, multipleOf: 0.3 },
    { ...number, multipleOf: 0.1 },
  ],
  REQUIRED_ATTRIBUTE_WITH_DEFAULT_ADDED: [
    open({ a: { ...text, default: '' } }),
    open({ a: { ...text, default: '' } }, { required: ['a'] }),
  ],
  REQUIRED_ATTRIBUTE_REMOVED: [open({ a: text }, { required: ['a'] }), open({ a: text })],
  ADDITIONAL_PROPERTIES_ADDED: [closed({}), open({})],
  ADDITIONAL_PROPERTIES_EXTENDED: [partly(text), open({})],
  UNEVALUATED_PROPERTIES_ADDED: [modern({ unevaluatedProperties: false }), modern({ unevaluatedProperties: text })],
  UNEVALUATED_PROPERTIES_EXTENDED: [modern({ unevaluatedProperties: text }), modern({ unevaluatedProperties: true })],
  DEPENDENCY_ARRAY_REMOVED: [{ dependencies: { a: ['b'] } }, { dependencies: {} }],
  DEPENDENCY_ARRAY_NARROWED: [{ dependencies: { a: ['b', 'c'] } }, { dependencies: { a: ['c'] } }],
  DEPENDENCY_SCHEMA_REMOVED: [{ dependencies: { a: open({ b: text }) } }, { dependencies: {} }],
  PROPERTY_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: [open({}), open({ a: {} })],
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_UNOPEN_CONTENT_MODEL: [
    closed({}),
    closed({ a: { ...text, default: '' } }, { required: ['a'] }),
  ],
  OPTIONAL_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: [closed({}), closed({ a: text })],
  PROPERTY_REMOVED_FROM_OPEN_CONTENT_MODEL: [open({ a: text }), open({})],
  PROPERTY_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: [closed({ a: false }), closed({})],
  PROPERTY_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [partly(number, { a: whole }), partly(number)],
  PROPERTY_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [partly(whole), partly(whole, { a: number })],
  UNIQUE_ITEMS_REMOVED: [{ type: 'array', uniqueItems: true }, { type: 'array' }],
  ADDITIONAL_ITEMS_ADDED: [items([text], { additionalItems: false }), items([text])],
  ADDITIONAL_ITEMS_EXTENDED: [items([text], { additionalItems: text }), items([text])],
  UNEVALUATED_ITEMS_ADDED: [modern({ unevaluatedItems: false }), modern({ unevaluatedItems: text })],
  UNEVALUATED_ITEMS_EXTENDED: [modern({ unevaluatedItems: text }), modern({ type: 'array' })],
  ITEM_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: [items([text]), items([text, {}])],
  ITEM_ADDED_TO_CLOSED_CONTENT_MODEL: [
    items([text], { additionalItems: false }),
    items([text, text], { additionalItems: false }),
  ],
  ITEM_REMOVED_FROM_OPEN_CONTENT_MODEL: [items([text, text]), items([text])],
  ITEM_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: [
    items([text, false], { additionalItems: false }),
    items([text], { additionalItems: false }),
  ],
  ITEM_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [
    items([text, whole], { additionalItems: number }),
    items([text], { additionalItems: number }),
  ],
  ITEM_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [
    items([text], { additionalItems: whole }),
    items([text, number], { additionalItems: whole }),
  ],
  ENUM_ARRAY_EXTENDED: [{ enum: ['a'] }, { enum: ['b', 'a'] }],
  COMBINED_TYPE_EXTENDED: [{ oneOf: [text, number] }, { anyOf: [text, number] }],
  PRODUCT_TYPE_NARROWED: [{ allOf: [text, { enum: ['a'] }] }, text],
  SUM_TYPE_EXTENDED: [text, { oneOf: [number, text] }],
  NOT_TYPE_NARROWED: [{ not: number }, { not: whole }],
  ...Object.fromEntries(limitExamples(true)),
} satisfies Record<string, Example>;

const incompatible = {
  SCHEMA_ADDED: [{ type: 'array' }, { type: 'array', items: text }],
  TYPE_NARROWED: [number, whole],
  TYPE_CHANGED: [text, number],
  PATTERN_ADDED: [text, { ...text, pattern: '^a' }],
  PATTERN_CHANGED: [
    { ...text, pattern: '^a' },
    { ...text, pattern: '^b' },
  ],
  MULTIPLE_OF_ADDED: [number, { ...number, multipleOf: 2 }],
  MULTIPLE_OF_EXPANDED: [
    { ...number, multipleOf: 0.1 },
    { ...number, multipleOf: 0.3 },
  ],
  MULTIPLE_OF_CHANGED: [
    { ...number, multipleOf: 2 },
    { ...number, multipleOf: 3 },
  ],
  REQUIRED_ATTRIBUTE_ADDED: [open({ a: text }), open({ a: text }, { required: ['a'] })],
  ADDITIONAL_PROPERTIES_REMOVED: [open({}), closed({})],
  ADDITIONAL_PROPERTIES_NARROWED: [open({}), partly(text)],
  UNEVALUATED_PROPERTIES_REMOVED: [modern({ type: 'object' }), modern({ unevaluatedProperties: false })],
  UNEVALUATED_PROPERTIES_NARROWED: [modern({ unevaluatedProperties: true }), modern({ unevaluatedProperties: text })],
  DEPENDENCY_ARRAY_ADDED: [{ dependencies: {} }, { dependencies: { a: ['b'] } }],
  DEPENDENCY_ARRAY_EXTENDED: [{ dependencies: { a: ['b'] } }, { dependencies: { a: ['b', 'c'] } }],
  DEPENDENCY_ARRAY_CHANGED: [modern({ dependentRequired: { a: ['b'] } }), modern({ dependentRequired: { a: ['c'] } })],
  DEPENDENCY_SCHEMA_ADDED: [modern({ dependentSchemas: {} }), modern({ dependentSchemas: { a: open({ b: text }) } })],
  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: [open({}), open({ a: text }, { required: ['a'] })],
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL: [
    open({}),
    open({ a: { ...text, default: '' } }, { required: ['a'] }),
  ],
  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: [open({}), open({ a: text })],
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: [closed({}), closed({ a: text }, { required: ['a'] })],
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: [closed({ a: text }), closed({})],
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [partly(whole, { a: text }), partly(whole)],
  PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [
    { ...(closed({}) as JsonObject), patternProperties: { '^a': whole } },
    { ...(closed({ a1: text }) as JsonObject), patternProperties: { '^a': whole } },
  ],
  UNIQUE_ITEMS_ADDED: [{ type: 'array' }, { type: 'array', uniqueItems: true }],
  ADDITIONAL_ITEMS_REMOVED: [items([text]), items([text], { additionalItems: false })],
  ADDITIONAL_ITEMS_NARROWED: [modern({ prefixItems: [text] }), modern({ prefixItems: [text], items: text })],
  UNEVALUATED_ITEMS_REMOVED: [modern({ unevaluatedItems: text }), modern({ unevaluatedItems: false })],
  UNEVALUATED_ITEMS_NARROWED: [modern({ type: 'array' }), modern({ unevaluatedItems: text })],
  ITEM_ADDED_TO_OPEN_CONTENT_MODEL: [items([text]), items([text, text])],
  ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL: [
    items([text, text], { additionalItems: false }),
    items([text], { additionalItems: false }),
  ],
  ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [
    items([text, text], { additionalItems: number }),
    items([text], { additionalItems: number }),
  ],
  ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: [
    modern({ prefixItems: [text], unevaluatedItems: number }),
    modern({ prefixItems: [text, text], unevaluatedItems: number }),
  ],
  ENUM_ARRAY_NARROWED: [{ enum: ['a', 'b'] }, { enum: ['a'] }],
  ENUM_ARRAY_CHANGED: [{ const: 'a' }, { const: 'b' }],
  COMBINED_TYPE_CHANGED: [{ anyOf: [text, number] }, { oneOf: [text, number] }],
  PRODUCT_TYPE_EXTENDED: [{ allOf: [text, { enum: ['a'] }] }, { allOf: [text, { enum: ['a'] }, { not: number }] }],
  SUM_TYPE_NARROWED: [{ oneOf: [text, number, { type: 'null' }] }, { oneOf: [text, number] }],
  COMBINED_TYPE_SUBSCHEMAS_CHANGED: [{ oneOf: [text, number] }, { oneOf: [text, { type: 'null' }] }],
  NOT_TYPE_EXTENDED: [{ not: whole }, { not: number }],
  ...Object.fromEntries(limitExamples(false)),
} satisfies Record<string, Example>;

const none = new Map<string, string>();

function kindsIn([older, newer]: Example): readonly DifferenceKind[] {
  return compareSchemas(loadSchema(older, none), loadSchema(newer, none)).map(({ kind }) => kind);
}

function problemsIn([older, newer]: Example): readonly string[] {
  const parse = (schema: Json) => jsonSchemaFormat.parse(JSON.stringify(schema), none);
  return parse(newer).problemsReading(parse(older));
}

describe('a difference between JSON schemas', () => {
  for (const [kind, example] of Object.entries<Example>(allowed)) {
    it(`is compatible: ${kind}`, () => {
      assert.ok(
        kindsIn(example).some((found) => found === kind),
        `found ${kindsIn(example).join(', ')}`,
      );
      assert.deepEqual(problemsIn(example), []);
    });
  }

  for (const [kind, example] of Object.entries<Example>(incompatible)) {
    it(`is incompatible: ${kind}`, () => {
      const problems = problemsIn(example);
      assert.ok(
        problems.some((problem) => problem.endsWith(`(${kind})`)),
        `found ${problems.join(', ')}`,
      );
    });
  }

  it('has an example for every kind', () => {
    assert.deepEqual([...Object.keys(allowed), ...Object.keys(incompatible)].sort(), Object.keys(differenceKinds).sort());
  });
});

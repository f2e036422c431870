/**
 * Flattens a JSON Schema of any draft, including its references, into one draft 2019-09 document for ajv. Referenced schemas
 * become numbered entries under `definitions`. References are therefore resolved exactly as in compatibility checks, and ajv
 * sees only the keywords listed here.
 */
import type { Imports } from '../format.ts';
import {
  isArray,
  isObject,
  parseJson,
  property,
  stringAt,
  textOf,
  type Json,
  type JsonObject,
} from '../json-schema/json-value.ts';
import { References } from '../json-schema/references.ts';

/** A custom keyword added to every subschema, with which the validator counts its steps. */
export const stepKeyword = 'isCounted';
/** A custom keyword that replaces `enum` and `const` with lists of the allowed values as canonical JSON text. */
export const valuesKeyword = 'isOneOfTexts';

type Kind = 'value' | 'schema' | 'schemas' | 'schemasByName';

const keywords: ReadonlyMap<string, Kind> = new Map([
  ...['type', 'multipleOf', 'minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum'].map(kind('value')),
  ...['minLength', 'maxLength', 'pattern', 'minItems', 'maxItems', 'uniqueItems'].map(kind('value')),
  ...['minContains', 'maxContains', 'minProperties', 'maxProperties', 'required', 'dependentRequired'].map(kind('value')),
  ...['not', 'if', 'then', 'else', 'contains', 'propertyNames', 'items', 'additionalItems'].map(kind('schema')),
  ...['additionalProperties', 'unevaluatedItems', 'unevaluatedProperties'].map(kind('schema')),
  ...['allOf', 'anyOf', 'oneOf'].map(kind('schemas')),
  ...['properties', 'patternProperties', 'dependentSchemas', 'dependencies'].map(kind('schemasByName')),
]);
/** Keywords that draft 4 lacks or defines differently. */
const unknownInDraft4: ReadonlySet<string> = new Set([
  'if',
  'then',
  'else',
  'contains',
  'propertyNames',
  'exclusiveMinimum',
  'exclusiveMaximum',
]);

function kind(value: Kind): (name: string) => readonly [string, Kind] {
  return (name) => [name, value];
}

/** Returns the flattened schema. Throws an {@link InvalidSchemaError} if the text is not JSON. */
export function flatSchema(text: string, imports: Imports): JsonObject {
  const root = parseJson('the schema', text);
  return new Flattening(new References(root, imports)).document(root);
}

/** Converts a subschema. */
type Write = (schema: Json) => Json;

class Flattening {
  readonly #references: References;
  /** Maps each referenced schema to its number under `definitions`. */
  readonly #numbers = new Map<Json, number>();

  constructor(references: References) {
    this.#references = references;
  }

  document(root: Json): JsonObject {
    const first = this.#referenceTo(root);
    const find: Write = (schema) => (this.#numbers.has(schema) ? true : this.#written(schema, find));
    // The map grows during this loop.
    for (const [schema] of this.#numbers) this.#written(schema, find);
    const write: Write = (schema) => (this.#numbers.has(schema) ? this.#referenceTo(schema) : this.#written(schema, write));
    const definitions = [...this.#numbers].map(([schema, number]) => [number, this.#written(schema, write)] as const);
    return { ...first, definitions: Object.fromEntries(definitions) };
  }

  #referenceTo(schema: Json): JsonObject {
    const number = this.#numbers.get(schema) ?? this.#numbers.size;
    // `true` and `false` need no definition.
    if (!isObject(schema)) return schema === false ? { not: {} } : {};
    this.#numbers.set(schema, number);
    return { $ref: `#/definitions/${number}` };
  }

  #written(schema: Json, write: Write): Json {
    if (!isObject(schema)) return schema !== false;
    const { dialect } = this.#references.scopeOf(schema);
    const name = stringAt(schema, '$ref') ?? (dialect.isModern ? stringAt(schema, '$dynamicRef') : undefined);
    const found = name === undefined ? undefined : this.#references.find(schema, name);
    const reference = found === undefined ? {} : this.#referenceTo(found);
    // Before draft 2019-09, keywords next to `$ref` are ignored.
    if (name !== undefined && !dialect.isModern) return reference;
    const written = Object.entries(schema).flatMap(([keyword, value]): [string, Json][] => {
      if (dialect.name === '4' && unknownInDraft4.has(keyword)) return [];
      const inner = innerOf(keywords.get(keyword), value, write);
      return inner === undefined ? [] : [[keyword, inner]];
    });
    return {
      ...Object.fromEntries(written),
      ...(dialect.name === '4' ? draft4Limits(schema) : {}),
      ...(dialect.name === '2020-12' ? firstItems(schema, write) : {}),
      ...values(schema),
      ...reference,
      [stepKeyword]: true,
    };
  }
}

function innerOf(what: Kind | undefined, value: Json, write: Write): Json | undefined {
  if (what === 'value') return value;
  // `items` may be an array of schemas, and a dependency may be an array of property names.
  if (what === 'schemas' || (what === 'schema' && isArray(value))) return isArray(value) ? value.map(write) : undefined;
  if (what === 'schema') return write(value);
  if (what !== 'schemasByName' || !isObject(value)) return undefined;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, isArray(inner) ? inner : write(inner)]));
}

/** Converts draft 4's boolean `exclusiveMinimum` and `exclusiveMaximum` to the numeric form of later drafts. */
function draft4Limits(schema: JsonObject): JsonObject {
  const limits: Record<string, Json> = {};
  for (const [exclusive, limit] of [
    ['exclusiveMinimum', 'minimum'],
    ['exclusiveMaximum', 'maximum'],
  ] as const) {
    const value = property(schema, limit);
    if (property(schema, exclusive) !== true || value === undefined) continue;
    limits[exclusive] = value;
  }
  return limits;
}

/** Converts draft 2020-12's `prefixItems` and `items` to the `items` and `additionalItems` of earlier drafts. */
function firstItems(schema: JsonObject, write: Write): JsonObject {
  const first = property(schema, 'prefixItems');
  if (!isArray(first)) return {};
  return { items: first.map(write), additionalItems: write(property(schema, 'items') ?? true) };
}

function values(schema: JsonObject): JsonObject {
  const list = property(schema, 'enum');
  const one = property(schema, 'const');
  const texts = [...(isArray(list) ? [list.map(textOf)] : []), ...(one === undefined ? [] : [[textOf(one)]])];
  return texts.length === 0 ? {} : { [valuesKeyword]: texts };
}

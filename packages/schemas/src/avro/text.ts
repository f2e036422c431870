/**
 * Serializes Avro schemas exactly like Java's `Schema.toString`: with short forms, Avro's property order, and each named type
 * defined at its first use.
 *
 * The normalized form is the same text with the canonical choices from `normal-form.ts`.
 */
import { writeJson, type Json, type JsonObject } from '../json.ts';
import type { Budget } from './budget.ts';
import { shortName, type Name } from './names.ts';
import { hasLogicalType } from './logical-types.ts';
import { normalDefault, normalProperties } from './normal-form.ts';
import type { AvroSchema, Described, Field, NamedType } from './schema.ts';

const charactersInStep = 20;

export interface TextOptions {
  /** The full names of the types already defined, in this schema or in referenced ones. */
  readonly written: Set<string>;
  readonly isNormal: boolean;
  readonly budget: Budget;
}

interface Writing extends TextOptions {
  /** The full names of the records whose fields are being written. */
  readonly enclosing: Set<string>;
}

export function schemaText(schema: AvroSchema, options: TextOptions): string {
  return writeJson(toJson(schema, null, { ...options, enclosing: new Set() }));
}

function toJson(schema: AvroSchema, space: string | null, writing: Writing): Json {
  writing.budget.enter();
  const json = describe(schema, space, writing);
  writing.budget.leave();
  return json;
}

function describe(schema: AvroSchema, space: string | null, writing: Writing): Json {
  if (schema.type === 'union') return schema.branches.map((branch) => toJson(branch, space, writing));
  if (schema.type === 'reference') return schema.fullName;
  if ('name' in schema) return describeNamed(schema, space, writing);
  const properties = writing.isNormal ? normalProperties(schema) : propertiesOf(schema);
  if ('element' in schema) {
    const element = toJson(schema.element, space, writing);
    return new Map<string, Json>([['type', schema.type], [schema.type === 'array' ? 'items' : 'values', element], ...properties]);
  }
  return properties.size === 0 ? schema.type : new Map<string, Json>([['type', schema.type], ...properties]);
}

function describeNamed(type: NamedType, space: string | null, writing: Writing): Json {
  const { name, doc } = type;
  const { written, enclosing, isNormal, budget } = writing;
  // A record `a.Foo` that refers to itself needs its full name if a type `Foo` without a namespace is already defined, because
  // the short name would resolve to that other type. Java writes the short name anyway, so its text parses back to a different
  // schema.
  const isShadowed = enclosing.has(name.full) && written.has(name.simple) && !enclosing.has(name.simple);
  if (isShadowed) return nameWithin(name, { space: null, budget });
  if (written.has(name.full)) return nameWithin(name, { space, budget });
  written.add(name.full);
  const json = new Map<string, Json>();
  json.set('type', type.type === 'record' && type.isError && !isNormal ? 'error' : type.type);
  json.set('name', name.simple);
  if (name.space !== space) json.set('namespace', name.space ?? '');
  if (doc !== null && !(isNormal && doc === '')) json.set('doc', doc);
  if (type.type === 'record') {
    enclosing.add(name.full);
    json.set('fields', fieldsToJson(type.fields, name.space, writing));
    enclosing.delete(name.full);
  }
  if (type.type === 'fixed') json.set('size', BigInt(type.size));
  if (type.type === 'enum') {
    json.set('symbols', type.symbols);
    if (type.defaultSymbol !== null) json.set('default', type.defaultSymbol);
  }
  for (const [property, value] of isNormal ? normalProperties(type) : propertiesOf(type)) json.set(property, value);
  const aliases = isNormal ? type.aliases.toSorted((a, b) => compare(a.full, b.full)) : type.aliases;
  if (aliases.length > 0)
    json.set(
      'aliases',
      aliases.map((alias) => nameWithin(alias, { space: name.space, budget })),
    );
  return json;
}

function fieldsToJson(fields: readonly Field[], space: string | null, writing: Writing): Json[] {
  const { isNormal } = writing;
  return fields.map((field) => {
    const { name, schema, doc, defaultValue, order, aliases } = field;
    const json = new Map<string, Json>();
    json.set('name', name);
    json.set('type', toJson(schema, space, writing));
    if (doc !== null) json.set('doc', doc);
    if (defaultValue !== undefined)
      json.set('default', isNormal ? normalDefault(schema, defaultValue, writing.budget) : defaultValue);
    if (order !== 'ascending') json.set('order', order);
    if (aliases.length > 0) json.set('aliases', isNormal ? aliases.toSorted(compare) : aliases);
    for (const [property, value] of isNormal ? normalProperties(field) : field.properties) json.set(property, value);
    return json;
  });
}

/** Returns the properties in Java's order. Java copies arrays and records, which moves their logical type to the front. */
function propertiesOf(schema: Described): JsonObject {
  const { type, properties } = schema;
  const logicalType = type === 'array' || type === 'record' ? properties.get('logicalType') : undefined;
  if (logicalType === undefined || !hasLogicalType(schema)) return properties;
  return new Map([['logicalType', logicalType], ...properties]);
}

interface NameContext {
  readonly space: string | null;
  readonly budget: Budget;
}

/**
 * Returns the name as written in `space`, and charges the budget for its length, because a long namespace may be repeated for
 * every name.
 */
function nameWithin(name: Name, { space, budget }: NameContext): string {
  const text = shortName(name, space);
  budget.spend(Math.ceil(text.length / charactersInStep));
  return text;
}

/** Compares by UTF-16 code units, as Java does. */
function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * Normalizes Avro schemas like Confluent's registry, by sorting properties and canonicalizing numbers in defaults.
 *
 * Unlike Confluent's registry, it preserves a union default that does not match the first branch, and the empty namespace of a
 * type nested in a namespace.
 */
import { isArray, isNumber, isObject, type Json, type JsonObject } from '../json.ts';
import type { Budget } from './budget.ts';
import { isValidDefault } from './defaults.ts';
import { hasLogicalType } from './logical-types.ts';
import type { AvroSchema, Described, Field } from './schema.ts';

/** Sorts the properties by name, with a recognized logical type first. */
export function normalProperties(described: Described | Field): JsonObject {
  const { properties } = described;
  if (properties.size === 0) return properties;
  const sorted = new Map<string, Json>();
  if (!('schema' in described) && hasLogicalType(described)) {
    const isDecimal = properties.get('logicalType') === 'decimal';
    for (const name of isDecimal ? ['logicalType', 'precision', 'scale'] : ['logicalType']) {
      const value = properties.get(name);
      if (value !== undefined && value !== 0n) sorted.set(name, value);
    }
  }
  for (const [name, value] of sortedByName(properties)) sorted.set(name, value);
  return sorted;
}

export function normalDefault(schema: AvroSchema, value: Json, budget: Budget): Json {
  budget.enter();
  const normal = normalValue(schema, value, budget);
  budget.leave();
  return normal;
}

function normalValue(schema: AvroSchema, value: Json, budget: Budget): Json {
  if (schema.type === 'double' && isNumber(value)) return Number(value);
  if (schema.type === 'float' && isNumber(value)) return shortestFloat(Math.fround(Number(value)));
  if (schema.type === 'union') {
    const branch = schema.branches.find((type) => isValidDefault(type, value, { budget, typeOf: () => null }));
    return branch === undefined ? sortedByName(value) : normalDefault(branch, value, budget);
  }
  if (isArray(value) && schema.type === 'array') return value.map((item) => normalDefault(schema.element, item, budget));
  if (!isObject(value) || (schema.type !== 'map' && schema.type !== 'record')) return sortedByName(value);
  const typeOf = (name: string) => ('element' in schema ? schema.element : schema.fieldsByName.get(name)?.schema);
  return new Map(
    [...sortedByName(value)].map(([name, item]) => {
      const type = typeOf(name);
      return [name, type === undefined ? item : normalDefault(type, item, budget)];
    }),
  );
}

/** Sorts object keys recursively. */
function sortedByName(value: JsonObject): JsonObject;
function sortedByName(value: Json): Json;
function sortedByName(value: Json): Json {
  if (isArray(value)) return value.map((item) => sortedByName(item));
  if (!isObject(value)) return value;
  const names = [...value.keys()].toSorted();
  return new Map(names.map((name) => [name, sortedByName(value.get(name) ?? null)]));
}

/** Returns the shortest decimal that rounds to the same 32-bit float. */
export function shortestFloat(value: number): number {
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

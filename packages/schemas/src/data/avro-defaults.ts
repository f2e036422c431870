/**
 * Converts a field's default to Avro's JSON encoding. A default differs from that encoding in two ways: a union's value is bare
 * and belongs to the first branch that it fits, and a record can omit fields that have defaults.
 */
import type { Budget } from '../avro/budget.ts';
import { isValidDefault } from '../avro/defaults.ts';
import type { AvroSchema } from '../avro/schema.ts';
import { isArray, isObject, type Json } from '../json.ts';
import { labelOf } from './avro-unions.ts';
import { doubleJson } from './json-number.ts';

/** A stored schema can have a default that does not fit its type. The result for such a default does not fit either. */
export function defaultJsonOf(schema: AvroSchema, value: Json | undefined, budget: Budget): unknown {
  budget.enter();
  const json = convert(schema, value, budget);
  budget.leave();
  return json;
}

function convert(schema: AvroSchema, value: Json | undefined, budget: Budget): unknown {
  if (schema.type === 'union') {
    const branch = schema.branches.find((one) => isValidDefault(one, value, { budget, typeOf: () => null }));
    if (branch === undefined) return undefined;
    return branch.type === 'null' ? null : { [labelOf(branch)]: defaultJsonOf(branch, value, budget) };
  }
  if (isArray(value))
    return schema.type === 'array' ? value.map((item) => defaultJsonOf(schema.element, item, budget)) : undefined;
  if (typeof value === 'string') budget.spend(value.length);
  if (!isObject(value)) return typeof value === 'number' ? doubleJson(value) : value;
  if (schema.type === 'map') {
    for (const key of value.keys()) budget.spend(key.length);
    return Object.fromEntries([...value].map(([key, item]) => [key, defaultJsonOf(schema.element, item, budget)]));
  }
  if (schema.type !== 'record') return undefined;
  return Object.fromEntries(
    schema.fields.map(({ name, schema: type, defaultValue }) => [
      name,
      defaultJsonOf(type, value.has(name) ? value.get(name) : defaultValue, budget),
    ]),
  );
}

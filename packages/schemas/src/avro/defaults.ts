/**
 * Validates the default values of Avro fields, which are written as JSON.
 */
import { isArray, isNumber, isObject, type Json } from '../json.ts';
import type { Budget } from './budget.ts';
import type { AvroSchema, NamedType, RecordType, Reference } from './schema.ts';

export interface DefaultContext {
  readonly budget: Budget;
  /** Resolves a reference. Returns null if the type is not defined yet, in which case any JSON object is accepted. */
  readonly typeOf: (reference: Reference) => NamedType | null;
  /** Called for each record type that the default value instantiates. */
  readonly onRecord?: (record: RecordType) => void;
}

/**
 * Validates a default by Java's rules: a union's default may match any branch, and omitted record fields use their own
 * defaults.
 */
export function isValidDefault(schema: AvroSchema, value: Json | undefined, context: DefaultContext): boolean {
  if (value === undefined) return false;
  context.budget.enter();
  const result = fits(schema, value, context);
  context.budget.leave();
  return result;
}

function fits(schema: AvroSchema, value: Json, context: DefaultContext): boolean {
  switch (schema.type) {
    case 'null':
      return value === null;
    case 'boolean':
      return typeof value === 'boolean';
    case 'int':
      return typeof value === 'bigint' && BigInt.asIntN(32, value) === value;
    case 'long':
      return typeof value === 'bigint' && BigInt.asIntN(64, value) === value;
    case 'float':
    case 'double':
      return isNumber(value);
    case 'array':
      return isArray(value) && value.every((item) => isValidDefault(schema.element, item, context));
    case 'map':
      return isObject(value) && [...value.values()].every((item) => isValidDefault(schema.element, item, context));
    case 'union':
      return schema.branches.some((branch) => isValidDefault(branch, value, context));
    case 'record':
      return isObject(value) && fillsRecord(schema, value, context);
    case 'reference': {
      const type = context.typeOf(schema);
      return type === null ? isObject(value) : isValidDefault(type, value, context);
    }
    default:
      return typeof value === 'string';
  }
}

function fillsRecord(record: RecordType, value: ReadonlyMap<string, Json>, context: DefaultContext): boolean {
  context.onRecord?.(record);
  return record.fields.every(({ name, schema, defaultValue }) =>
    isValidDefault(schema, value.has(name) ? value.get(name) : defaultValue, context),
  );
}

/**
 * Recognizes the logical types that Avro and Confluent's registry support. Any other `logicalType` is an ordinary property.
 */
import type { Json } from '../json.ts';
import type { Described, RecordType } from './schema.ts';

const carriers: ReadonlyMap<Json | undefined, (schema: Described) => boolean> = new Map([
  ...['date', 'time-millis'].map((name) => [name, isType('int')] as const),
  ...['time-micros', 'timestamp-millis', 'timestamp-micros', 'timestamp-nanos'].map((name) => [name, isType('long')] as const),
  ...['local-timestamp-millis', 'local-timestamp-micros', 'local-timestamp-nanos'].map((name) => [name, isType('long')] as const),
  ['uuid', (schema) => schema.type === 'string' || (schema.type === 'fixed' && schema.size === 16)],
  ['duration', (schema) => schema.type === 'fixed' && schema.size === 12],
  ['big-decimal', isType('bytes')],
  ['decimal', isDecimal],
  ['map', (schema) => schema.type === 'array' && schema.element.type === 'record' && isEntry(schema.element)],
  ['variant', (schema) => schema.type === 'record' && isVariant(schema)],
]);
/** Properties that select a Java class, which takes precedence over a logical type. */
const javaProperties = ['avro.java.string', 'java-class', 'java-key-class', 'java-element-class'];

export interface DecimalParams {
  /** The maximum number of digits. */
  readonly precision: number;
  /** The number of digits after the decimal point. */
  readonly scale: number;
}

/** Whether Java's library sees a logical type, which decides how it prints the schema. */
export function hasLogicalType(schema: Described): boolean {
  return logicalTypeOf(schema) !== null && !javaProperties.some((name) => typeof schema.properties.get(name) === 'string');
}

/** Returns the name of the logical type, or null if there is none or it is invalid for its underlying type. */
export function logicalTypeOf(schema: Described): string | null {
  const name = schema.properties.get('logicalType');
  return typeof name === 'string' && carriers.get(name)?.(schema) === true ? name : null;
}

/** The type's logical type must be `decimal`. */
export function decimalParamsOf({ properties }: Described): DecimalParams {
  return { precision: Number(properties.get('precision')), scale: Number(properties.get('scale') ?? 0n) };
}

/** Returns the logical type with a decimal's scale, as in `decimal with scale 2`, or null if there is none. */
export function describeLogicalType(schema: Described): string | null {
  const name = logicalTypeOf(schema);
  return name === 'decimal' ? `decimal with scale ${decimalParamsOf(schema).scale}` : name;
}

function isType(type: Described['type']): (schema: Described) => boolean {
  return (schema) => schema.type === type;
}

function isDecimal(schema: Described): boolean {
  const precision = schema.properties.get('precision');
  const scale = schema.properties.get('scale') ?? 0n;
  if (typeof precision !== 'bigint' || typeof scale !== 'bigint') return false;
  const maxPrecision = schema.type === 'bytes' ? 2 ** 31 - 1 : schema.type === 'fixed' ? digitsOf(schema.size) : 0;
  return precision > 0n && precision <= maxPrecision && scale >= 0n && scale <= precision;
}

/** Returns the number of decimal digits that a signed integer of this size can hold. */
function digitsOf(sizeBytes: number): number {
  return Math.floor(Math.log10(2) * (8 * sizeBytes - 1));
}

function isEntry({ fields }: RecordType): boolean {
  return fields.length === 2 && fields[0]?.name === 'key' && fields[1]?.name === 'value';
}

function isVariant({ fields, fieldsByName }: RecordType): boolean {
  return fields.length === 2 && ['metadata', 'value'].every((name) => fieldsByName.get(name)?.schema.type === 'bytes');
}

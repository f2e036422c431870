/**
 * The plain JSON form of each of Avro's logical types.
 *
 * Input in Avro's JSON encoding is never misread. That encoding has an integer for a date or a time, which is accepted with the
 * same meaning. It has a string of bytes for a decimal, a duration or a fixed UUID, which is rejected: "12.50" could be either a
 * number or five bytes.
 */
import { decimalParamsOf, logicalTypeOf, type DecimalParams } from '../avro/logical-types.ts';
import type { AvroSchema, Described } from '../avro/schema.ts';
import { bigDecimalBytes, bigDecimalJson, decimalBytes, decimalJson, maxDecimalDigits } from './avro-decimals.ts';
import {
  dateText,
  isTimeOfDay,
  parseDate,
  parseDateTime,
  parseTime,
  timestampText,
  timeText,
  type FractionDigits,
} from './avro-times.ts';
import { integerOf, isJsonNumber, isJsonObject } from './json-number.ts';

/** A value of a logical type's underlying type. */
export type Underlying = number | bigint | string | Uint8Array;

export interface LogicalForm<Stored extends Underlying = Underlying> {
  /** The JSON type that `toJson` returns. */
  readonly kind: 'number' | 'string' | 'object';
  /** Describes the valid values, for error messages. */
  readonly expected: string;
  /** Returns null if the stored value violates the logical type. */
  toJson(stored: Stored): unknown;
  /** Returns null if the JSON does not fit the logical type. */
  fromJson(json: unknown): Stored | null;
}

const cache = new WeakMap<Described, LogicalForm | null>();

/** Returns null if the type has no logical type, or one whose values look like those of its underlying type. */
export function logicalFormOf(schema: AvroSchema): LogicalForm | null {
  if (schema.type === 'union' || schema.type === 'reference' || schema.properties.size === 0) return null;
  let form = cache.get(schema);
  if (form === undefined) cache.set(schema, (form = newForm(schema)));
  return form;
}

function newForm(schema: Described): LogicalForm | null {
  const name = logicalTypeOf(schema);
  const size = schema.type === 'fixed' ? schema.size : null;
  // A short number must not expand to a huge `fixed`, so the values of such a type stay bytes.
  if (name === 'decimal') return (size ?? 0) > maxDecimalDigits ? null : decimal(decimalParamsOf(schema), size);
  if (name === 'uuid') return size === null ? textUuid : fixedUuid;
  return formsByName.get(name) ?? null;
}

function decimal(params: DecimalParams, size: number | null): LogicalForm<Uint8Array> {
  const { precision, scale } = params;
  const inTotal = precision > maxDecimalDigits ? `, and ${maxDecimalDigits} in total` : '';
  return {
    kind: 'number',
    expected: `a number with at most ${precision - scale} digits before the point and ${scale} after it${inTotal}`,
    toJson: (bytes) => decimalJson(bytes, params),
    fromJson: (json) => (isJsonNumber(json) ? decimalBytes(json, params, size) : null),
  };
}

const bigDecimal: LogicalForm<Uint8Array> = {
  kind: 'number',
  expected: `a number with at most ${maxDecimalDigits} digits`,
  toJson: bigDecimalJson,
  fromJson: (json) => (isJsonNumber(json) ? bigDecimalBytes(json) : null),
};

const date: LogicalForm<number | bigint> = {
  kind: 'string',
  expected: 'a date such as "2026-01-31"',
  toJson: (days) => dateText(Number(days)),
  fromJson: (json) => (typeof json === 'string' ? parseDate(json) : integerIn(json, 32)),
};

function time(digits: FractionDigits): LogicalForm<number | bigint> {
  return {
    kind: 'string',
    expected: `a time of day with at most ${digits} fractional digits, such as "12:00:00.${'0'.repeat(digits)}"`,
    toJson: (units) => (isTimeOfDay(Number(units), digits) ? timeText(Number(units), digits) : null),
    fromJson(json) {
      if (typeof json === 'string') return parseTime(json, digits);
      const units = integerIn(json, 64);
      return units !== null && isTimeOfDay(Number(units), digits) ? units : null;
    },
  };
}

/** `zone` is empty for a local timestamp. */
function timestamp(digits: FractionDigits, zone: 'Z' | ''): LogicalForm<number | bigint> {
  const what = `a timestamp${digits === 9 ? ' from 1678 to 2261' : ''} with ${zone === '' ? 'no' : 'a'} time zone`;
  return {
    kind: 'string',
    expected: `${what} and at most ${digits} fractional digits, such as "2026-01-31T12:00:00${zone}"`,
    toJson: (units) => timestampText(units, digits) + zone,
    fromJson: (json) => (typeof json === 'string' ? parseDateTime(json, digits, zone !== '') : integerIn(json, 64)),
  };
}

function integerIn(json: unknown, bits: 32 | 64): number | bigint | null {
  return isJsonNumber(json) ? integerOf(json, bits, true) : null;
}

const exampleUuid = '123e4567-e89b-12d3-a456-426614174000';

const textUuid: LogicalForm<string> = {
  kind: 'string',
  expected: `a UUID such as "${exampleUuid}"`,
  toJson: (text) => (isUuid(text) ? text : null),
  fromJson: (json) => (isUuid(json) ? json : null),
};

const fixedUuid: LogicalForm<Uint8Array> = {
  kind: 'string',
  expected: textUuid.expected,
  toJson(bytes) {
    const hex = bytes.toHex();
    return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
  },
  fromJson: (json) => (isUuid(json) ? Uint8Array.fromHex(json.replaceAll('-', '')) : null),
};

function isUuid(json: unknown): json is string {
  if (typeof json !== 'string' || json.length !== exampleUuid.length) return false;
  for (let at = 0; at < json.length; at++) {
    const code = json.charCodeAt(at);
    const isHexDigit = (code >= 0x30 && code <= 0x39) || (code >= 0x41 && code <= 0x46) || (code >= 0x61 && code <= 0x66);
    if (exampleUuid[at] === '-' ? json[at] !== '-' : !isHexDigit) return false;
  }
  return true;
}

const durationFields = ['months', 'days', 'milliseconds'];

/** An object, because an ISO 8601 duration such as "P1M2DT3.004S" could also be the 12 bytes of Avro's JSON encoding. */
const duration: LogicalForm<Uint8Array> = {
  kind: 'object',
  expected: 'a duration of three unsigned 32-bit integers, such as {"months": 0, "days": 1, "milliseconds": 500}',
  toJson(bytes) {
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    return Object.fromEntries(durationFields.map((name, index) => [name, view.getUint32(4 * index, true)]));
  },
  fromJson(json) {
    if (!isJsonObject(json) || Object.keys(json).length !== durationFields.length) return null;
    const view = new DataView(new ArrayBuffer(4 * durationFields.length));
    for (const [index, name] of durationFields.entries()) {
      const count = isJsonNumber(json[name]) ? integerOf(json[name], 32, false) : null;
      if (count === null) return null;
      view.setUint32(4 * index, Number(count), true);
    }
    return new Uint8Array(view.buffer);
  },
};

const formsByName = new Map<string | null, LogicalForm>([
  ['big-decimal', bigDecimal],
  ['date', date],
  ['duration', duration],
  ['time-millis', time(3)],
  ['time-micros', time(6)],
  ['timestamp-millis', timestamp(3, 'Z')],
  ['timestamp-micros', timestamp(6, 'Z')],
  ['timestamp-nanos', timestamp(9, 'Z')],
  ['local-timestamp-millis', timestamp(3, '')],
  ['local-timestamp-micros', timestamp(6, '')],
  ['local-timestamp-nanos', timestamp(9, '')],
]);

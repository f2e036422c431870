/**
 * The well-known types that have a JSON form of their own, such as a string for a `Timestamp`. Each is converted to and from the
 * JSON that it would have as an ordinary message. `Any` holds encoded bytes, so the encoder and the decoder handle it themselves.
 */
import type protobuf from 'protobufjs';
import { compareNumbers, doubleOf, isInteger, isJsonNumber, isJsonObject, type JsonNumber } from './json-number.ts';
import { invalidValue } from './protobuf-fields.ts';

type Fields = Readonly<Record<string, unknown>>;

export interface WellKnownType {
  toFields(json: unknown, type: protobuf.Type): Fields;
  /** Converts the decoded message's `fields`, which include default values, to the type's special JSON form. */
  fromFields(fields: Fields, type: protobuf.Type): unknown;
}

export const anyName = 'google.protobuf.Any';

const secondsPerDay = 86_400;
const maxNanos = 999_999_999;
const maxDurationSeconds = 315_576_000_000;
/** The range of a Protobuf `Timestamp`, in seconds since the epoch: the years 1 to 9999. */
const minTimestampSeconds = -62_135_596_800;
const maxTimestampSeconds = 253_402_300_799;
const timestampSyntax =
  /^(\d{4})-(\d\d)-(\d\d)T([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d{1,9}))?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/;

const timestamp: WellKnownType = {
  toFields(json, type) {
    const match = typeof json === 'string' ? timestampSyntax.exec(json) : null;
    const [text, year, month, day, hour, minute, second, fraction = '', sign, zoneHour = 0, zoneMinute = 0] = match ?? [];
    const midnight = startOfMonth(Number(year), Number(month) - 1) + (Number(day) - 1) * secondsPerDay;
    // A date such as February 30 has overflowed into the next month.
    if (text === undefined || !text.startsWith(dateText(midnight))) {
      throw invalidValue(type, 'expected a time such as "2026-01-02T03:04:05.678Z"', json);
    }
    const offset = (sign === '-' ? -60 : 60) * (60 * Number(zoneHour) + Number(zoneMinute));
    const seconds = midnight + 3600 * Number(hour) + 60 * Number(minute) + Number(second) - offset;
    if (seconds < minTimestampSeconds || seconds > maxTimestampSeconds) throw invalidValue(type, 'out of range', json);
    return { seconds, nanos: Number(fraction.padEnd(9, '0')) };
  },
  fromFields(fields, type) {
    const seconds = Number(fields['seconds']);
    const nanos = Number(fields['nanos']);
    const isValid = seconds >= minTimestampSeconds && seconds <= maxTimestampSeconds && nanos >= 0 && nanos <= maxNanos;
    if (!isValid) throw invalidValue(type, 'out of range', fields);
    const ofDay = (seconds - minTimestampSeconds) % secondsPerDay;
    const time = [ofDay / 3600, (ofDay / 60) % 60, ofDay % 60].map((part) => padded(Math.floor(part), 2)).join(':');
    return `${dateText(seconds)}T${time}${fractionText(nanos)}Z`;
  },
};

/** Returns seconds since the epoch. January is month 0. */
function startOfMonth(year: number, month: number): number {
  // `Date.UTC` treats the years 0 to 99 as 1900 to 1999, so this goes 400 years ahead, where the calendar is the same.
  return Date.UTC(year + 400, month) / 1000 - 146_097 * secondsPerDay;
}

/** Returns the UTC date of a time since the epoch. */
function dateText(seconds: number): string {
  let year = 1971 + Math.floor(seconds / (365.2425 * secondsPerDay));
  while (startOfMonth(year, 0) > seconds) year--;
  let month = 11;
  while (startOfMonth(year, month) > seconds) month--;
  const day = Math.floor((seconds - startOfMonth(year, month)) / secondsPerDay);
  return `${padded(year, 4)}-${padded(month + 1, 2)}-${padded(day + 1, 2)}`;
}

function padded(value: number, length: number): string {
  return String(value).padStart(length, '0');
}

/** Formats nanoseconds with 0, 3, 6 or 9 digits. */
function fractionText(nanos: number): string {
  return nanos === 0 ? '' : `.${padded(nanos, 9).replace(/(?:000){1,2}$/, '')}`;
}

const duration: WellKnownType = {
  toFields(json, type) {
    const [, sign, whole, fraction = ''] = (typeof json === 'string' ? /^(-?)(\d+)(?:\.(\d{1,9}))?s$/.exec(json) : null) ?? [];
    if (whole === undefined) throw invalidValue(type, 'expected a duration such as "1.5s"', json);
    if (Number(whole) > maxDurationSeconds) throw invalidValue(type, 'out of range', json);
    return { seconds: Number(`${sign}${whole}`), nanos: Number(`${sign}${fraction.padEnd(9, '0')}`) };
  },
  fromFields(fields, type) {
    const seconds = Number(fields['seconds']);
    const nanos = Number(fields['nanos']);
    const isValid = Math.abs(seconds) <= maxDurationSeconds && Math.abs(nanos) <= maxNanos && seconds * nanos >= 0;
    if (!isValid) throw invalidValue(type, 'out of range', fields);
    return `${seconds < 0 || nanos < 0 ? '-' : ''}${Math.abs(seconds)}${fractionText(Math.abs(nanos))}s`;
  },
};

const fieldMask: WellKnownType = {
  toFields(json, type) {
    if (typeof json !== 'string' || json.includes('_')) throw invalidValue(type, 'expected paths such as "a.fooBar,b"', json);
    return { paths: json === '' ? [] : json.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`).split(',') };
  },
  fromFields({ paths }, type) {
    const list = Array.isArray(paths) ? paths.map(String) : [];
    const lossy = list.find((path) => /[A-Z,]|_(?![a-z])/.test(path) || (path === '' && list.length === 1));
    if (lossy !== undefined) throw invalidValue(type, 'the path has no JSON form', lossy);
    return list.join(',').replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
  },
};

const value: WellKnownType = {
  toFields(json, type) {
    if (json === null) return { nullValue: null };
    if (typeof json === 'string') return { stringValue: json };
    if (typeof json === 'boolean') return { boolValue: json };
    if (!isJsonNumber(json)) return isJsonObject(json) ? { structValue: json } : { listValue: json };
    // `google.protobuf.Value` stores numbers as doubles. Reject an integer that would be rounded: it is usually an id, and
    // nothing in the schema warns its sender about the rounding.
    if (isInteger(json) && !isKeptByDouble(json)) {
      throw invalidValue(type, 'a double cannot hold this integer; send it as a string', json);
    }
    return { numberValue: json };
  },
  fromFields(fields, type) {
    if (typeof fields['numberValue'] === 'string') throw invalidValue(type, 'the number has no JSON form', fields['numberValue']);
    return 'nullValue' in fields ? null : (Object.values(fields)[0] ?? null);
  },
};

/** True if the nearest double equals the integer, or is printed as it. */
function isKeptByDouble(integer: JsonNumber): boolean {
  const double = doubleOf(integer);
  return Number.isFinite(double) && (compareNumbers(integer, double) === 0 || compareNumbers(integer, BigInt(double)) === 0);
}

/** A type whose JSON is that of its only field. */
function wrapperOf(name: string): WellKnownType {
  return {
    toFields(json, type) {
      if (json === null || json === undefined) throw invalidValue(type, 'expected a value', json);
      return { [name]: json };
    },
    fromFields: (fields) => fields[name],
  };
}

const wrapped = ['Double', 'Float', 'Int64', 'UInt64', 'Int32', 'UInt32', 'Bool', 'String', 'Bytes'];

export const wellKnownTypes: ReadonlyMap<string, WellKnownType> = new Map([
  ['google.protobuf.Timestamp', timestamp],
  ['google.protobuf.Duration', duration],
  ['google.protobuf.FieldMask', fieldMask],
  ['google.protobuf.Value', value],
  ['google.protobuf.Struct', wrapperOf('fields')],
  ['google.protobuf.ListValue', wrapperOf('values')],
  ...wrapped.map((name) => [`google.protobuf.${name}Value`, wrapperOf('value')] as const),
]);

/** True if an `Any` holds this type's JSON under `value`, instead of merging its fields with `@type`. */
export function hasSpecialJson(type: protobuf.Type): boolean {
  const name = type.fullName.slice(1);
  return name === anyName || wellKnownTypes.has(name);
}

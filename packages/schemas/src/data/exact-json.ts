/**
 * Parses and serializes JSON without losing integer precision. `JSON.parse` rounds integers above 2^53, such as 64-bit ids.
 * This module returns them as bigints, and otherwise behaves like `JSON.parse`.
 */
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { isArray, isObject, parseJson, type Json } from '../json.ts';
import { maxDecodedLength, maxQuickDecodedLength, NotQuickError, type Effort } from './data-limits.ts';
import { InvalidDataError } from './invalid-data-error.ts';

/** The maximum nesting depth of objects and arrays, which keeps recursive functions from overflowing the stack. */
export const maxLevels = 500;

const longNumber = /\d{16}/;
const manyBrackets = new RegExp(`^(?:[^[{]*[[{]){${maxLevels + 1}}`);

/** Parses JSON, with unsafe integers as bigints. Throws an {@link InvalidDataError} for invalid JSON. */
export function parseExactJson(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    if (manyBrackets.test(text)) checkLevels(value);
    return longNumber.test(text) ? plain(parseJson(text)) : value;
  } catch (error) {
    if (!(error instanceof SyntaxError) && !(error instanceof InvalidSchemaError)) throw error;
    throw new InvalidDataError(`not JSON: ${error.message}`);
  }
}

/** Serializes a value as compact JSON, writing bigints exactly. */
export function exactJsonText(value: unknown): string {
  return jsonText(value, () => undefined);
}

/**
 * Serializes decoded data with a length limit. The JSON repeats the schema's field names, so it can be far larger than the
 * record.
 */
export function limitedJsonText(value: unknown, effort: Effort): string {
  let left = effort === 'quick' ? maxQuickDecodedLength : maxDecodedLength;
  return jsonText(value, (length) => {
    left -= length;
    if (left >= 0) return;
    if (effort === 'quick') throw new NotQuickError();
    throw new InvalidDataError(`the data has more than ${maxDecodedLength} characters as JSON`);
  });
}

/** Reports the length of each piece to `count` before the pieces are joined. */
function jsonText(value: unknown, count: (length: number) => void): string {
  if (typeof value !== 'object' || value === null) {
    const text = scalarText(value);
    count(text.length);
    return text;
  }
  if (Array.isArray(value)) {
    count(1 + Math.max(1, value.length));
    return `[${value.map((item) => jsonText(item, count)).join(',')}]`;
  }
  const properties = Object.entries(value).filter(([, property]) => property !== undefined);
  count(1 + Math.max(1, 2 * properties.length));
  return `{${properties.map(([name, property]) => `${jsonText(name, count)}:${jsonText(property, count)}`).join(',')}}`;
}

function scalarText(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  if (Object.is(value, -0)) return '-0';
  // `JSON.parse` gives Infinity for 1e400.
  if (value === Infinity || value === -Infinity) return value > 0 ? '1e999' : '-1e999';
  // Use exponent notation, so that an inexact number does not look like an exact integer.
  if (typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value)) return value.toExponential();
  return JSON.stringify(value) ?? 'null';
}

function checkLevels(root: unknown): void {
  let level = [root];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > maxLevels) throw new InvalidDataError(`the data is nested deeper than ${maxLevels} levels`);
    level = level.flatMap((value) => (typeof value === 'object' && value !== null ? Object.values<unknown>({ ...value }) : []));
  }
}

function plain(value: Json): unknown {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (isArray(value)) return value.map(plain);
  return isObject(value) ? Object.fromEntries([...value].map(([name, property]) => [name, plain(property)])) : value;
}

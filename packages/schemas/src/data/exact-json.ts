/**
 * Parses and serializes JSON without changing its numbers. `JSON.parse` rounds integers above 2^53, such as 64-bit ids, and long
 * decimals. This module returns them as bigints and as {@link NumberLiteral}s, and otherwise behaves like `JSON.parse`.
 *
 * It also keeps the order of properties, although JavaScript objects list keys such as "404" first.
 */
import { endOfJsonToken, jsonSyntaxBytes, limitTable, skipJsonSpace } from '@jackdaw/base';
import { maxDecodedLength, maxQuickDecodedLength, NotQuickError, type Effort } from './data-limits.ts';
import { DataLimitError, InvalidDataError } from './invalid-data-error.ts';
import { NumberLiteral, type JsonNumber } from './json-number.ts';

/** The maximum nesting depth of objects and arrays, which keeps recursive functions from overflowing the stack. */
export const maxLevels = limitTable.schemaDepth.value;

const maxDigits = limitTable.numberDigits.value;
/** The maximum number of digits in a number's exponent. Up to this length, arithmetic on exponents is exact in a double. */
const maxExponentDigits = 15;

/** Finds every number that a double might not reproduce: a long one, an exponent, a trailing zero or a tiny fraction. */
const fragileNumber = /[\d.]{16}|\d[eE][+-]?\d+(?:[\s,\]}]|$)|\.\d*0(?:[\s,\]}]|$)|\.0{6}/;
/** Finds the keys that an object would move to the front. Their digits may be escaped. */
const numericKey = /"\d+"\s*:|\\u003\d/;
/** A hidden property of a parsed object with numeric keys, which lists all its keys in their original order. */
const keyOrder = Symbol('keyOrder');
const manyBrackets = new RegExp(`^(?:[^[{]*[[{]){${maxLevels + 1}}`);

/** Parses JSON and keeps the digits of its numbers. Throws an {@link InvalidDataError} for invalid JSON. */
export function parseExactJson(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    if (manyBrackets.test(text)) checkLevels(value);
    if (!fragileNumber.test(text) && !numericKey.test(text)) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new InvalidDataError(`not JSON: ${error.message}`);
  }
  return new ExactReader(text).value(0);
}

/** Serializes a value as compact JSON, with the digits of its numbers. */
export function exactJsonText(value: unknown): string {
  return jsonText(value, () => undefined);
}

/**
 * Serializes decoded data with a length limit. The JSON repeats the schema's field names, so it can be far larger than the
 * record.
 */
export function limitedJsonText(value: unknown, effort: Effort, maxLength = maxDecodedLength): string {
  let left = effort === 'quick' ? maxQuickDecodedLength : maxLength;
  return jsonText(value, (length) => {
    left -= length;
    if (left >= 0) return;
    if (effort === 'quick') throw new NotQuickError();
    throw new DataLimitError(`the data has more than ${maxLength} characters as JSON`);
  });
}

/** Reports the length of each piece to `count` before the pieces are joined. */
function jsonText(value: unknown, count: (length: number) => void): string {
  if (typeof value !== 'object' || value === null || value instanceof NumberLiteral) {
    const text = scalarText(value);
    count(text.length);
    return text;
  }
  if (Array.isArray(value)) {
    count(1 + Math.max(1, value.length));
    return `[${value.map((item) => jsonText(item, count)).join(',')}]`;
  }
  const properties = orderedEntries(value).filter(([, property]) => property !== undefined);
  count(1 + Math.max(1, 2 * properties.length));
  return `{${properties.map(([name, property]) => `${jsonText(name, count)}:${jsonText(property, count)}`).join(',')}}`;
}

function orderedEntries(object: object): (readonly [string, unknown])[] {
  const keys = (object as { readonly [keyOrder]?: readonly string[] })[keyOrder];
  return keys?.map((key) => [key, (object as Record<string, unknown>)[key]]) ?? Object.entries(object);
}

function orderedObject(entries: readonly (readonly [string, unknown])[]): object {
  const object = Object.fromEntries(entries);
  if (!entries.some(([key]) => /^\d+$/.test(key))) return object;
  return Object.defineProperty(object, keyOrder, { value: [...new Set(entries.map(([key]) => key))] });
}

function scalarText(value: unknown): string {
  if (typeof value === 'bigint' || value instanceof NumberLiteral) return String(value);
  if (Object.is(value, -0)) return '-0';
  if (typeof value === 'number' && !Number.isFinite(value)) throw new InvalidDataError(`${value} is not a JSON number`);
  // Use exponent notation, so that an inexact number does not look like an exact integer.
  if (typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value)) return value.toExponential();
  return JSON.stringify(value) ?? 'null';
}

function checkLevels(root: unknown): void {
  let level = [root];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > maxLevels) throw nestedTooDeeply();
    level = level.flatMap((value) => (typeof value === 'object' && value !== null ? Object.values<unknown>({ ...value }) : []));
  }
}

function nestedTooDeeply(): InvalidDataError {
  return new DataLimitError(`the data is nested deeper than ${maxLevels} levels`);
}

/** Reads a text that `JSON.parse` has accepted, so it does not check the syntax. */
class ExactReader {
  readonly #text: string;
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
    this.#bytes = jsonSyntaxBytes(text);
  }

  value(level: number, token = this.#token()): unknown {
    // Check the nesting depth here too. `checkLevels` inspects the result of `JSON.parse`, which lacks any value that a duplicate
    // key has replaced.
    if (level > maxLevels) throw nestedTooDeeply();
    if (token === '[') return this.#items(']', (first) => this.value(level + 1, first));
    if (token !== '{') return /^[-\d]/.test(token) ? numberOf(token) : JSON.parse(token);
    const entries = this.#items('}', (name) => {
      this.#token();
      return [JSON.parse(name) as string, this.value(level + 1)] as const;
    });
    return orderedObject(entries);
  }

  #items<T>(end: string, read: (firstToken: string) => T): T[] {
    const items: T[] = [];
    for (let token = this.#token(); token !== end; token = this.#token()) if (token !== ',') items.push(read(token));
    return items;
  }

  #token(): string {
    const start = skipJsonSpace(this.#bytes, this.#at);
    this.#at = endOfJsonToken(this.#bytes, start);
    return this.#text.slice(start, this.#at);
  }
}

/** Converts a number literal. Throws an {@link InvalidDataError} if it is too long to compute with. */
export function numberOf(literal: string): JsonNumber {
  if (literal.length > maxDigits) throw new DataLimitError(`a number has more than ${maxDigits} digits`);
  const number = Number(literal);
  if (/^-?\d+$/.test(literal)) return Number.isSafeInteger(number) ? number : BigInt(literal);
  if (Number.isFinite(number) && scalarText(number) === literal) return number;
  if ((/e[+-]?(\d+)/i.exec(literal)?.[1]?.length ?? 0) > maxExponentDigits) {
    throw new DataLimitError(`the exponent of a number has more than ${maxExponentDigits} digits`);
  }
  return new NumberLiteral(literal);
}

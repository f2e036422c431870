/**
 * Parses and serializes JSON without changing its numbers. `JSON.parse` rounds integers above 2^53, such as 64-bit ids, and long
 * decimals. This module returns them as bigints and as {@link NumberLiteral}s, and otherwise behaves like `JSON.parse`.
 *
 * It also keeps the order of properties, although JavaScript objects list keys such as "404" first.
 */
import { endOfJsonToken, isJsonSpace, JsonByte, jsonSyntaxBytes, limitTable, skipJsonSpace } from '@jackdaw/base';
import { maxDecodedLength, maxQuickDecodedLength, NotQuickError, type Effort } from './data-limits.ts';
import { DataLimitError, InvalidDataError } from './invalid-data-error.ts';
import { NumberLiteral, type JsonNumber } from './json-number.ts';

/** The maximum nesting depth of objects and arrays, which keeps recursive functions from overflowing the stack. */
export const maxLevels = limitTable.schemaDepth.value;

const { quote, backslash, colon, comma, openBrace, closeBrace, openBracket, closeBracket } = JsonByte;
const minus = 0x2d;
const dot = 0x2e;
const zero = 0x30;

const maxDigits = limitTable.numberDigits.value;
/** The maximum number of digits in a number's exponent. Up to this length, arithmetic on exponents is exact in a double. */
const maxExponentDigits = 15;

/** A double reproduces every decimal with at most this many digits. */
const maxExactDigits = 15;
/** The most characters that `JSON.stringify` writes for a number, and for one UTF-16 code unit of a string. */
const maxNumberLength = 25;
const maxEscapeLength = 6;
/** A hidden property of a parsed object with numeric keys, which lists all its keys in their original order. */
const keyOrder = Symbol('keyOrder');

/** Parses JSON and keeps the digits of its numbers. Throws an {@link InvalidDataError} for invalid JSON. */
export function parseExactJson(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text);
    if (isParsedExactly(text)) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new InvalidDataError(`not JSON: ${error.message}`);
  }
  return new ExactReader(text).value(0);
}

/** Whether `JSON.parse` preserves the numbers and the key order of a valid text, whose nesting must also be within the limit. */
function isParsedExactly(text: string): boolean {
  let level = 0;
  /** Whether the last string could be a key that an object moves to the front. Its digits may be escaped. */
  let mayBeNumeric = false;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === quote) {
      const first = text.charCodeAt(at + 1);
      mayBeNumeric = isDigit(first) || first === backslash;
      at = closingQuoteOf(text, at);
    } else if (code === colon) {
      if (mayBeNumeric) return false;
    } else if (code === openBrace || code === openBracket) {
      if (++level > maxLevels) return false;
    } else if (code === closeBrace || code === closeBracket) level--;
    else if (isDigit(code) || code === minus) {
      const start = at;
      while (at + 1 < text.length && !isAfterNumber(text.charCodeAt(at + 1))) at++;
      if (isFragileNumber(text, start, at + 1) && typeof numberOf(text.slice(start, at + 1)) !== 'number') return false;
    }
  }
  return true;
}

/** Whether a double might not reproduce the literal: it is long, or has an exponent, a trailing zero or a tiny fraction. */
function isFragileNumber(text: string, start: number, end: number): boolean {
  if (end - start > maxExactDigits) return true;
  for (let at = start + 1; at < end; at++) {
    const code = text.charCodeAt(at);
    if (isDigit(code)) continue;
    if (code !== dot || text.charCodeAt(end - 1) === zero || text.startsWith('000000', at + 1)) return true;
  }
  return false;
}

function closingQuoteOf(text: string, openingQuote: number): number {
  for (let at = text.indexOf('"', openingQuote + 1); ; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - 1 - backslashes) === backslash) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}

function isAfterNumber(code: number): boolean {
  return code === comma || code === closeBrace || code === closeBracket || isJsonSpace(code);
}

/** Serializes a value as compact JSON, with the digits of its numbers. */
export function exactJsonText(value: unknown): string {
  return plainLengthOf(value, Infinity) < Infinity ? JSON.stringify(value) : jsonText(value, () => undefined);
}

/**
 * Serializes decoded data with a length limit. The JSON repeats the schema's field names, so it can be far larger than the
 * record.
 */
export function limitedJsonText(value: unknown, effort: Effort, maxLength = maxDecodedLength): string {
  let left = effort === 'quick' ? maxQuickDecodedLength : maxLength;
  if (plainLengthOf(value, left) < Infinity) return JSON.stringify(value);
  return jsonText(value, (length) => {
    left -= length;
    if (left >= 0) return;
    if (effort === 'quick') throw new NotQuickError();
    throw new DataLimitError(`the data has more than ${maxLength} characters as JSON`);
  });
}

/**
 * Returns an upper bound for the length of a value's JSON. Returns Infinity if that exceeds `limit`, or if `JSON.stringify`,
 * which is several times as fast as `jsonText`, would write the value differently.
 */
function plainLengthOf(value: unknown, limit: number): number {
  let length = 2;
  if (typeof value === 'string') length += maxEscapeLength * value.length;
  else if (typeof value === 'number')
    length = Math.abs(value) <= Number.MAX_SAFE_INTEGER && !Object.is(value, -0) ? maxNumberLength : Infinity;
  else if (typeof value === 'boolean' || value === null) length = 'false'.length;
  else if (Array.isArray(value)) {
    for (let i = 0; i < value.length && length < Infinity; i++) length += 1 + plainLengthOf(value[i], limit - length);
  } else if (typeof value === 'object' && Object.getPrototypeOf(value) === Object.prototype && !(keyOrder in value)) {
    for (const name in value) {
      length += 4 + maxEscapeLength * name.length + plainLengthOf((value as Record<string, unknown>)[name], limit - length);
      if (length === Infinity) break;
    }
  } else return Infinity;
  return length <= limit ? length : Infinity;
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
  let text = '';
  for (const name of (value as { readonly [keyOrder]?: readonly string[] })[keyOrder] ?? Object.keys(value)) {
    const property = (value as Record<string, unknown>)[name];
    if (property === undefined) continue;
    count(2);
    text += `${text === '' ? '{' : ','}${jsonText(name, count)}:${jsonText(property, count)}`;
  }
  count(text === '' ? 2 : 1);
  return text === '' ? '{}' : `${text}}`;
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

/**
 * Iterates over a JSON text member by member and returns values as raw bytes. This preserves all digits of numbers, and lets a
 * request with thousands of records be parsed in small steps.
 *
 * It validates only the structure around the values. `json-check.ts` validates the values.
 */
import { isUtf8 } from 'node:buffer';
import { isJsonSpace, JsonByte, limitTable, skipJsonSpace } from '@jackdaw/base';
import { restCodes, RestError } from '../http/rest-error.ts';
import { findClosingQuote } from './closing-quote.ts';

const { quote, comma, colon, backslash, openBrace, closeBrace, openBracket, closeBracket } = JsonByte;

/** The maximum size of a value, which is scanned without yielding. It allows a megabyte in base64. */
const maxValueBytes = limitTable.httpDataBytes.value;
/**
 * The maximum number of members in an object. The API's objects have only a few fields, but a hostile body could repeat one a
 * million times.
 */
const maxMembers = 100;
/** Up to this length, a string without escapes is decoded without `JSON.parse`. The API's field names are this short. */
const maxShortTextBytes = 24;
/** Recently decoded short strings, by a hash of their bytes. Every record of a request repeats the same field names. */
const recentTexts = Array.from({ length: 128 }, () => '');

export class JsonCursor {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Iterates over an object's member names. The caller must read each value before advancing. */
  members(what: string): Iterable<string> {
    return new MemberNames(this, what);
  }

  /** Reads up to the value of the object's member with this index, and returns its name. Returns null at the object's end. */
  nextMember(what: string, index: number): string | null {
    if (index === 0) {
      if (!this.#takes(openBrace)) throw new RestError(restCodes.badRequest, `${what} must be a JSON object`);
      if (this.#takes(closeBrace)) return null;
    } else if (!this.#takes(comma)) {
      this.#expectByte(closeBrace);
      return null;
    }
    if (index >= maxMembers) throw new RestError(restCodes.badRequest, `${what} has more than ${maxMembers} fields`);
    this.#skipSpace();
    if (this.#bytes[this.#at] !== quote) throw notJson(this.#at);
    const start = this.#skipValue();
    const name = textIn(this.#bytes, start, this.#at);
    this.#expectByte(colon);
    return name;
  }

  /** Yields before each array element. The caller must read the element before advancing. */
  *elements(what: string): Generator<void, void> {
    if (!this.#takes(openBracket)) throw new RestError(restCodes.badRequest, `${what} must be a list`);
    if (this.#takes(closeBracket)) return;
    do yield;
    while (this.#takes(comma));
    this.#expectByte(closeBracket);
  }

  /** Returns the raw bytes of the next value, of any type. */
  value(): Buffer {
    const start = this.#skipValue();
    return this.#bytes.subarray(start, this.#at);
  }

  /** Consumes a `null` if it is next, and returns whether it did. */
  takesNull(): boolean {
    this.#skipSpace();
    if (this.#bytes[this.#at] !== 0x6e) return false;
    this.#skipValue();
    return true;
  }

  expectEnd(): void {
    this.#skipSpace();
    if (this.#at < this.#bytes.length) throw notJson(this.#at);
  }

  /** Returns the position at which the value starts. */
  #skipValue(): number {
    this.#skipSpace();
    const start = this.#at;
    this.#at = endOfValue(this.#bytes, start);
    if (this.#at === start) throw notJson(start);
    return start;
  }

  #takes(byte: number): boolean {
    this.#skipSpace();
    if (this.#bytes[this.#at] !== byte) return false;
    this.#at++;
    return true;
  }

  #expectByte(byte: number): void {
    if (!this.#takes(byte)) throw notJson(this.#at);
  }

  #skipSpace(): void {
    this.#at = skipJsonSpace(this.#bytes, this.#at);
  }
}

/** A generator would cost more than reading a small object does. */
class MemberNames implements IterableIterator<string> {
  readonly #cursor: JsonCursor;
  readonly #what: string;
  #index = 0;

  constructor(cursor: JsonCursor, what: string) {
    this.#cursor = cursor;
    this.#what = what;
  }

  next(): IteratorResult<string> {
    const name = this.#cursor.nextMember(this.#what, this.#index++);
    return { done: name === null, value: name ?? '' };
  }

  [Symbol.iterator](): this {
    return this;
  }
}

function endOfValue(bytes: Buffer, start: number): number {
  const limit = start + maxValueBytes;
  const end = Math.min(bytes.length, limit);
  let depth = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at];
    if (byte === quote) {
      at = findClosingQuote(bytes, at + 1, end);
      if (at >= limit) throw tooLarge();
      if (depth === 0) return Math.min(bytes.length, at + 1);
    } else if (byte === openBrace || byte === openBracket) depth++;
    else if (byte === closeBrace || byte === closeBracket) {
      // This bracket closes the enclosing container, so the value was a number or a literal.
      if (depth === 0) return at;
      if (--depth === 0) return at + 1;
    } else if (depth === 0 && (byte === comma || isJsonSpace(byte))) return at;
  }
  if (bytes.length <= limit) return bytes.length;
  throw tooLarge();
}

function tooLarge(): RestError {
  const remedy = 'use a Kafka client for such records';
  return new RestError(restCodes.tooLarge, `a key or a value has more than ${maxValueBytes} bytes as JSON; ${remedy}`);
}

/** Decodes a JSON string. Rejects text that UTF-8 cannot encode, instead of replacing a character with U+FFFD. */
export function textIn(bytes: Buffer, start = 0, end = bytes.length): string {
  return shortTextIn(bytes, start, end) ?? parseText(bytes.subarray(start, end));
}

/** Returns null unless the value is a short string of printable ASCII without escapes. */
function shortTextIn(bytes: Buffer, start: number, end: number): string | null {
  if (end - start < 2 || end - start > maxShortTextBytes || bytes[start] !== quote || bytes[end - 1] !== quote) return null;
  let hash = 0;
  for (let at = start + 1; at < end - 1; at++) {
    const byte = bytes[at] as number;
    if (byte < 0x20 || byte > 0x7e || byte === quote || byte === backslash) return null;
    hash = (hash * 31 + byte) & 0xffff;
  }
  const slot = hash % recentTexts.length;
  const recent = recentTexts[slot] as string;
  let isSame = recent.length === end - start - 2;
  for (let i = 0; isSame && i < recent.length; i++) isSame = recent.charCodeAt(i) === bytes[start + 1 + i];
  return isSame ? recent : (recentTexts[slot] = bytes.toString('latin1', start + 1, end - 1));
}

function parseText(value: Buffer): string {
  let text: unknown = null;
  try {
    text = JSON.parse(value.toString());
  } catch {
    // The error is reported below.
  }
  if (typeof text === 'string' && isUtf8(value) && text.isWellFormed()) return text;
  const problem = typeof text === 'string' ? 'is not valid Unicode' : 'is not a JSON string';
  throw new RestError(restCodes.badRequest, `${value.toString('utf8', 0, 60)} ${problem}`);
}

function notJson(at: number): RestError {
  return new RestError(restCodes.badRequest, `the body is not valid JSON: syntax error at byte ${at}`);
}

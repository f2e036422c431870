/**
 * Iterates over a JSON text member by member and returns values as raw bytes. This preserves all digits of numbers, and lets a
 * request with thousands of records be parsed in small steps.
 *
 * It validates only the structure around the values. `json-check.ts` validates the values.
 */
import { isUtf8 } from 'node:buffer';
import { isJsonSpace, JsonByte, limitTable, skipJsonSpace } from '@jackdaw/base';
import { restCodes, RestError } from '../http/rest-error.ts';

const { quote, comma, colon, backslash, openBrace, closeBrace, openBracket, closeBracket } = JsonByte;

/** The maximum size of a value, which is scanned without yielding. It allows a megabyte in base64. */
const maxValueBytes = limitTable.httpDataBytes.value;
/**
 * The maximum number of members in an object. The API's objects have only a few fields, but a hostile body could repeat one a
 * million times.
 */
const maxMembers = 100;

export class JsonCursor {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Yields an object's member names. The caller must read each value before advancing. */
  *members(what: string): Generator<string, void> {
    this.#expectByte(openBrace, `${what} must be a JSON object`);
    if (this.#takes(closeBrace)) return;
    let count = 0;
    do {
      if (++count > maxMembers) throw new RestError(restCodes.badRequest, `${what} has more than ${maxMembers} fields`);
      this.#skipSpace();
      if (this.#bytes[this.#at] !== quote) throw notJson(this.#at);
      const name = textIn(this.value());
      this.#expectByte(colon);
      yield name;
    } while (this.#takes(comma));
    this.#expectByte(closeBrace);
  }

  /** Yields before each array element. The caller must read the element before advancing. */
  *elements(what: string): Generator<void, void> {
    this.#expectByte(openBracket, `${what} must be a list`);
    if (this.#takes(closeBracket)) return;
    do yield;
    while (this.#takes(comma));
    this.#expectByte(closeBracket);
  }

  /** Returns the raw bytes of the next value, of any type. */
  value(): Buffer {
    this.#skipSpace();
    const start = this.#at;
    this.#at = endOfValue(this.#bytes, start);
    if (this.#at === start) throw notJson(start);
    return this.#bytes.subarray(start, this.#at);
  }

  /** Consumes a `null` if it is next, and returns whether it did. */
  takesNull(): boolean {
    this.#skipSpace();
    if (this.#bytes[this.#at] !== 0x6e) return false;
    this.value();
    return true;
  }

  expectEnd(): void {
    this.#skipSpace();
    if (this.#at < this.#bytes.length) throw notJson(this.#at);
  }

  #takes(byte: number): boolean {
    this.#skipSpace();
    if (this.#bytes[this.#at] !== byte) return false;
    this.#at++;
    return true;
  }

  #expectByte(byte: number, problem?: string): void {
    if (this.#takes(byte)) return;
    throw problem === undefined ? notJson(this.#at) : new RestError(restCodes.badRequest, problem);
  }

  #skipSpace(): void {
    this.#at = skipJsonSpace(this.#bytes, this.#at);
  }
}

function endOfValue(bytes: Buffer, start: number): number {
  const limit = start + maxValueBytes;
  let depth = 0;
  for (let at = start; at < bytes.length && at < limit; at++) {
    const byte = bytes[at];
    if (byte === quote) {
      at = lastOfText(bytes, at, limit);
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

/** Returns the index of a string's closing quote, or the length of the bytes if it has none. */
function lastOfText(bytes: Buffer, start: number, limit: number): number {
  for (let at = start + 1; at < limit; at++) {
    const byte = bytes[at];
    if (byte === quote || byte === undefined) return at;
    if (byte === backslash) at++;
  }
  throw tooLarge();
}

function tooLarge(): RestError {
  const remedy = 'use a Kafka client for such records';
  return new RestError(restCodes.tooLarge, `a key or a value has more than ${maxValueBytes} bytes as JSON; ${remedy}`);
}

/** Decodes a JSON string. Rejects text that UTF-8 cannot encode, instead of replacing a character with U+FFFD. */
export function textIn(value: Buffer): string {
  let text: unknown = null;
  try {
    text = JSON.parse(value.toString());
  } catch {
    // The error is reported below.
  }
  if (typeof text === 'string' && isUtf8(value) && !/\p{Cs}/u.test(text)) return text;
  const problem = typeof text === 'string' ? 'is not valid Unicode' : 'is not a JSON string';
  throw new RestError(restCodes.badRequest, `${value.toString('utf8', 0, 60)} ${problem}`);
}

function notJson(at: number): RestError {
  return new RestError(restCodes.badRequest, `the body is not valid JSON: syntax error at byte ${at}`);
}

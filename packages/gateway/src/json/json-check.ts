/**
 * Validates JSON and removes its whitespace incrementally, without creating objects. `JSON.parse` would block the event loop
 * while it creates millions of objects from a hostile megabyte, and would round large numbers.
 */
import { isSpace } from './json-cursor.ts';

/** The maximum nesting depth, as in Java's Jackson. */
const maxLevels = 1_000;
const stepBytes = 32 * 1024;
/** Tokens shorter than this are copied byte by byte. */
const shortBytes = 64;

const quote = 0x22;
const comma = 0x2c;
const minus = 0x2d;
const dot = 0x2e;
const zero = 0x30;
const colon = 0x3a;
const backslash = 0x5c;
const letterU = 0x75;
/** The characters that may follow a backslash. */
const escapes: ReadonlySet<number> = new Set(Buffer.from('"\\/bfnrtu'));
const openBrace = 0x7b;
const closeBrace = 0x7d;
const openBracket = 0x5b;
const closeBracket = 0x5d;

type Expected = 'value' | 'value or ]' | 'name' | 'name or }' | 'colon' | 'comma or end';

/** Returns the JSON without whitespace, or null if it is invalid. Yields periodically. */
export function* compactSteps(bytes: Uint8Array): Generator<void, Uint8Array | null> {
  const compact = new Uint8Array(bytes.length);
  let size = 0;
  /** The closing brackets of the objects and lists that are open. */
  const open: number[] = [];
  let expected: Expected = 'value';
  let stepEnd = stepBytes;
  for (let at = 0; at < bytes.length;) {
    if (at >= stepEnd) {
      yield;
      stepEnd = at + stepBytes;
    }
    const byte = bytes[at];
    if (isSpace(byte)) {
      at++;
      continue;
    }
    const token = tokenAt(bytes, at, { expected, closer: open.at(-1) });
    if (token === null) return null;
    if (token.opens !== undefined && open.push(token.opens) > maxLevels) return null;
    if (token.closes === true) open.pop();
    ({ expected } = token);
    if (token.end - at < shortBytes) while (at < token.end) compact[size++] = bytes[at++] as number;
    else {
      compact.set(bytes.subarray(at, token.end), size);
      size += token.end - at;
      at = token.end;
    }
  }
  return open.length === 0 && expected === 'comma or end' ? compact.subarray(0, size) : null;
}

interface Token {
  readonly end: number;
  readonly expected: Expected;
  readonly opens?: number;
  readonly closes?: true;
}

/**
 * Reads the next token, or returns null if it is not allowed here. `closer` is the innermost open container's closing bracket.
 */
function tokenAt(
  bytes: Uint8Array,
  at: number,
  { expected, closer }: { readonly expected: Expected; readonly closer: number | undefined },
): Token | null {
  const byte = bytes[at];
  const end = at + 1;
  const mayEnd = expected === 'comma or end' || expected === 'value or ]' || expected === 'name or }';
  if (byte === closer && mayEnd) return { end, expected: 'comma or end', closes: true };
  switch (expected) {
    case 'comma or end':
      return byte === comma && closer !== undefined ? { end, expected: closer === closeBrace ? 'name' : 'value' } : null;
    case 'colon':
      return byte === colon ? { end, expected: 'value' } : null;
    case 'name':
    case 'name or }':
      return byte === quote ? scalar(endOfText(bytes, at), 'colon') : null;
    default:
  }
  if (byte === openBrace) return { end, expected: 'name or }', opens: closeBrace };
  if (byte === openBracket) return { end, expected: 'value or ]', opens: closeBracket };
  if (byte === quote) return scalar(endOfText(bytes, at), 'comma or end');
  return scalar(byte === minus || isDigit(byte) ? endOfNumber(bytes, at) : endOfWord(bytes, at), 'comma or end');
}

function scalar(end: number, expected: Expected): Token | null {
  return end < 0 ? null : { end, expected };
}

/** Like the functions below, this returns −1 on a syntax error. */
function endOfText(bytes: Uint8Array, start: number): number {
  const { length } = bytes;
  for (let at = start + 1; at < length; at++) {
    let byte = bytes[at] as number;
    // This loop skips most of a large value.
    while (byte !== quote && byte !== backslash && byte >= 0x20 && ++at < length) byte = bytes[at] as number;
    if (byte === quote) return at + 1;
    if (byte !== backslash || !escapes.has(bytes[++at] ?? 0)) return -1;
    if (bytes[at] !== letterU) continue;
    for (let i = 0; i < 4; i++) if (!isHex(bytes[++at])) return -1;
  }
  return -1;
}

function endOfNumber(bytes: Uint8Array, start: number): number {
  let at = bytes[start] === minus ? start + 1 : start;
  if (!isDigit(bytes[at])) return -1;
  at = bytes[at] === zero ? at + 1 : endOfDigits(bytes, at);
  if (bytes[at] === dot) {
    if (!isDigit(bytes[at + 1])) return -1;
    at = endOfDigits(bytes, at + 1);
  }
  if (((bytes[at] ?? 0) | 0x20) !== 0x65) return at;
  const sign = bytes[at + 1];
  at += sign === minus || sign === 0x2b ? 2 : 1;
  return isDigit(bytes[at]) ? endOfDigits(bytes, at) : -1;
}

function endOfDigits(bytes: Uint8Array, start: number): number {
  let at = start;
  while (isDigit(bytes[at])) at++;
  return at;
}

const words = ['true', 'false', 'null'].map((word) => Buffer.from(word));

function endOfWord(bytes: Uint8Array, start: number): number {
  const word = words.find((one) => one.every((byte, i) => bytes[start + i] === byte));
  return word === undefined ? -1 : start + word.length;
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= zero && byte <= 0x39;
}

function isHex(byte: number | undefined): boolean {
  return isDigit(byte) || (byte !== undefined && (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x66);
}

/**
 * The JSON tokenizer (RFC 8259) behind the schema parsers and the HTTP gateway. It only finds where a token ends, and allocates
 * nothing. Each caller has its own grammar, limits and error messages, and decides what to make of a token's text.
 *
 * JSON's syntax is ASCII, so the input can be UTF-8 bytes or a string's {@link jsonSyntaxBytes}.
 */
import { utf8Encode } from './text.ts';

/** The structural characters, and those that delimit and escape strings. */
export const JsonByte = {
  quote: 0x22,
  comma: 0x2c,
  colon: 0x3a,
  openBracket: 0x5b,
  backslash: 0x5c,
  closeBracket: 0x5d,
  openBrace: 0x7b,
  closeBrace: 0x7d,
} as const;

const { quote, comma, colon, openBracket, backslash, closeBracket, openBrace, closeBrace } = JsonByte;
const plus = 0x2b;
const minus = 0x2d;
const dot = 0x2e;
const zero = 0x30;
const letterE = 0x65;
const letterU = 0x75;
const lowerCaseBit = 0x20;
const nonAscii = 0x80;
/** From this length, the native encoder is faster than a loop. */
const minNativeLength = 256;
/** The characters that may follow a backslash. */
const escapes: ReadonlySet<number> = new Set(jsonSyntaxBytes('"\\/bfnrtu'));

/** Returns one byte for each UTF-16 code unit, so that the tokenizer's positions are also positions in `text`. */
export function jsonSyntaxBytes(text: string): Uint8Array {
  if (text.length >= minNativeLength) {
    // The UTF-8 bytes line up with the string's positions only if the text is ASCII, in which case both have the same length.
    const utf8 = utf8Encode(text);
    if (utf8.length === text.length) return utf8;
  }
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = Math.min(text.charCodeAt(at), nonAscii);
  return bytes;
}

export function isJsonSpace(byte: number | undefined): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
}

/** Returns the first position from `start` that is not whitespace. */
export function skipJsonSpace(bytes: Uint8Array, start: number): number {
  let at = start;
  while (at < bytes.length && isJsonSpace(bytes[at])) at++;
  return at;
}

/** Returns the position after the token at `start`, or −1 if no valid token starts there. */
export function endOfJsonToken(bytes: Uint8Array, start: number): number {
  const byte = bytes[start];
  const isBracket = byte === openBrace || byte === closeBrace || byte === openBracket || byte === closeBracket;
  return isBracket || byte === comma || byte === colon ? start + 1 : endOfJsonScalar(bytes, start);
}

/** Returns the position after the string, number, `true`, `false` or `null` at `start`, or −1 if none starts there. */
export function endOfJsonScalar(bytes: Uint8Array, start: number): number {
  switch (bytes[start]) {
    case quote:
      return endOfString(bytes, start);
    case 0x74:
      return endOfLiteral(bytes, start, 'true');
    case 0x66:
      return endOfLiteral(bytes, start, 'false');
    case 0x6e:
      return endOfLiteral(bytes, start, 'null');
    default:
      return endOfNumber(bytes, start);
  }
}

function endOfString(bytes: Uint8Array, start: number): number {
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

/** Takes the longest valid number. In `1.` or `1e`, the caller finds an invalid token after the 1. */
function endOfNumber(bytes: Uint8Array, start: number): number {
  let at = bytes[start] === minus ? start + 1 : start;
  if (!isDigit(bytes[at])) return -1;
  at = bytes[at] === zero ? at + 1 : endOfDigits(bytes, at);
  if (bytes[at] === dot && isDigit(bytes[at + 1])) at = endOfDigits(bytes, at + 1);
  if (((bytes[at] ?? 0) | lowerCaseBit) !== letterE) return at;
  const sign = bytes[at + 1];
  const exponent = at + (sign === minus || sign === plus ? 2 : 1);
  return isDigit(bytes[exponent]) ? endOfDigits(bytes, exponent) : at;
}

function endOfDigits(bytes: Uint8Array, start: number): number {
  let at = start;
  while (isDigit(bytes[at])) at++;
  return at;
}

function endOfLiteral(bytes: Uint8Array, start: number, literal: string): number {
  for (let i = 1; i < literal.length; i++) if (bytes[start + i] !== literal.charCodeAt(i)) return -1;
  return start + literal.length;
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= zero && byte <= 0x39;
}

function isHex(byte: number | undefined): boolean {
  return isDigit(byte) || (byte !== undefined && (byte | lowerCaseBit) >= 0x61 && (byte | lowerCaseBit) <= 0x66);
}

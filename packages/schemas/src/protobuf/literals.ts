/**
 * Reads and prints the literals of a .proto file exactly. protobufjs rounds large integers, drops `\u` escapes and reads byte
 * escapes as Latin-1, so the source is rewritten before protobufjs parses it.
 *
 * A string literal is a sequence of bytes. It is held as the text that those bytes spell in UTF-8, and each byte that is not
 * valid UTF-8 becomes an unpaired surrogate from U+DC80 to U+DCFF.
 */
import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { floatJson } from '../data/json-number.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import type { OptionValue } from './proto-file.ts';

const comment = String.raw`//[^\n]*|/\*[^]*?(?:\*/|$)`;
const stringLiteral = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"|'[^'\\]*(?:\\.[^'\\]*)*'`;
/** Matches a comment, adjacent string literals, the rest of the text after an unmatched quote, a word or a symbol. */
const token = new RegExp(String.raw`${comment}|((?:(?:${stringLiteral})\s*)+)|["'][^]*|[\w.+-]+|\S`, 'g');

/** Rewrites the source with only the syntax that protobufjs reads correctly. */
export function plainSource(text: string): string {
  return withBraces(withJoinedWords(withPlainStrings(text)));
}

/** The keywords that a name with a leading dot can follow. */
const typePrefixes: ReadonlySet<string> = new Set(['optional', 'required', 'repeated', 'extend', 'stream']);

/** Removes whitespace and comments inside a qualified name and after a minus sign. Line breaks move behind the joined word. */
function withJoinedWords(text: string): string {
  const parts: string[] = [];
  let previous = '';
  let isJoined = false;
  let lineBreaks = '';
  let end = 0;
  for (const { 0: word, index } of text.matchAll(token)) {
    if (/^\/[/*]/.test(word)) continue;
    const gap = text.slice(end, index);
    isJoined = continuesWord(previous, word, isJoined);
    parts.push(isJoined ? word : lineBreaks + gap + word);
    lineBreaks = isJoined ? lineBreaks + gap.replace(/[^\n]/g, '') : '';
    previous = word;
    end = index + word.length;
  }
  return parts.join('') + lineBreaks + text.slice(end);
}

/**
 * Whether the token `word` continues `previous` as part of one qualified name or negative number. `isInName` is set if `previous`
 * itself continued a name, and is therefore not a keyword.
 */
function continuesWord(previous: string, word: string, isInName: boolean): boolean {
  if (previous === '-') return /^[\w.]/.test(word);
  if (!/^(?:[a-z_]|\.(?!\d))/i.test(previous) || (!isInName && typePrefixes.has(previous))) return false;
  return (previous.endsWith('.') ? /^[a-z_]/i : /^\.(?!\d)/).test(word);
}

/** Whether the source uses the name `__proto__`. protobufjs silently drops whatever has that name. */
export function hasProtoName(text: string): boolean {
  return text.includes('__proto__') && (text.match(token) ?? []).some((word) => word === '__proto__');
}

/** Replaces the angle brackets that may enclose a message inside an option's value. */
function withBraces(text: string): string {
  if (!text.includes('<')) return text;
  let previous = '';
  let depth = 0;
  return text.replace(token, (word) => {
    if (word.startsWith('/')) return word;
    const isInValue = depth > 0 || (previous === '=' && word === '{');
    previous = word;
    if (!isInValue || !/^[{}<>]$/.test(word)) return word;
    const isOpening = word === '{' || word === '<';
    depth += isOpening ? 1 : -1;
    return isOpening ? '{' : '}';
  });
}

/** Rewrites the string literals with only those escapes that protobufjs reads correctly. */
function withPlainStrings(text: string): string {
  return text.replace(token, (whole, strings: string | undefined, offset: number) => {
    if (strings !== undefined) return plainString(strings);
    if (!/^["']/.test(whole)) return whole;
    // Reject an unclosed string here. protobufjs would search for a string at every later quote, which takes quadratic time.
    const line = text.slice(0, offset).split('\n').length;
    throw new InvalidSchemaError(`the schema is not valid: a string has no closing quote (line ${line})`);
  });
}

function plainString(strings: string): string {
  if (!strings.includes('\\')) return strings;
  const parts = Array.from(strings.matchAll(new RegExp(stringLiteral, 'g')), ([one]) => unescapedBytes(one.slice(1, -1)));
  const escaped = textOfBinary(parts.join('')).replace(/[\\"\n]/g, (one) => `\\${escapeLetters[one] ?? one}`);
  // Keep the line numbers in error messages.
  return `"${escaped}"${strings.replace(/[^\n]/g, '')}`;
}

/**
 * The first of the placeholder numbers that stand in for literals that protobufjs would alter. From 2^53 on, doubles are two
 * apart, so a real literal of this size is itself always replaced and cannot be confused with a placeholder.
 */
const firstPlaceholder = 2 ** 53;

/**
 * A source text in which numeric placeholders stand for the values that protobufjs would change, and for the extensions inside an
 * option's name, such as `c.d` in `(a).b.(c.d)`, which protobufjs would split at their dots.
 */
export class MaskedSource {
  readonly text: string;
  readonly #values: OptionValue[] = [];

  constructor(source: string) {
    let previous = '';
    let isInList = false;
    let isInnerExtension = false;
    this.text = plainSource(source).replace(token, (word) => {
      if (word.startsWith('/')) return word;
      if (word === '[' || word === ']') isInList = word === '[' && previous === ':';
      // In `name: [a, b]`, treat each list item as if it directly followed the colon, so that it is masked like any other field
      // value.
      const before = isInList && (previous === '[' || previous === ',') ? ':' : previous;
      const value = isInnerExtension && /^[\w.]+$/.test(word) ? word : fragileValue(word.trimEnd(), before);
      isInnerExtension = word === '(' && previous.endsWith('.');
      previous = word;
      if (value === undefined) return word;
      const placeholder = firstPlaceholder + 2 * (this.#values.push(value) - 1);
      return `${word.startsWith('-') ? '-' : ''}${placeholder} `;
    });
  }

  /** Replaces the placeholders in a parsed value. */
  restore(value: OptionValue): OptionValue {
    if (typeof value === 'number') {
      return Math.abs(value) < firstPlaceholder ? value : (this.#values[(Math.abs(value) - firstPlaceholder) / 2] ?? value);
    }
    if (typeof value !== 'object') return value;
    if (Array.isArray(value)) return (value as readonly OptionValue[]).map((one) => this.restore(one));
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [this.#restoreName(name), this.restore(one)]));
  }

  /** Returns an inner extension's name in square brackets, as a message literal spells it. */
  #restoreName(name: string): string {
    const extension = /^\(\d+\)$/.test(name) ? this.restore(Number(name.slice(1, -1))) : undefined;
    return typeof extension === 'string' ? `[${extension}]` : name;
  }
}

/** Returns a token's value if protobufjs would change it. */
function fragileValue(word: string, previous: string): OptionValue | undefined {
  // `TRUE`, `FALSE`, `INF` and `NAN` are ordinary enum value names, but protobufjs would read them as booleans and numbers.
  if ((previous === '=' || previous === ':') && /^(?:TRUE|FALSE|INF|NAN)$/.test(word)) return word;
  const number = numberOf(word);
  if (number !== undefined && Math.abs(Number(number)) >= firstPlaceholder) return number;
  // Also mask the falsy field values (`""`, `false`, 0) inside a message-valued option. If the field is repeated, protobufjs
  // drops a first value that is falsy.
  if (previous !== ':') return undefined;
  if (word === '""' || word === "''") return '';
  return word === 'false' ? false : number === 0 ? number : undefined;
}

function numberOf(word: string): number | bigint | undefined {
  const digits = word.replace(/^-/, '');
  const sign = digits === word ? 1 : -1;
  if (/^(?:0x[\da-f]{1,32}|0[0-7]{1,32}|[1-9]\d{0,31})$/i.test(digits)) {
    return exactInteger(BigInt(sign) * BigInt(digits.replace(/^0(?=\d)/, '0o')));
  }
  return /^(?:0x[\da-f]+|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)$/i.test(digits) ? sign * Number(digits) : undefined;
}

/** Returns a number if that is exact, so that each integer has one representation. */
export function exactInteger(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

/** The other ways to write a boolean in a message-valued option. */
const booleanSpellings = new Map<OptionValue, boolean>([
  ...['TRUE', 'True', 't', 1].map((spelling) => [spelling, true] as const),
  ...['FALSE', 'False', 'f', 0].map((spelling) => [spelling, false] as const),
]);

/** Converts a scalar to the one representation that its value has in a field of this type. */
export function typedScalar(type: string, value: OptionValue): OptionValue {
  if (type === 'bool') return booleanSpellings.get(value) ?? value;
  if (type !== 'float' && type !== 'double') return value === 0 ? 0 : value;
  const number = value === 'INF' ? Infinity : value === 'NAN' ? NaN : typeof value === 'bigint' ? Number(value) : value;
  return type === 'float' && typeof number === 'number' ? Number(floatJson(Math.fround(number))) : number;
}

export function printNumber(value: number): string {
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value < 0 ? '-inf' : 'inf';
  if (Object.is(value, -0)) return '-0.0';
  // Without an exponent, a large double would be read as an integer that is out of range.
  return Math.abs(value) >= firstPlaceholder ? value.toExponential() : String(value);
}

const escapeLetters: Readonly<Record<string, string>> = { '\n': 'n', '\r': 'r', '\t': 't', '\\': '\\', '"': '"', "'": "'" };
const escapedControls: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

export function quoted(text: string): string {
  return `"${text.replace(/[\\"'\udc80-\udcff]|[^ -~\x80-\u{10ffff}]/gu, escapeByte)}"`;
}

/** Returns the default of a `bytes` field as descriptors store it, with C escapes. */
export function escapeBytes(text: string): string {
  return binaryOfText(text).replace(/[\\"']|[^ -~]/g, escapeByte);
}

/** The reverse of {@link escapeBytes}. */
export function unescapeBytes(escaped: string): string {
  return textOfBinary(unescapedBytes(escaped));
}

export function bytesOfText(text: string): Uint8Array {
  return bytesOfBinary(binaryOfText(text));
}

export function textOfBytes(bytes: Iterable<number>): string {
  return textOfBinary(binaryOfBytes(bytes));
}

function escapeByte(character: string): string {
  return `\\${escapeLetters[character] ?? (character.charCodeAt(0) & 0xff).toString(8).padStart(3, '0')}`;
}

const escapeOrText = new RegExp(
  [
    String.raw`\\([0-7]{1,3})`,
    String.raw`\\[xX]([\da-fA-F]{1,2})`,
    String.raw`\\U(00(?:0[\da-fA-F]|10)[\da-fA-F]{4})`,
    // Adjacent `\u` escapes are read together, because they can form a surrogate pair.
    String.raw`((?:\\u[\da-fA-F]{4})+)`,
    String.raw`\\([^])`,
    String.raw`[^\\]+`,
  ].join('|'),
  'gu',
);

/** Returns the bytes that the inside of a string literal denotes, as a binary string: one character per byte. */
function unescapedBytes(literal: string): string {
  return literal.replace(escapeOrText, (text, ...groups: (string | undefined)[]) => {
    const [octal, hex, codePoint, codeUnits, letter] = groups;
    if (octal !== undefined) return String.fromCharCode(parseInt(octal, 8) & 0xff);
    if (hex !== undefined) return String.fromCharCode(parseInt(hex, 16));
    if (codePoint !== undefined) return binaryOfText(String.fromCodePoint(parseInt(codePoint, 16)));
    if (letter !== undefined) return binaryOfText(escapedControls[letter] ?? letter);
    return binaryOfText(codeUnits === undefined ? text : (JSON.parse(`"${codeUnits}"`) as string));
  });
}

function binaryOfText(text: string): string {
  return text.replace(/([\udc80-\udcff])|[^\udc80-\udcff]+/gu, (part, byte?: string) =>
    byte === undefined ? binaryOfBytes(utf8Encode(part)) : String.fromCharCode(byte.charCodeAt(0) & 0xff),
  );
}

/** Matches a valid multi-byte UTF-8 sequence (RFC 3629), or else captures one byte that is not ASCII. */
const utf8Sequence = new RegExp(
  [
    String.raw`[\xc2-\xdf][\x80-\xbf]`,
    String.raw`(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]`,
    String.raw`(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}`,
    String.raw`([\x80-\xff])`,
  ].join('|'),
  'g',
);

function textOfBinary(binary: string): string {
  return binary.replace(utf8Sequence, (sequence, invalid?: string) =>
    invalid === undefined ? utf8Decode(bytesOfBinary(sequence)) : String.fromCharCode(0xdc_00 + invalid.charCodeAt(0)),
  );
}

function binaryOfBytes(bytes: Iterable<number>): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
}

function bytesOfBinary(binary: string): Uint8Array {
  return Uint8Array.from(binary, (one) => one.charCodeAt(0));
}

/**
 * Record filters for the console and the CLI: a substring search, and a comparison at a JSON path. Filters are never run as
 * code, and matching takes linear time.
 *
 * Most of the millions of records in a search do not match. A filter can therefore also scan raw batch bytes for candidate
 * positions, which is about a hundred times as fast as decoding each record.
 */
import { canonicalDecimal, JsonByte, limitTable } from '@jackdaw/base';
import type { RecordHeader } from './records.ts';

export interface SearchTerms {
  /** Text to find in the key, value or headers, ignoring case. Empty disables this filter. */
  readonly contains: string;
  /** A condition such as `order.country=DE`. Empty disables this filter. */
  readonly where: string;
}

export interface SearchedRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** Returns the first byte position at or after `from` that may belong to a matching record, or -1. */
export type CandidateFinder = (from: number) => number;

export interface RecordSearch {
  readonly matches: (record: SearchedRecord) => boolean;
  /** Returns a finder over uncompressed record bytes, or null if every record must be checked. */
  readonly candidatesIn: (bytes: Buffer) => CandidateFinder | null;
}

const maxLength = 1_000;
/**
 * The deepest JSON nesting that a field condition examines. Deeper values are slow to parse, and overflow the stack when they are
 * compared.
 */
const maxSearchedLevels = limitTable.jsonDepth.value;
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*/g;

/** Builds a filter, or returns null if there are no terms. Throws RangeError for an invalid term. */
export function recordSearch({ contains, where }: SearchTerms): RecordSearch | null {
  for (const text of [contains, where]) {
    if (text.length > maxLength) throw new RangeError(`a filter has ${text.length} characters, but the limit is ${maxLength}`);
  }
  const searches = [...(contains === '' ? [] : [containing(contains)]), ...(where === '' ? [] : [having(where)])];
  const [first, second] = searches;
  if (first === undefined || second === undefined) return first ?? null;
  return {
    matches: (record) => first.matches(record) && second.matches(record),
    candidatesIn: (bytes) => first.candidatesIn(bytes) ?? second.candidatesIn(bytes),
  };
}

function containing(text: string): RecordSearch {
  const needle = text.toLowerCase();
  // Search for both the composed and the decomposed form of accented letters. Normalizing the records instead could take more
  // than linear time.
  const spellings = [...new Set([needle, needle.normalize('NFC'), needle.normalize('NFD')])];
  const isInText = (haystack: string): boolean => {
    const lower = haystack.toLowerCase();
    return spellings.some((spelling) => lower.includes(spelling));
  };
  const isIn = (bytes: Uint8Array | null): boolean => bytes !== null && isInText(textOf(bytes));
  const unusual = unusualCapitals.filter(({ small }) => needle.includes(small)).map(({ capital }) => Buffer.from(capital));
  return {
    matches: ({ key, value, headers }) =>
      isIn(value) || isIn(key) || headers.some((header) => isInText(header.key) || isIn(header.value)),
    candidatesIn: (bytes) => {
      // A byte scan can ignore case only for ASCII.
      if (!isAscii(needle) || unusual.some((capital) => bytes.includes(capital))) return null;
      return candidatesIgnoringCase(bytes, needle);
    },
  };
}

/** Non-ASCII capitals whose lowercase form contains an ASCII letter: the Kelvin sign and the Turkish dotted I. */
const unusualCapitals = [
  { small: 'k', capital: '\u212a' },
  { small: 'i', capital: '\u0130' },
];
const chunkBytes = 256 * 1024;

/** Searches for lowercase ASCII text one chunk at a time, because a batch may be 100 MB. */
function candidatesIgnoringCase(bytes: Buffer, needle: string): CandidateFinder {
  const pattern = new RegExp(needle.replaceAll(/[^a-z0-9]/g, escaped), 'gi');
  let start = 0;
  let text = '';
  return (from) => {
    if (from < start) [start, text] = [from, ''];
    while (true) {
      pattern.lastIndex = from - start;
      const found = pattern.exec(text);
      if (found !== null) return start + found.index;
      // Overlap the chunks, because a match may span the boundary.
      const next = Math.max(from, start + text.length - needle.length + 1);
      if (next + needle.length > bytes.length) return -1;
      start = next;
      text = bytes.toString('latin1', start, Math.min(bytes.length, start + chunkBytes + needle.length));
    }
  };
}

function escaped(character: string): string {
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

/** Builds the filter for a condition such as `order.country=DE` or `items.0.id=7`. */
function having(condition: string): RecordSearch {
  const at = condition.indexOf('=');
  if (at <= 0 || '!<>'.includes(condition.charAt(at - 1))) {
    throw new RangeError(`where=${condition.slice(0, 60)}: expected a path, = and a value, such as order.country=DE`);
  }
  const path = condition.slice(0, at).trim().split('.');
  const needle = condition.slice(at + 1).trim();
  // Numbers and arrays have several JSON spellings, so only strings can be found by a byte scan, and only without escapes.
  const literal = needle === '' || parsed(needle) !== undefined ? null : Buffer.from(needle);
  const rounded = JSON.stringify(parsed(needle)) ?? null;
  const exact = rounded === null ? null : JSON.stringify(parsedExactly(needle));
  return {
    matches: ({ value }) => {
      if (value === null || !mayBeJson(value) || isNestedTooDeeply(value)) return false;
      const text = textOf(value);
      const found = valueAt(parsed(text), path);
      if (typeof found === 'string') return found === needle;
      // `JSON.parse` rounds large numbers, so confirm a match by parsing again with their exact digits.
      return JSON.stringify(found) === rounded && JSON.stringify(valueAt(parsedExactly(text), path)) === exact;
    },
    candidatesIn: (bytes) => (literal === null || bytes.includes('\\') ? null : (from) => bytes.indexOf(literal, from)),
  };
}

function valueAt(json: unknown, path: readonly string[]): unknown {
  let value = json;
  for (const part of path) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, part)) return undefined;
    value = (value as Readonly<Record<string, unknown>>)[part];
  }
  return value;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}

/** Parses valid JSON, and replaces each number with a string that is the same for equal numbers, such as 19.9 and 19.90. */
function parsedExactly(text: string): unknown {
  return parsed(text.replaceAll(stringOrNumber, (token) => (token.startsWith('"') ? token : `"${canonicalDecimal(token)}"`)));
}

/** Returns true if the value starts like a JSON object or array. */
function mayBeJson(bytes: Uint8Array): boolean {
  const first = bytes.find((byte) => byte > 0x20);
  return first === 0x7b || first === 0x5b;
}

function isNestedTooDeeply(bytes: Uint8Array): boolean {
  if (bytes.length <= 2 * maxSearchedLevels) return false;
  let levels = 0;
  let isInString = false;
  for (let at = 0; at < bytes.length && levels <= maxSearchedLevels; at++) {
    const byte = bytes[at];
    if (byte === JsonByte.quote) isInString = !isInString;
    else if (byte === JsonByte.backslash) at++;
    else if (isInString) continue;
    else if (byte === JsonByte.openBracket || byte === JsonByte.openBrace) levels++;
    else if (byte === JsonByte.closeBracket || byte === JsonByte.closeBrace) levels--;
  }
  return levels > maxSearchedLevels;
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString();
}

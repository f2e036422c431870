/**
 * The substring search of the console and the CLI. Matching takes linear time.
 *
 * Most of the millions of records in a search do not match. A search can therefore also scan raw batch bytes for candidate
 * positions, which is about a hundred times as fast as decoding each record.
 */
import type { RecordCursor } from '@jackdaw/protocol';
import type { RecordHeader } from './records.ts';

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
 * Builds a search for the text in the key, value or headers, ignoring case. Returns null if the text is empty, and throws
 * RangeError if it is too long.
 */
export function recordSearch(text: string): RecordSearch | null {
  if (text.length > maxLength) throw new RangeError(`a filter has ${text.length} characters, but the limit is ${maxLength}`);
  if (text === '') return null;
  const needle = text.toLowerCase();
  // Search for both the composed and the decomposed form of accented letters. Normalizing the records instead could take more
  // than linear time.
  const spellings = [...new Set([needle, needle.normalize('NFC'), needle.normalize('NFD')])];
  const isInText = (haystack: string): boolean => {
    const lower = haystack.toLowerCase();
    return spellings.some((spelling) => lower.includes(spelling));
  };
  const isIn = (bytes: Uint8Array | null): boolean => {
    const haystack = bytes === null ? '' : textOf(bytes);
    return isInText(haystack) || (haystack.includes('\\') && isInText(withoutJsonEscapes(haystack)));
  };
  const unusual = unusualCapitals.filter(({ small }) => needle.includes(small)).map(({ capital }) => Buffer.from(capital));
  return {
    matches: ({ key, value, headers }) =>
      isIn(value) || isIn(key) || headers.some((header) => isInText(header.key) || isIn(header.value)),
    candidatesIn: (bytes) => {
      // A byte scan can ignore case only for ASCII.
      if (!isAscii(needle) || unusual.some((capital) => bytes.includes(capital))) return null;
      return mayHaveEscaped(bytes, needle) ? null : candidatesIgnoringCase(bytes, needle);
    },
  };
}

/** The records of one batch that a search of its raw bytes cannot rule out. */
export class SearchCandidates {
  readonly #records: Buffer;
  readonly #find: CandidateFinder | null;
  readonly #mayHaveSchemas: boolean;
  #hasSchemaHeaders: boolean | undefined;
  /** The next candidate position, or -1. */
  #next: number;

  /** With `mayHaveSchemas`, a record that names a schema is a candidate, because its JSON can match although its bytes do not. */
  constructor(search: RecordSearch | null, records: Uint8Array, mayHaveSchemas: boolean) {
    this.#records = Buffer.from(records.buffer, records.byteOffset, records.byteLength);
    this.#find = search?.candidatesIn(this.#records) ?? null;
    this.#mayHaveSchemas = mayHaveSchemas;
    this.#next = this.#find?.(0) ?? 0;
  }

  /** True if it is known that no record is a candidate. */
  get isEmpty(): boolean {
    return this.#next < 0 && !this.#mayHaveSchemas;
  }

  /** Whether the cursor's current record is a candidate. Records must be passed in their order. */
  includes(cursor: RecordCursor): boolean {
    if (this.#find === null) return true;
    if (this.#next >= 0 && this.#next < cursor.recordStart) this.#next = this.#find(cursor.recordStart);
    return (this.#next >= 0 && this.#next < cursor.recordEnd) || (this.#mayHaveSchemas && this.#mayNameSchema(cursor));
  }

  /** Zero is the magic byte of the schema wire format. */
  #mayNameSchema({ bytes, keyPosition, keyLength, valuePosition, valueLength, headersCount }: RecordCursor): boolean {
    if ((keyLength > 0 && bytes[keyPosition] === 0) || (valueLength > 0 && bytes[valuePosition] === 0)) return true;
    return headersCount > 0 && (this.#hasSchemaHeaders ??= this.#records.includes('_schema_id'));
  }
}

/** Many JSON libraries write `ü` as `\u00fc`, and some escape `<` or `/`. Users search for the text that a JSON viewer shows. */
function withoutJsonEscapes(text: string): string {
  return text.replaceAll(/\\(?:u([0-9a-fA-F]{4})|(["\\/]))/g, (_escape, hex: string | undefined, character: string) =>
    hex === undefined ? character : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** Whether the bytes may contain a character of the ASCII needle as a JSON escape, which a byte scan would miss. */
function mayHaveEscaped(bytes: Buffer, needle: string): boolean {
  if (!bytes.includes(backslash)) return false;
  if (/["\\/]/.test(needle)) return true;
  return bytes.includes('\\u') && asciiEscapePrefixes.some((prefix) => bytes.includes(prefix));
}

const backslash = 0x5c;
/** The escapes of ASCII characters, and of `unusualCapitals`, begin with these. */
const asciiEscapePrefixes = [...Array.from({ length: 8 }, (_, digit) => `\\u00${digit}`), '\\u212', '\\u0130'];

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

function textOf(bytes: Uint8Array): string {
  return (Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)).toString();
}

function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}

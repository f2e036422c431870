/**
 * Validates JSON and removes its whitespace incrementally, without creating objects. `JSON.parse` would block the event loop
 * while it creates millions of objects from a hostile megabyte, and would round large numbers.
 */
import { endOfJsonScalar, isJsonSpace, JsonByte, limitTable } from '@jackdaw/base';

/** The maximum nesting depth, as in Java's Jackson. */
const maxLevels = limitTable.jsonDepth.value;
const stepBytes = 32 * 1024;
/** Runs of tokens shorter than this are copied byte by byte. */
const shortBytes = 64;

const { quote, comma, colon, openBrace, closeBrace, openBracket, closeBracket } = JsonByte;
const noCloser: number = -1;

type Expected = 'value' | 'value or ]' | 'name' | 'name or }' | 'colon' | 'comma or end';

/** This is a class rather than a generator, because creating a generator costs more than checking a small value does. */
export class JsonCompactor {
  readonly #bytes: Uint8Array;
  #at = 0;
  #expected: Expected = 'value';
  /** The closing bracket of the innermost open object or list. */
  #closer = noCloser;
  readonly #outerClosers: number[] = [];
  /** Allocated at the first whitespace. It has the tokens before `#runStart`. */
  #compact: Uint8Array | null = null;
  #compactBytes = 0;
  #runStart = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /**
   * Checks the next part of the input. At its end, returns the JSON without whitespace, which is the input itself if that has
   * none. Returns null if the JSON is invalid.
   */
  step(): Uint8Array | null | 'unfinished' {
    const bytes = this.#bytes;
    let at = this.#at;
    let expected = this.#expected;
    let closer = this.#closer;
    for (const stepEnd = Math.min(bytes.length, at + stepBytes); at < stepEnd;) {
      const byte = bytes[at];
      if (isJsonSpace(byte)) {
        this.#copyRun(at);
        this.#runStart = ++at;
      } else if (byte === closer && (expected === 'comma or end' || expected === 'value or ]' || expected === 'name or }')) {
        closer = this.#outerClosers.pop() ?? noCloser;
        expected = 'comma or end';
        at++;
      } else if (expected === 'comma or end') {
        if (byte !== comma || closer === noCloser) return null;
        expected = closer === closeBrace ? 'name' : 'value';
        at++;
      } else if (expected === 'colon') {
        if (byte !== colon) return null;
        expected = 'value';
        at++;
      } else if (expected === 'name' || expected === 'name or }') {
        at = byte === quote ? endOfJsonScalar(bytes, at) : -1;
        expected = 'colon';
      } else if (byte === openBrace || byte === openBracket) {
        if (closer !== noCloser && this.#outerClosers.push(closer) >= maxLevels) return null;
        closer = byte === openBrace ? closeBrace : closeBracket;
        expected = byte === openBrace ? 'name or }' : 'value or ]';
        at++;
      } else {
        at = endOfJsonScalar(bytes, at);
        expected = 'comma or end';
      }
      if (at < 0) return null;
    }
    if (at < bytes.length) {
      this.#at = at;
      this.#expected = expected;
      this.#closer = closer;
      return 'unfinished';
    }
    if (closer !== noCloser || expected !== 'comma or end') return null;
    return this.#compact === null ? bytes : this.#copyRun(at).subarray(0, this.#compactBytes);
  }

  /** Copies the tokens up to `end` into the compact JSON, and returns its buffer. */
  #copyRun(end: number): Uint8Array {
    const bytes = this.#bytes;
    const compact = (this.#compact ??= Buffer.allocUnsafe(bytes.length));
    const start = this.#runStart;
    const target = this.#compactBytes;
    if (end - start >= shortBytes) compact.set(bytes.subarray(start, end), target);
    else for (let i = 0; i < end - start; i++) compact[target + i] = bytes[start + i] as number;
    this.#compactBytes += end - start;
    return compact;
  }
}

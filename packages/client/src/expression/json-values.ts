/**
 * Parses a record's JSON into CEL values. `JSON.parse` would round integers above 2^53, and CEL cannot read a plain object that
 * has a field named `constructor`, so integers become bigints and objects become maps.
 */
import { isAscii } from 'node:buffer';
import { endOfJsonScalar, JsonByte, limitTable, skipJsonSpace } from '@jackdaw/base';
import { numberIn } from './numeric-strings.ts';

export type JsonValue = null | boolean | string | bigint | number | JsonValue[] | Map<string, JsonValue>;

/** The most JSON values that are parsed from one record. They must all fit in the heap of the thread that scans records. */
const maxExpressionValues = limitTable.jsonValues.value;
const maxExpressionLevels = limitTable.jsonDepth.value;

/** Returns undefined if the UTF-8 bytes are not JSON. Throws RangeError if the JSON exceeds a limit. */
export function parseJsonValue(bytes: Buffer): JsonValue | undefined {
  return new JsonReader(bytes).readAll();
}

/**
 * A JSON parser whose methods return undefined at a syntax error. Throwing would be slow for a topic of plain text, in which
 * every record fails to parse.
 */
class JsonReader {
  readonly #bytes: Buffer;
  /** The whole input, if it is ASCII and so has the same positions as the bytes. Slicing it is faster than decoding a token. */
  readonly #ascii: string | null;
  /** False if it is known that the input has no backslash. */
  readonly #mayHaveEscapes: boolean;
  #position = 0;
  #valueCount = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#ascii = isAscii(bytes) ? bytes.toString('latin1') : null;
    this.#mayHaveEscapes = this.#ascii?.includes('\\') ?? true;
  }

  readAll(): JsonValue | undefined {
    const value = this.#readValue(0);
    return skipJsonSpace(this.#bytes, this.#position) === this.#bytes.length ? value : undefined;
  }

  #readValue(level: number): JsonValue | undefined {
    if (++this.#valueCount > maxExpressionValues) throw new RangeError(`the JSON has more than ${maxExpressionValues} values`);
    if (level > maxExpressionLevels) throw new RangeError(`the JSON has more than ${maxExpressionLevels} levels`);
    if (this.#accept(JsonByte.openBrace)) return this.#readObject(level + 1);
    if (this.#accept(JsonByte.openBracket)) return this.#readArray(level + 1);
    return this.#readScalar();
  }

  #readObject(level: number): JsonValue | undefined {
    const fields = new Map<string, JsonValue>();
    if (this.#accept(JsonByte.closeBrace)) return fields;
    do {
      const name = this.#readScalar();
      if (typeof name !== 'string' || !this.#accept(JsonByte.colon)) return undefined;
      const value = this.#readValue(level);
      if (value === undefined) return undefined;
      fields.set(name, value);
    } while (this.#accept(JsonByte.comma));
    return this.#accept(JsonByte.closeBrace) ? fields : undefined;
  }

  #readArray(level: number): JsonValue | undefined {
    const items: JsonValue[] = [];
    if (this.#accept(JsonByte.closeBracket)) return items;
    do {
      const item = this.#readValue(level);
      if (item === undefined) return undefined;
      items.push(item);
    } while (this.#accept(JsonByte.comma));
    return this.#accept(JsonByte.closeBracket) ? items : undefined;
  }

  #readScalar(): JsonValue | undefined {
    const start = skipJsonSpace(this.#bytes, this.#position);
    const end = endOfJsonScalar(this.#bytes, start);
    if (end < 0) return undefined;
    this.#position = end;
    if (this.#bytes[start] === JsonByte.quote) {
      const text = this.#text(start + 1, end - 1);
      return this.#mayHaveEscapes && text.includes('\\') ? (JSON.parse(`"${text}"`) as string) : text;
    }
    const token = this.#text(start, end);
    if (token === 'null') return null;
    if (token === 'true' || token === 'false') return token === 'true';
    const rounded = Number(token);
    return Number.isFinite(rounded) && !Number.isInteger(rounded) ? rounded : (numberIn(token) ?? rounded);
  }

  #text(start: number, end: number): string {
    return this.#ascii?.slice(start, end) ?? this.#bytes.toString('utf8', start, end);
  }

  #accept(byte: number): boolean {
    this.#position = skipJsonSpace(this.#bytes, this.#position);
    if (this.#bytes[this.#position] !== byte) return false;
    this.#position++;
    return true;
  }
}

/**
 * The variables of a filter expression. Each is computed on first use, so a condition on the key does not parse the value.
 *
 * A variable whose data cannot be examined throws. Treating it as null would make `has(json.id)` false for a record that has
 * an id.
 */
import { isUtf8 } from 'node:buffer';
import { JsonByte, limitTable } from '@jackdaw/base';
import type { RecordHeader } from '../records.ts';
import { schemaFrameOf, type RecordPart } from '../schema-frame.ts';
import { parseJsonValue, type JsonValue } from './json-values.ts';

/** A record whose key and value have been replaced by their JSON if they have a schema. */
export interface ExpressionRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  /** Whether the key has been replaced by its JSON. */
  readonly isKeyDecoded?: boolean;
  readonly isValueDecoded?: boolean;
  /** Null if the headers are too large to read. */
  readonly headers: readonly RecordHeader[] | null;
}

/** A record's key, value or header value: a string if its bytes are valid UTF-8, and otherwise the bytes. */
type Data = string | Uint8Array | null;

export const variableTypes: ReadonlyMap<string, string> = new Map([
  ['key', 'dyn'],
  ['value', 'dyn'],
  ['json', 'dyn'],
  ['keyJson', 'dyn'],
  ['headers', 'dyn'],
  ['timestamp', 'int'],
  ['topic', 'string'],
  ['partition', 'int'],
  ['offset', 'int'],
]);

const maxExpressionBytes = limitTable.httpDataBytes.value;

export class RecordVariables {
  readonly #record: ExpressionRecord;
  readonly #data: Partial<Record<RecordPart, Data>> = {};
  /** An error is kept too, so that JSON beyond a limit is not parsed again for each use of its variable. */
  readonly #json: Partial<Record<RecordPart, JsonValue | RangeError>> = {};
  #headers: ReadonlyMap<string, Data> | undefined;

  constructor(record: ExpressionRecord) {
    this.#record = record;
  }

  get topic(): string {
    return this.#record.topic;
  }

  get partition(): bigint {
    return BigInt(this.#record.partition);
  }

  get offset(): bigint {
    return BigInt(this.#record.offset);
  }

  get timestamp(): bigint {
    return BigInt(this.#record.timestamp);
  }

  get key(): Data {
    return (this.#data.key ??= this.#dataOf('key', this.#record.isKeyDecoded));
  }

  get value(): Data {
    return (this.#data.value ??= this.#dataOf('value', this.#record.isValueDecoded));
  }

  get json(): JsonValue {
    return this.#jsonOf('value');
  }

  get keyJson(): JsonValue {
    return this.#jsonOf('key');
  }

  /** If several headers have the same name, the last one counts. */
  get headers(): ReadonlyMap<string, Data> {
    const { headers } = this.#record;
    if (headers === null) throw new RangeError('the record has too many headers, or they are too large');
    return (this.#headers ??= new Map(headers.map(({ key, value }) => [key, dataOf(value)])));
  }

  /** A decoded string is the text itself, so that `key == "c3"` holds whether or not the key has a schema. */
  #dataOf(part: RecordPart, isDecoded = false): Data {
    const bytes = this.#bytesOf(part);
    return isDecoded && bytes?.[0] === JsonByte.quote ? (this.#jsonOf(part) as string) : dataOf(bytes);
  }

  #bytesOf(part: RecordPart): Uint8Array | null {
    const bytes = this.#record[part];
    if (bytes === null || bytes.length <= maxExpressionBytes) return bytes;
    throw new RangeError(`the ${part} has ${bytes.length} bytes, but the limit is ${maxExpressionBytes}`);
  }

  #jsonOf(part: RecordPart): JsonValue {
    let json = this.#json[part];
    if (json === undefined) json = this.#json[part] = this.#parse(part);
    if (json instanceof RangeError) throw json;
    return json;
  }

  #parse(part: RecordPart): JsonValue | RangeError {
    try {
      const bytes = this.#bytesOf(part);
      const json = bytes !== null && isUtf8(bytes) ? parseJsonValue(bufferOf(bytes)) : undefined;
      if (json !== undefined) return json;
    } catch (error) {
      if (error instanceof RangeError) return error;
      throw error;
    }
    const frame = schemaFrameOf({ ...this.#record, headers: this.#record.headers ?? [] }, part);
    return frame === null ? null : new RangeError(`the ${part} could not be decoded with schema ${frame.schema}`);
  }
}

function dataOf(bytes: Uint8Array | null): Data {
  if (bytes === null) return null;
  return isUtf8(bytes) ? bufferOf(bytes).toString() : bytes;
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

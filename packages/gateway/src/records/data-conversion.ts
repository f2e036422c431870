/**
 * Converts records with a schema to and from JSON.
 *
 * The quick converter runs on the event loop and gives up as soon as the work could be expensive. The task is then repeated by
 * the full converter, in a worker thread with time and memory limits.
 */
import { limitTable } from '@jackdaw/base';
import {
  dataCodecOf,
  InvalidDataError,
  InvalidSchemaError,
  isSameSchema,
  limitedJsonText,
  NotQuickError,
  parseExactJson,
  schemaLengthOf,
  shortened,
  type DataCodec,
  type Effort,
  type StoredSchema,
} from '@jackdaw/schemas';
import { bufferOf, utf8Text } from '../json/json-text.ts';

export interface ConversionTask {
  readonly schema: StoredSchema;
  /** `write` converts JSON to the schema wire format, and `read` does the reverse. `name` returns the schema's record name. */
  readonly to: 'read' | 'write' | 'name';
  readonly bytes: Uint8Array;
}

export interface Converted {
  /** Null if the conversion failed. */
  readonly bytes: Uint8Array | null;
  /** The error message without a final period, or '' on success. */
  readonly problem: string;
  /** True if the error is in the schema rather than in the data. */
  readonly isOfSchema: boolean;
  /** Set if a value that was read violates its logical type, and is therefore shown as its underlying type. */
  readonly violation?: string;
}

const maxCodecs = 200;
/** The codec cache's limit, in schema characters. A codec takes tens of times the size of its schema. */
const maxCachedLength: Readonly<Record<Effort, number>> = { quick: 256 * 1024, full: 512 * 1024 };
const maxQuickBytes = 8 * 1024;
/** The size limit for data to convert. Larger data could need arrays or strings that are too large for the worker thread. */
const maxConvertedBytes = limitTable.httpDataBytes.value;

export class DataConverter {
  readonly #effort: Effort;
  /** The codecs, least recently used first. */
  readonly #codecs = new Map<string, { readonly codec: DataCodec; readonly schema: StoredSchema; readonly length: number }>();
  #cachedLength = 0;

  constructor(effort: Effort) {
    this.#effort = effort;
  }

  /** Null if this is a quick converter and the task needs a full one. */
  convert({ schema, to, bytes }: ConversionTask): Converted | null {
    const effort = this.#effort;
    if (bytes.length > maxConvertedBytes) {
      return {
        bytes: null,
        problem: `it has ${bytes.length} bytes, and the conversion limit is ${maxConvertedBytes}`,
        isOfSchema: false,
      };
    }
    if (effort === 'quick' && bytes.length > maxQuickBytes) return null;
    try {
      const codec = this.#codecOf(schema);
      if (to === 'name') return { bytes: Buffer.from(recordNameOf(codec)), problem: '', isOfSchema: false };
      if (to === 'read') return readJson(codec, bytes, effort);
      const converted = codec.encode(parseExactJson(jsonTextOf(bytes)));
      expectReadable(codec, converted, effort);
      return { bytes: converted, problem: '', isOfSchema: false };
    } catch (error) {
      if (error instanceof NotQuickError) return null;
      if (!(error instanceof InvalidDataError) && !(error instanceof InvalidSchemaError)) throw error;
      return { bytes: null, problem: shortened(error.message), isOfSchema: error instanceof InvalidSchemaError };
    }
  }

  #codecOf(schema: StoredSchema): DataCodec {
    // Compare the schema's text as well as its id before using a cached codec. Ids are not unique: each context has its own, and
    // an import can reuse one.
    const length = schemaLengthOf(schema);
    const key = `${schema.type} ${schema.id} ${length} ${schema.usesAvroJsonEncoding === true} ${schema.message ?? ''}`;
    const cached = this.#codecs.get(key);
    const isCached = cached !== undefined && hasSameTexts(cached.schema, schema);
    const entry = { codec: isCached ? cached.codec : dataCodecOf(schema, this.#effort), schema, length };
    this.#cachedLength += length - (cached?.length ?? 0);
    this.#codecs.delete(key);
    this.#codecs.set(key, entry);
    for (const [oldestKey, oldest] of this.#codecs) {
      if (oldestKey === key || (this.#codecs.size <= maxCodecs && this.#cachedLength <= maxCachedLength[this.#effort])) break;
      this.#codecs.delete(oldestKey);
      this.#cachedLength -= oldest.length;
    }
    return entry.codec;
  }
}

function readJson(codec: DataCodec, record: Uint8Array, effort: Effort): Converted {
  let violation: string | undefined;
  const json = codec.decode(record, (text) => (violation = shortened(text)));
  const bytes = Buffer.from(limitedJsonText(json, effort));
  return { bytes, problem: '', isOfSchema: false, ...(violation !== undefined && { violation }) };
}

function jsonTextOf(bytes: Uint8Array): string {
  const text = utf8Text(bytes);
  if (text === null) throw new InvalidDataError('the data is not valid UTF-8; convert it from its encoding, such as Latin-1');
  return text;
}

function hasSameTexts(a: StoredSchema, b: StoredSchema): boolean {
  return isSameSchema(a, b) && areSameReferences(a.fallbackReferences ?? [], b.fallbackReferences ?? []);
}

function areSameReferences(a: StoredSchema['references'], b: StoredSchema['references']): boolean {
  return a.length === b.length && a.every(({ name, text }, i) => name === b[i]?.name && text === b[i].text);
}

function recordNameOf(codec: DataCodec): string {
  const name = codec.recordName();
  if (name !== null) return name;
  throw new InvalidSchemaError(
    'the subject name strategy needs an Avro record, a Protobuf message or a JSON Schema with a title',
  );
}

/** Verify that the record can be read back. An unreadable record would block every HTTP consumer of its partition. */
function expectReadable(codec: DataCodec, record: Uint8Array, effort: Effort): void {
  if (effort === 'quick' && record.length > maxQuickBytes) throw new NotQuickError();
  try {
    if (record.length > maxConvertedBytes) {
      throw new InvalidDataError(`it has ${record.length} bytes, and the conversion limit is ${maxConvertedBytes}`);
    }
    codec.expectReadable(record);
  } catch (error) {
    if (!(error instanceof InvalidDataError)) throw error;
    throw new InvalidDataError(`the record could not be read over HTTP: ${error.message}; split it, or use a Kafka client`);
  }
}

export function textOf(bytes: Uint8Array): string {
  return bufferOf(bytes).toString();
}

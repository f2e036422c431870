/**
 * Converts records with a schema to and from JSON.
 *
 * The quick converter runs on the event loop and gives up as soon as the work could be expensive. The task is then repeated by
 * the full converter, in a worker thread with time and memory limits.
 */
import {
  dataCodecOf,
  InvalidDataError,
  InvalidSchemaError,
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
  /** `write` converts JSON to the schema wire format, and `read` does the reverse. */
  readonly to: 'read' | 'write';
  readonly bytes: Uint8Array;
}

export interface Converted {
  /** Null if the conversion failed. */
  readonly bytes: Uint8Array | null;
  /** The error message without a final period, or '' on success. */
  readonly problem: string;
  /** True if the error is in the schema rather than in the data. */
  readonly isOfSchema: boolean;
}

const maxCodecs = 200;
/** The codec cache's limit, in schema characters. A codec takes tens of times the size of its schema. */
const maxCachedLength: Readonly<Record<Effort, number>> = { quick: 256 * 1024, full: 512 * 1024 };
const maxQuickBytes = 8 * 1024;
/** Larger data could need arrays or strings that are too large for the worker thread. */
const maxConvertedBytes = 2 * 1024 * 1024;

export class DataConverter {
  readonly #effort: Effort;
  /** The codecs by schema id, least recently used first. */
  readonly #codecs = new Map<number, { readonly codec: DataCodec; readonly text: string; readonly length: number }>();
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
      const converted =
        to === 'write'
          ? codec.encode(parseExactJson(utf8Text(bytes) ?? ''))
          : Buffer.from(limitedJsonText(codec.decode(bytes), effort));
      if (to === 'write') expectReadable(codec, converted, effort);
      return { bytes: converted, problem: '', isOfSchema: false };
    } catch (error) {
      if (error instanceof NotQuickError) return null;
      if (!(error instanceof InvalidDataError) && !(error instanceof InvalidSchemaError)) throw error;
      return { bytes: null, problem: shortened(error.message), isOfSchema: error instanceof InvalidSchemaError };
    }
  }

  #codecOf(schema: StoredSchema): DataCodec {
    const cached = this.#codecs.get(schema.id);
    const { text } = schema;
    const entry =
      cached?.text === text ? cached : { codec: dataCodecOf(schema, this.#effort), text, length: schemaLengthOf(schema) };
    this.#cachedLength += entry.length - (cached?.length ?? 0);
    this.#codecs.delete(schema.id);
    this.#codecs.set(schema.id, entry);
    for (const [id, { length }] of this.#codecs) {
      if (id === schema.id || (this.#codecs.size <= maxCodecs && this.#cachedLength <= maxCachedLength[this.#effort])) break;
      this.#codecs.delete(id);
      this.#cachedLength -= length;
    }
    return entry.codec;
  }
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

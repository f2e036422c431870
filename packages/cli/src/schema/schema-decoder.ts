/**
 * Decodes schema-encoded records, which start with a zero byte and a schema id, to JSON for display. The registry is located
 * when the first such record arrives.
 */
import type { ConsumedRecord } from '@jackdaw/client';
import type { DataCodec } from '@jackdaw/schemas';
import type { Context } from '../command.ts';
import type { RecordSource } from '../consume/record-source.ts';
import { registryOf } from './registry-client.ts';
import { StoredSchemas } from './stored-schemas.ts';

/** The codec cache size. Unknown ids are cached too, because records without a schema can also start with a zero byte. */
const maxCodecs = 10_000;
/** The size of Confluent's wire format header: a magic byte and a schema id. */
const headerBytes = 5;

export class SchemaDecoder {
  readonly #context: Context;
  readonly #given: string | undefined;
  #schemas: Promise<StoredSchemas> | undefined;
  /** Codecs by schema id. Null means that the schema is unavailable and its records are shown undecoded. */
  readonly #codecs = new Map<number, DataCodec | null>();
  /** Maps a key's or value's original bytes to its decoded JSON. */
  readonly #decoded = new WeakMap<Uint8Array, Uint8Array>();
  readonly #texts = new WeakSet<Uint8Array>();
  #hasWarned = false;
  #text: (value: unknown) => string = String;

  /** `given` is the value of `--schema-registry`. */
  constructor(context: Context, given: string | undefined) {
    this.#context = context;
    this.#given = given;
  }

  /** Wraps a source so that polled records are decoded in advance for `shown`. */
  source(source: RecordSource): RecordSource {
    const poll = async (timeoutMs: number): Promise<ConsumedRecord[]> => {
      const records = await source.poll(timeoutMs);
      for (const { key, value } of records) {
        await this.#decode(key);
        await this.#decode(value);
      }
      return records;
    };
    return { ...source, poll };
  }

  /** Returns the record with its schema-encoded key and value replaced by JSON. */
  shown = (record: ConsumedRecord): ConsumedRecord => {
    const [key, value] = [record.key, record.value].map((data) => (data === null ? null : (this.#decoded.get(data) ?? data)));
    return key === record.key && value === record.value ? record : { ...record, key: key ?? null, value: value ?? null };
  };

  /** Whether these bytes are decoded JSON produced by `shown`. */
  isJson = (data: Uint8Array | null): boolean => data !== null && this.#texts.has(data);

  async #decode(data: Uint8Array | null): Promise<void> {
    if (data === null || data.length < headerBytes || data[0] !== 0) return;
    const id = new DataView(data.buffer, data.byteOffset).getInt32(1);
    let codec = this.#codecs.get(id);
    if (codec === undefined) {
      codec = await this.#codecOf(id);
      if (this.#codecs.size >= maxCodecs) this.#codecs.clear();
      this.#codecs.set(id, codec);
    }
    if (codec === null) return;
    try {
      const text = Buffer.from(this.#text(codec.decode(data)));
      this.#decoded.set(data, text);
      this.#texts.add(text);
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'InvalidDataError') throw error;
      this.#warn(`a record does not match schema ${id}: ${error.message}`);
    }
  }

  async #codecOf(id: number): Promise<DataCodec | null> {
    try {
      if (this.#given === 'off') return null;
      this.#schemas ??= registryOf(this.#context, this.#given).then((registry) => new StoredSchemas(registry));
      const schema = await (await this.#schemas).withId(id);
      if (schema === null) return null;
      const { dataCodecOf, exactJsonText } = await import('@jackdaw/schemas');
      this.#text = exactJsonText;
      return dataCodecOf(schema);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      // Fail only if --schema-registry was given. Otherwise the record may not be schema-encoded at all.
      if (this.#given !== undefined) throw error;
      if ('code' in error && error.code === 'NO_SCHEMA_REGISTRY') return null;
      this.#warn(`showing records without decoding them: ${error.message}`);
      return null;
    }
  }

  #warn(text: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#context.out.warn(text);
  }
}

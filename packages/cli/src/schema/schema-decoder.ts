/**
 * Decodes records with a schema to JSON for display. The registry is located when the first such record arrives.
 *
 * Data without a schema can resemble the wire format: a 64-bit number usually starts with a zero byte. Undecodable data is
 * therefore printed as it is, and `isIncomplete` reports whether the user had reason to expect JSON.
 */
import {
  schemaFrameOf,
  schemaKeyOf,
  withIdPrefix,
  type ConsumedRecord,
  type RecordPart,
  type SchemaFrame,
} from '@jackdaw/client';
import type { DataCodec, StoredSchema } from '@jackdaw/schemas';
import type { Context } from '../command.ts';
import type { RecordSource } from '../consume/record-source.ts';
import { registryOf } from './registry-client.ts';
import { StoredSchemas } from './stored-schemas.ts';

type Lookup =
  | { readonly kind: 'found'; readonly schema: StoredSchema; readonly codec: DataCodec }
  | { readonly kind: 'unknown' }
  | { readonly kind: 'failed'; readonly reason: string; readonly isUnreachable: boolean };

type Decodable = Pick<ConsumedRecord, 'topic' | 'key' | 'value' | 'headers'>;

type Found = Extract<Lookup, { kind: 'found' }>;

/** The lookup cache size. Unknown ids are cached too. */
const maxLookups = 10_000;
/** Lookups are repeated after this time, because a schema can be deleted and its id reused. */
const recheckMs = 10_000;
/** JSON repeats the schema's names, so a small record can expand beyond what fits in memory. */
const maxJsonLength = 64 * 1024 * 1024;

export class SchemaDecoder {
  readonly #context: Context;
  readonly #given: string | undefined;
  #schemas: Promise<StoredSchemas> | undefined;
  /** Keyed by `schemaKeyOf`. */
  readonly #lookups = new Map<string, { readonly lookup: Lookup; readonly expiresMs: number; readonly poll: number }>();
  /**
   * The number of polls so far. A schema that was found only by a fallback lookup is looked up again after each poll, because new
   * records can have new schemas.
   */
  #polls = 0;
  #isIncomplete = false;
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

  /** Whether a value was left undecoded although `--schema-registry` was given, or because the registry was unreachable. */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  /** Wraps a source so that polled records are decoded in advance for `shown`. */
  source(source: RecordSource): RecordSource {
    if (this.#given === 'off') return source;
    const poll = async (timeoutMs: number): Promise<ConsumedRecord[]> => {
      const records = await source.poll(timeoutMs);
      await this.decode(records);
      return records;
    };
    return { ...source, poll };
  }

  /** Decodes records that have just been fetched, for `shown`. */
  async decode(records: readonly Decodable[]): Promise<void> {
    if (this.#given === 'off') return;
    this.#polls++;
    for (const record of records) {
      await this.#decode(record, 'key');
      await this.#decode(record, 'value');
    }
  }

  /** Returns the record with its schema-encoded key and value replaced by JSON. */
  shown = <T extends Decodable>(record: T): T => {
    const [key, value] = [record.key, record.value].map((data) => (data === null ? null : (this.#decoded.get(data) ?? data)));
    return key === record.key && value === record.value ? record : { ...record, key: key ?? null, value: value ?? null };
  };

  /** Whether these bytes are decoded JSON produced by `shown`. */
  isJson = (data: Uint8Array | null): boolean => data !== null && this.#texts.has(data);

  async #decode(record: Decodable, part: RecordPart): Promise<void> {
    const frame = schemaFrameOf(record, part);
    if (frame === null) return;
    const lookup = await this.#cachedLookup(frame);
    const problem = lookup.kind === 'found' ? this.#convert(frame, lookup) : problemOf(frame, lookup);
    if (problem === null) return;
    const isExpected = this.#given !== undefined || (lookup.kind === 'failed' && lookup.isUnreachable);
    // Only an undecodable value with a nonzero schema id makes the output incomplete. Keys are often plain numbers even if the
    // values have a schema, and the bytes of a small number look like schema id 0.
    if (isExpected && part === 'value' && frame.schema !== 0) {
      if (!this.#isIncomplete) this.#context.out.warn(`${problem}; use --schema-registry off to read the bytes without an error`);
      this.#isIncomplete = true;
    } else if (lookup.kind !== 'unknown') this.#warn(problem);
  }

  /** Returns the reason why the data cannot be decoded, or null on success. */
  #convert(frame: SchemaFrame, { schema, codec }: Found): string | null {
    try {
      const text = Buffer.from(this.#text(codec.decode(withIdPrefix(frame, schema))));
      this.#decoded.set(frame.data, text);
      this.#texts.add(text);
      return null;
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'InvalidDataError') throw error;
      return `a record does not match schema ${frame.schema}: ${error.message}`;
    }
  }

  async #cachedLookup(frame: SchemaFrame): Promise<Lookup> {
    const key = schemaKeyOf(frame);
    const cached = this.#lookups.get(key);
    const previous = cached?.lookup.kind === 'found' ? cached.lookup : null;
    const isOutdated = previous?.schema.isFallback === true && cached?.poll !== this.#polls;
    if (cached !== undefined && cached.expiresMs > performance.now() && !isOutdated) return cached.lookup;
    const lookup = await this.#lookUp(frame, previous).catch((error: unknown) =>
      previous === null || isOutdated ? this.#failure(error) : previous,
    );
    if (this.#lookups.size >= maxLookups) this.#lookups.clear();
    this.#lookups.set(key, { lookup, expiresMs: performance.now() + recheckMs, poll: this.#polls });
    return lookup;
  }

  async #lookUp(frame: SchemaFrame, previous: Found | null): Promise<Lookup> {
    const schema = await this.#fetchSchema(frame).catch((error: unknown) => {
      // Retry once after a connection error. The broker that served the previous lookup may be gone while others are up.
      if (previous !== null && codeOf(error) === 'CANNOT_CONNECT') return this.#fetchSchema(frame);
      throw error;
    });
    if (schema === null) return { kind: 'unknown' };
    const { dataCodecOf, isSameSchema, limitedJsonText } = await import('@jackdaw/schemas');
    this.#text = (value) => limitedJsonText(value, 'full', maxJsonLength);
    const isUnchanged = previous?.schema.id === schema.id && isSameSchema(previous.schema, schema);
    return { kind: 'found', schema, codec: isUnchanged ? previous.codec : dataCodecOf(schema) };
  }

  async #fetchSchema({ schema: id, subject }: SchemaFrame): Promise<StoredSchema | null> {
    this.#schemas ??= registryOf(this.#context, this.#given).then((registry) => new StoredSchemas(registry));
    const schemas = await this.#schemas;
    return schemas.withId(id, subject).catch((error: unknown) => {
      // Locate the registry again for the next lookup, because its broker may be gone.
      if (codeOf(error) === 'CANNOT_CONNECT') this.#schemas = undefined;
      throw error;
    });
  }

  /**
   * Handles a failed schema lookup. It throws if the user gave `--schema-registry`. Without that option the failure is tolerated,
   * because the record may not have a schema at all.
   */
  #failure(error: unknown): Lookup {
    if (!(error instanceof Error) || this.#given !== undefined) throw error;
    const code = codeOf(error);
    if (code === 'NO_SCHEMA_REGISTRY') return { kind: 'unknown' };
    return { kind: 'failed', reason: error.message, isUnreachable: code === 'CANNOT_CONNECT' || code.startsWith('REGISTRY_5') };
  }

  #warn(text: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#context.out.warn(text);
  }
}

function problemOf({ schema }: SchemaFrame, lookup: Exclude<Lookup, { kind: 'found' }>): string {
  const reason = lookup.kind === 'failed' ? lookup.reason : `the registry has no schema ${schema}`;
  return `showing records without decoding them: ${reason}`;
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

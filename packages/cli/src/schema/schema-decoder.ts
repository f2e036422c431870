/**
 * Decodes records with a schema to JSON for display. The registry is located when the first such record arrives.
 *
 * Data without a schema can resemble the wire format: a 64-bit number usually starts with a zero byte. Undecodable data is
 * therefore printed as it is, and `isIncomplete` reports whether the user had reason to expect JSON.
 */
import {
  describeConfigs,
  findRecordSchema,
  schemaFrameOf,
  schemaKeyOf,
  withIdPrefix,
  type ConsumedRecord,
  type KeyDecoder,
  type RecordPart,
  type RecordSchema,
  type SchemaFrame,
} from '@jackdaw/client';
import { anySchemaOrigin, schemaOriginKeys, schemaOriginOf } from '@jackdaw/metadata';
import type { DataCodec, StoredSchema } from '@jackdaw/schemas';
import type { Context } from '../command.ts';
import type { DecoderArguments } from './decoder-options.ts';
import { registryOf } from './registry-client.ts';
import { StoredSchemas } from './stored-schemas.ts';

type Lookup =
  | { readonly kind: 'found'; readonly schema: StoredSchema; readonly codec: DataCodec }
  /** `hasSubject` tells whether the topic has other schemas, in which case the record should have had one of them. */
  | { readonly kind: 'unknown' | 'foreign'; readonly hasSubject: boolean }
  | { readonly kind: 'noRegistry' }
  | { readonly kind: 'failed'; readonly reason: string; readonly isUnreachable: boolean };

type Decodable = Pick<ConsumedRecord, 'topic' | 'key' | 'value' | 'headers'>;

type Found = Extract<Lookup, { kind: 'found' }>;

/** These properties are set on the records' own byte arrays. A WeakMap with an entry per record slows garbage collection down. */
const decodedJson = Symbol('decodedJson');
const isDecodedJson = Symbol('isDecodedJson');

interface Data extends Uint8Array {
  /** On a key's or value's original bytes: its JSON. */
  [decodedJson]?: Uint8Array;
  [isDecodedJson]?: true;
}

/** The lookup cache size. Unknown ids are cached too. */
const maxLookups = 10_000;
/** Lookups are repeated after this time, because a schema can be deleted and its id reused. */
const recheckMs = 10_000;
/** JSON repeats the schema's names, so a small record can expand beyond what fits in memory. */
const maxJsonLength = 64 * 1024 * 1024;

export class SchemaDecoder implements KeyDecoder {
  readonly #context: Context;
  /** The value of `--schema-registry`. */
  readonly #given: string | undefined;
  readonly #isAnySchemaAllowed: boolean;
  readonly #usesAvroJsonEncoding: boolean;
  /** Facts about topics and subjects, which are the same for all the schema ids in their records. */
  readonly #topicConfigs = new Map<string, ReadonlyMap<string, string>>();
  readonly #hasSubject = new Map<string, boolean>();
  #topicFactsExpireMs = 0;
  #schemas: Promise<StoredSchemas> | undefined;
  /** Keyed by `schemaKeyOf`. */
  readonly #lookups = new Map<string, { readonly lookup: Lookup; readonly expiresMs: number; readonly poll: number }>();
  /**
   * The number of polls so far. A schema that was found only by a fallback lookup is looked up again after each poll, because new
   * records can have new schemas.
   */
  #polls = 0;
  #isIncomplete = false;
  #registryFailure: Error | undefined;
  /** Each kind of problem is reported once. */
  readonly #warned = new Set<string>();
  #text: (value: unknown) => string = String;

  constructor(context: Context, args: DecoderArguments) {
    this.#context = context;
    this.#given = args['schema-registry'];
    this.#isAnySchemaAllowed = args['any-schema'];
    this.#usesAvroJsonEncoding = args['avro-json-encoding'];
  }

  /** Whether a value was left undecoded although the user had reason to expect JSON. */
  get isIncomplete(): boolean {
    return this.#isIncomplete;
  }

  /** Throws if data was left undecoded because the registry was unavailable, or rejected the login. */
  expectRegistryReached(): void {
    if (this.#registryFailure !== undefined) throw this.#registryFailure;
  }

  /** Decodes records that have just been fetched, for `shown`. */
  async decode(records: readonly Decodable[], parts: readonly RecordPart[] = ['key', 'value']): Promise<void> {
    if (this.#given === 'off') return;
    this.#polls++;
    // Most records have the same schema as the one before them, and need no lookup.
    const last: Partial<Record<RecordPart, { readonly frame: SchemaFrame; readonly lookup: Lookup }>> = {};
    for (const frame of framesOf(records, parts)) {
      let known = last[frame.part];
      if (known === undefined || !isSameSchemaName(known.frame, frame))
        known = last[frame.part] = { frame, lookup: await this.#cachedLookup(frame) };
      this.#decode(frame, known.lookup);
    }
  }

  decodeKeys(records: readonly Decodable[]): Promise<void> {
    return this.decode(records, ['key']);
  }

  keyJsonOf({ key }: Decodable): Uint8Array | null {
    return jsonOf(key);
  }

  /** Returns the record with its schema-encoded key and value replaced by JSON. */
  shown = <T extends Decodable>(record: T): T => {
    const key = jsonOf(record.key) ?? record.key;
    const value = jsonOf(record.value) ?? record.value;
    return key === record.key && value === record.value ? record : { ...record, key, value };
  };

  /** Whether these bytes are decoded JSON produced by `shown`. */
  isJson = (data: Data | null): boolean => data?.[isDecodedJson] === true;

  #decode(frame: SchemaFrame, lookup: Lookup): void {
    const { part } = frame;
    const problem = lookup.kind === 'found' ? this.#convert(frame, lookup) : problemOf(frame, lookup);
    if (problem === null) return;
    const hasSubject = 'hasSubject' in lookup && lookup.hasSubject;
    const isExpected = this.#given !== undefined || hasSubject || (lookup.kind === 'failed' && lookup.isUnreachable);
    // Only an undecodable value with a nonzero schema id makes the output incomplete. Keys are often plain numbers even if the
    // values have a schema, and the bytes of a small number look like schema id 0.
    if (isExpected && part === 'value' && frame.schema !== 0) {
      if (!this.#isIncomplete) this.#context.out.warn(`${problem}; use --schema-registry off to read the bytes without an error`);
      this.#isIncomplete = true;
    } else if (lookup.kind === 'unknown') {
      if (frame.schema !== 0 && (part === 'value' || hasSubject)) this.#warn(`${part} unknown`, problem);
    } else if (lookup.kind !== 'noRegistry') this.#warn(`${part} ${lookup.kind}`, problem);
  }

  /** Returns the reason why the data cannot be decoded, or null on success. */
  #convert(frame: SchemaFrame, { schema, codec }: Found): string | null {
    try {
      const json = codec.decode(withIdPrefix(frame, schema), (violation) =>
        this.#warn(
          'violation',
          `a ${frame.part} of topic ${frame.topic} violates its logical type, and is printed as stored: ${violation}`,
        ),
      );
      const text: Data = Buffer.from(this.#text(json));
      text[isDecodedJson] = true;
      (frame.data as Data)[decodedJson] = text;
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
    const isFallback = previous?.schema.isFallback === true || cached?.lookup.kind === 'foreign';
    const isOutdated = isFallback && cached?.poll !== this.#polls;
    if (cached !== undefined && cached.expiresMs > performance.now() && !isOutdated) return cached.lookup;
    const lookup = await this.#lookUp(frame, previous).catch((error: unknown) =>
      previous === null || isOutdated ? this.#failure(error) : previous,
    );
    if (this.#lookups.size >= maxLookups) this.#lookups.clear();
    this.#lookups.set(key, { lookup, expiresMs: performance.now() + recheckMs, poll: this.#polls });
    return lookup;
  }

  async #lookUp(frame: SchemaFrame, previous: Found | null): Promise<Lookup> {
    const found = await this.#fetchSchema(frame).catch((error: unknown) => {
      // Retry once after a connection error. The broker that served the previous lookup may be gone while others are up.
      if (previous !== null && codeOf(error) === 'CANNOT_CONNECT') return this.#fetchSchema(frame);
      throw error;
    });
    if (found.kind !== 'own') return { kind: found.kind, hasSubject: await this.#topicHasSubject(frame) };
    const schema = { ...found.schema, usesAvroJsonEncoding: this.#usesAvroJsonEncoding };
    const { dataCodecOf, isSameSchema, limitedJsonText } = await import('@jackdaw/schemas');
    this.#text = (value) => limitedJsonText(value, 'full', maxJsonLength);
    const isUnchanged = previous?.schema.id === schema.id && isSameSchema(previous.schema, schema);
    return { kind: 'found', schema, codec: isUnchanged ? previous.codec : dataCodecOf(schema) };
  }

  async #fetchSchema(frame: SchemaFrame): Promise<RecordSchema<StoredSchema>> {
    if (this.#topicFactsExpireMs < performance.now()) {
      this.#topicConfigs.clear();
      this.#hasSubject.clear();
      this.#topicFactsExpireMs = performance.now() + recheckMs;
    }
    const schemas = await this.#storedSchemas();
    return findRecordSchema(frame, {
      withId: (id, subject) => (this.#isAnySchemaAllowed ? schemas.withId(id, subject) : schemas.ofRecord(id, subject)),
      originOf: (topic, part) => (this.#isAnySchemaAllowed ? anySchemaOrigin : this.#originOf(topic, part)),
    }).catch((error: unknown) => {
      // Locate the registry again for the next lookup, because its broker may be gone.
      if (codeOf(error) === 'CANNOT_CONNECT') this.#schemas = undefined;
      throw error;
    });
  }

  #storedSchemas(): Promise<StoredSchemas> {
    return (this.#schemas ??= registryOf(this.#context, this.#given).then((registry) => new StoredSchemas(registry)));
  }

  /** A topic that is gone, or whose configs the user may not read, has no origin. */
  async #originOf(topic: string, part: RecordPart): Promise<string | null> {
    let configs = this.#topicConfigs.get(topic);
    if (configs === undefined) {
      const options = { keys: schemaOriginKeys, mayBeDeleted: true };
      const [described] = await describeConfigs(await this.#context.connect(), [{ type: 'topic', name: topic }], options);
      configs = new Map(described?.entries.map(({ name, value }) => [name, value ?? '']));
      this.#topicConfigs.set(topic, configs);
    }
    return schemaOriginOf(configs, part);
  }

  async #topicHasSubject({ topic, part }: SchemaFrame): Promise<boolean> {
    const subject = `${topic}-${part}`;
    const hasSubject = this.#hasSubject.get(subject) ?? (await (await this.#storedSchemas()).hasSubject(subject));
    this.#hasSubject.set(subject, hasSubject);
    return hasSubject;
  }

  /**
   * Handles a failed schema lookup. It throws if the user gave `--schema-registry`. Without that option the failure is tolerated,
   * because the record may not have a schema at all.
   */
  #failure(error: unknown): Lookup {
    if (!(error instanceof Error) || this.#given !== undefined) throw error;
    const code = codeOf(error);
    if (code === 'NO_SCHEMA_REGISTRY') return { kind: 'noRegistry' };
    const isUnreachable = code === 'CANNOT_CONNECT' || code.startsWith('REGISTRY_5');
    if (isUnreachable || code === 'NOT_LOGGED_IN') this.#registryFailure ??= error;
    return { kind: 'failed', reason: error.message, isUnreachable };
  }

  #warn(kind: string, text: string): void {
    if (this.#warned.has(kind)) return;
    this.#warned.add(kind);
    this.#context.out.warn(text);
  }
}

/** V8 optimizes these loops much better outside an async function. */
function framesOf(records: readonly Decodable[], parts: readonly RecordPart[]): SchemaFrame[] {
  const frames: SchemaFrame[] = [];
  for (const record of records) {
    for (const part of parts) {
      const frame = schemaFrameOf(record, part);
      if (frame !== null) frames.push(frame);
    }
  }
  return frames;
}

function jsonOf(data: Data | null): Uint8Array | null {
  return data?.[decodedJson] ?? null;
}

function isSameSchemaName(a: SchemaFrame, b: SchemaFrame): boolean {
  const hasSameOrigins = a.origins.length === b.origins.length && a.origins.every((origin, i) => origin === b.origins[i]);
  return a.schema === b.schema && a.topic === b.topic && hasSameOrigins;
}

function problemOf({ schema, topic, part }: SchemaFrame, lookup: Exclude<Lookup, { kind: 'found' }>): string {
  if (lookup.kind === 'foreign') {
    const reason = `schema ${schema} is not registered under the subject ${topic}-${part}`;
    return `showing records without decoding them: ${reason}; if it is the right schema, pass --any-schema`;
  }
  const reason = lookup.kind === 'failed' ? lookup.reason : `the registry has no schema ${schema}`;
  return `showing records without decoding them: ${reason}`;
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

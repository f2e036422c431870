/**
 * Lets a filter match the decoded JSON of records with a schema.
 *
 * The scanning thread cannot reach the registry. It reports the schemas that it lacks, and `LogReader` looks them up as the
 * user and repeats the scan.
 */
import {
  schemaFrameOf,
  schemaKeyOf,
  type FramedRecord,
  type RecordPart,
  type SchemaFrame,
  type SchemaName,
} from '@jackdaw/client';

/** A schema from the broker's registry, which the console only passes on. */
export type RegisteredSchema = object;

/** Schemas by `schemaKeyOf`. Null means that the schema is not registered for the topic, or that the user may not read it. */
export type KnownSchemas = ReadonlyMap<string, RegisteredSchema | null>;

/** Returns the data as JSON, or null if it does not match the schema. */
export type DecodeFrame = (frame: SchemaFrame, schema: RegisteredSchema) => Uint8Array | null;

/**
 * The maximum number of schemas that one step looks up for keys, and likewise for values. Without a limit, binary data that
 * resembles the schema wire format could cause any number of lookups.
 */
const maxSchemasPerPart = 100;

export class ScanSchemas {
  readonly #known: KnownSchemas;
  readonly #decode: DecodeFrame;
  readonly #missing = new Map<string, SchemaName>();
  /** The number of known and missing schemas of each subject. */
  readonly #counts = new Map<string, number>();

  constructor(known: KnownSchemas, decode: DecodeFrame) {
    this.#known = known;
    this.#decode = decode;
  }

  get missing(): SchemaName[] {
    return [...this.#missing.values()];
  }

  /** Returns the record with its key and value as the console shows them, or null if neither could be decoded. */
  decoded(record: FramedRecord): FramedRecord | null {
    const [key, value] = [this.jsonOf(record, 'key'), this.jsonOf(record, 'value')];
    return key === null && value === null ? null : { ...record, key: key ?? record.key, value: value ?? record.value };
  }

  /** Returns null if the key or value has no schema, or cannot be decoded. */
  jsonOf(record: FramedRecord, part: RecordPart): Uint8Array | null {
    const frame = schemaFrameOf(record, part);
    if (frame === null) return null;
    const key = schemaKeyOf(frame);
    const schema = this.#known.get(key);
    if (schema !== undefined) return schema === null ? null : this.#decode(frame, schema);
    if (!this.#missing.has(key)) this.#addMissing(key, frame);
    return null;
  }

  #addMissing(key: string, { schema, topic, part, origins }: SchemaName): void {
    const subject = `${topic}-${part}`;
    const count = this.#counts.get(subject) ?? [...this.#known.keys()].filter((one) => one.endsWith(` ${subject}`)).length;
    const hasRoom = count < maxSchemasPerPart;
    if (hasRoom) this.#missing.set(key, { schema, topic, part, origins });
    this.#counts.set(subject, hasRoom ? count + 1 : count);
  }
}

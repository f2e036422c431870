/**
 * Encodes and decodes records in Confluent's wire format: a zero byte, the schema id, then the data. This is the folder's entry
 * point.
 */
import { utf8Encode } from '@jackdaw/base';
import { storedAvroType } from '../avro/avro-format.ts';
import type { Imports, SchemaType } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import type { FlatReferences } from '../registry/flatten-references.ts';
import { decodeAvro } from './avro-decode.ts';
import { encodeAvro } from './avro-encode.ts';
import { labelOf } from './avro-unions.ts';
import { expectOneAvroEncoding } from './avro-versions.ts';
import type { DataForm, OnViolation } from './data-form.ts';
import { maxDecodedLength, NotQuickError, type Effort } from './data-limits.ts';
import { exactJsonText, limitedJsonText, parseExactJson } from './exact-json.ts';
import { exactText } from './exact-text.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { checkOf, type Check } from './json-schema-validator.ts';
import { protobufData } from './protobuf-data.ts';
import { expectOneProtobufEncoding } from './protobuf-versions.ts';

export interface WriteRule {
  readonly name: string;
  readonly type: string;
}

export interface StoredSchema extends FlatReferences {
  readonly id: number;
  readonly type: SchemaType;
  readonly text: string;
  /** The subject and version under which the schema was found, if the source reports them. */
  readonly subject?: string;
  readonly version?: number;
  /**
   * Set if the lookup fell back to another subject or context. A later registration can change that result, so it applies only
   * to records that existed before the lookup.
   */
  readonly isFallback?: true;
  /** Set if the requested subject does not have the schema in any context, not even through an alias. */
  readonly isForeign?: true;
  /** The rules that a writer must execute. Absent if there are none. */
  readonly writeRules?: readonly WriteRule[];
  /** The rules of the subject's latest version that apply too, because the writer sent a text and so chose no version. */
  readonly latestWriteRules?: readonly WriteRule[];
  /** The Protobuf message type to encode, with or without its package. Defaults to the file's first message. */
  readonly message?: string;
  /** Selects Avro's JSON encoding, which Confluent's tools use, instead of plain JSON. Other schema types ignore it. */
  readonly usesAvroJsonEncoding?: boolean;
}

/** Whether two schemas have the same type, text and references, regardless of the subject or context in which they were found. */
export function isSameSchema(a: StoredSchema, b: StoredSchema): boolean {
  const isSameReference = ({ name, text }: StoredSchema['references'][number], i: number): boolean =>
    b.references[i]?.name === name && b.references[i].text === text;
  const [versions, otherVersions] = [a.competingVersions ?? [], b.competingVersions ?? []];
  if (versions.length !== otherVersions.length || versions.some(({ text }, i) => text !== otherVersions[i]?.text)) return false;
  return (
    a.type === b.type && a.text === b.text && a.references.length === b.references.length && a.references.every(isSameReference)
  );
}

/**
 * Converts between records and JSON. Parse that JSON with {@link parseExactJson} to keep its numbers exact.
 */
export interface DataCodec {
  /**
   * Returns the encoded record, including its header. Throws an {@link InvalidDataError} that names the invalid field. `allocate`
   * can take the result from a pool, which is much faster than giving it a buffer of its own.
   */
  encode(json: unknown, allocate?: (sizeBytes: number) => Uint8Array): Uint8Array;
  /**
   * Decodes a record. Invalid data throws only {@link InvalidDataError}. The result can contain numbers that only
   * {@link exactJsonText} and {@link limitedJsonText} serialize.
   */
  decode(record: Uint8Array, onViolation?: OnViolation): unknown;
  /** Throws an {@link InvalidDataError} if a record that `encode` has returned is too large to decode to JSON text. */
  expectReadable(record: Uint8Array): void;
  /** Returns the name for RecordNameStrategy: an Avro record's or a Protobuf message's full name, or a JSON Schema's title. */
  recordName(): string | null;
}

const headerSize = 5;
/** The maximum combined length of a schema and its references for a `quick` codec, which runs on the event loop. */
const maxQuickSchemaLength = 4 * 1024;

/** Creates a codec, or throws an InvalidSchemaError. Reuse the codec, because parsing a schema is slow. */
export function dataCodecOf(schema: StoredSchema, effort: Effort = 'full'): DataCodec {
  const { id, type, message } = schema;
  if (effort === 'quick' && schemaLengthOf(schema) > maxQuickSchemaLength) throw new NotQuickError();
  if (message !== undefined && type !== 'PROTOBUF') {
    throw new InvalidSchemaError(`only a Protobuf schema has messages to choose from, and this one has type ${type}`);
  }
  const form = formOf(schema, effort);
  const header = Uint8Array.of(0, id >> 24, id >> 16, id >> 8, id);
  return {
    recordName: () => form.recordName(),
    encode(json, allocate = (sizeBytes) => new Uint8Array(sizeBytes)) {
      const data = form.encode(json);
      const record = allocate(headerSize + data.length);
      record.set(header);
      record.set(data, headerSize);
      return record;
    },
    decode(record, onViolation) {
      const found = schemaIdOf(record);
      if (found === null) throw new InvalidDataError('the data has no schema id');
      if (found !== id) throw new InvalidDataError(`the data has schema id ${found}, not ${id}`);
      return form.decode(record.subarray(headerSize), onViolation);
    },
    expectReadable(record) {
      const data = record.subarray(headerSize);
      if (form.isSurelyReadable?.(data) === true) return;
      // Decode without default values first, and add an upper bound for their length. Filling in the defaults of a message with
      // many fields is slow, so the full decode runs only if that estimate exceeds the limit.
      const sparse = form.decodeSparse?.(data);
      if (sparse !== undefined && limitedJsonText(sparse.json, effort).length + sparse.maxDefaultsLength <= maxDecodedLength)
        return;
      limitedJsonText(form.decode(data), effort);
    },
  };
}

function formOf({ fallbackReferences, ...schema }: StoredSchema, effort: Effort): DataForm {
  const { type, references } = schema;
  try {
    return forms[type](schema, new Map(references.map(({ name, text }) => [name, text])), effort);
  } catch (error) {
    if (!(error instanceof InvalidSchemaError) || fallbackReferences === undefined) throw error;
    if (effort === 'quick') throw new NotQuickError();
    return formOf({ ...schema, references: fallbackReferences }, effort);
  }
}

/** Returns the combined length of the schema and its references. */
export function schemaLengthOf({ text, references, competingVersions = [] }: StoredSchema): number {
  return [...references, ...competingVersions].reduce((sum, reference) => sum + reference.text.length, text.length);
}

/** Returns the schema id from a record's header, or null if the record has no such header. */
export function schemaIdOf(record: Uint8Array): number | null {
  if (record.length < headerSize || record[0] !== 0) return null;
  return ((record[1] ?? 0) << 24) | ((record[2] ?? 0) << 16) | ((record[3] ?? 0) << 8) | (record[4] ?? 0);
}

const forms: Readonly<Record<SchemaType, (schema: StoredSchema, imports: Imports, effort: Effort) => DataForm>> = {
  AVRO({ text, competingVersions = [], usesAvroJsonEncoding = false }, imports, effort) {
    const schema = storedAvroType(text, imports);
    const options = { effort, isPlain: !usesAvroJsonEncoding };
    expectOneAvroEncoding(schema, competingVersions, options.isPlain);
    return {
      recordName: () => (schema.type === 'record' ? labelOf(schema) : null),
      encode: (json) => encodeAvro(schema, json, options),
      decode: (bytes, onViolation) => decodeAvro(schema, bytes, options, onViolation),
    };
  },
  JSON({ text }, imports, effort) {
    // Create the validator lazily, because only encoding needs it.
    let check: Check | undefined;
    return {
      recordName: () => titleOf(parseExactJson(text)),
      encode(json) {
        const data = exactJsonText(json);
        check ??= checkOf(text, imports, effort);
        check(json, data.length);
        return utf8Encode(data);
      },
      // Some serializers write a byte order mark, which is not part of the JSON.
      decode: (bytes) => parseExactJson(exactText(bytes).replace(/^\ufeff/, '')),
    };
  },
  PROTOBUF({ text, message, competingVersions = [] }, imports, effort) {
    expectOneProtobufEncoding(competingVersions);
    return protobufData(text, imports, effort, message);
  },
};

function titleOf(schema: unknown): string | null {
  return typeof schema === 'object' && schema !== null && 'title' in schema && typeof schema.title === 'string'
    ? schema.title
    : null;
}

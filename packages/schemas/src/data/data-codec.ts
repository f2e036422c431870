/**
 * Records in the form of Confluent's serializers: a zero byte, the id of the schema, the data. The door to this folder.
 */
import { utf8Decode, utf8Encode } from '@jackdaw/base';
import { storedAvroType } from '../avro/avro-format.ts';
import type { Imports, SchemaType } from '../format.ts';
import { decodeAvro } from './avro-decode.ts';
import { encodeAvro } from './avro-encode.ts';
import type { DataForm } from './data-form.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { exactJsonText, parseExactJson } from './exact-json.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { checkOf, type Check } from './json-schema-validator.ts';
import { protobufData } from './protobuf-data.ts';

export interface StoredSchema {
  readonly id: number;
  readonly type: SchemaType;
  readonly text: string;
  /** All that it refers to, directly or not, each before those that need it. */
  readonly references: readonly { readonly name: string; readonly text: string }[];
}

/** The JSON is that of Confluent's console tools. {@link parseExactJson} keeps all digits of its numbers. */
export interface DataCodec {
  /** The whole record. Throws an {@link InvalidDataError} that names the field. */
  encode(json: unknown): Uint8Array;
  /** Throws an {@link InvalidDataError}, and nothing else. Integers above 2^53 are strings in Protobuf, otherwise bigints. */
  decode(record: Uint8Array): unknown;
}

const headerSize = 5;
/** Characters of a schema and its references that a quick codec parses. */
const maxQuickSchemaLength = 4 * 1024;

/** Throws an InvalidSchemaError. Keep the codec for further records, because parsing a schema takes time. */
export function dataCodecOf(schema: StoredSchema, effort: Effort = 'full'): DataCodec {
  const { id, type, text, references } = schema;
  if (effort === 'quick' && schemaLengthOf(schema) > maxQuickSchemaLength) throw new NotQuickError();
  const form = forms[type](text, new Map(references.map((reference) => [reference.name, reference.text])), effort);
  return {
    encode(json) {
      const data = form.encode(json);
      const record = new Uint8Array(headerSize + data.length);
      new DataView(record.buffer).setInt32(1, id);
      record.set(data, headerSize);
      return record;
    },
    decode(record) {
      const found = schemaIdOf(record);
      if (found === null) throw new InvalidDataError('the data has no schema');
      if (found !== id) throw new InvalidDataError(`the data has the schema ${found}, not ${id}`);
      return form.decode(record.subarray(headerSize));
    },
  };
}

/** Characters of the schema and all its references. */
export function schemaLengthOf({ text, references }: StoredSchema): number {
  return references.reduce((sum, reference) => sum + reference.text.length, text.length);
}

/** Null: the record has no schema. */
export function schemaIdOf(record: Uint8Array): number | null {
  if (record.length < headerSize || record[0] !== 0) return null;
  return new DataView(record.buffer, record.byteOffset).getInt32(1);
}

const forms: Readonly<Record<SchemaType, (text: string, imports: Imports, effort: Effort) => DataForm>> = {
  AVRO(text, imports, effort) {
    const schema = storedAvroType(text, imports);
    return { encode: (json) => encodeAvro(schema, json), decode: (bytes) => decodeAvro(schema, bytes, effort) };
  },
  JSON(text, imports, effort) {
    // Only writing needs the validator.
    let check: Check | undefined;
    return {
      encode(json) {
        const data = exactJsonText(json);
        check ??= checkOf(text, imports, effort);
        // The validator knows no bigints.
        check(JSON.parse(data), data.length);
        return utf8Encode(data);
      },
      decode: (bytes) => parseExactJson(utf8Decode(bytes)),
    };
  },
  PROTOBUF: protobufData,
};

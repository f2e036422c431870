/**
 * Serializes a request's keys or values, which all have the same format and schema.
 */
import type { Slices } from '@jackdaw/base';
import type { StoredSchema } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import { bytesOfBase64, compactJson } from '../json/json-text.ts';
import type { PlainFormat } from './data-formats.ts';
import type { SchemaCodecs } from './schema-codecs.ts';

export interface DataWriter {
  /** Null if the data has no schema. */
  readonly schema: StoredSchema | null;
  /** `value` is the JSON text from the request. A JSON null becomes Kafka's null. */
  write(value: Buffer, slices: Slices): Promise<Uint8Array | null>;
}

export function plainWriter(format: PlainFormat): DataWriter {
  return { schema: null, write: async (value, slices) => (isNull(value) ? null : plainBytes(format, value, slices)) };
}

async function plainBytes(format: PlainFormat, value: Buffer, slices: Slices): Promise<Uint8Array> {
  if (format !== 'json') {
    const text = textIn(value);
    return format === 'text' ? Buffer.from(text) : bytesOfBase64(text);
  }
  const compact = await compactJson(value, slices);
  if (compact !== null) return compact;
  throw new RestError(restCodes.badRequest, `invalid JSON: ${value.toString('utf8', 0, 60)}`);
}

/** Only Confluent's routes write with a schema, so Avro data is in Avro's JSON encoding. */
export function schemaWriter(stored: StoredSchema, schemas: SchemaCodecs): DataWriter {
  const schema = { ...stored, usesAvroJsonEncoding: true };
  const toError = (problem: string): RestError =>
    new RestError(restCodes.jsonConversion, `Conversion of JSON to Object failed: ${problem}`);
  return {
    schema,
    write: async (value) =>
      isNull(value) ? null : (await schemas.convert({ schema, to: 'write', bytes: value }, toError)).bytes,
  };
}

function isNull(value: Buffer): boolean {
  return value.length === 4 && value.toString('latin1') === 'null';
}

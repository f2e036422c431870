/**
 * Serializes a request's keys or values, which all have the same format and schema.
 */
import type { Slices } from '@jackdaw/base';
import type { StoredSchema } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import { bytesOfBase64, compactJson } from '../json/json-text.ts';
import { andThen, type MaybePromise } from '../maybe-promise.ts';
import type { PlainFormat } from './data-formats.ts';
import type { SchemaCodecs } from './schema-codecs.ts';

export interface DataWriter {
  /** Null if the data has no schema. */
  readonly schema: StoredSchema | null;
  /** `value` is the JSON text from the request. A missing value or a JSON null becomes Kafka's null. */
  write(value: Buffer | null, slices: Slices): MaybePromise<Uint8Array | null>;
}

export function plainWriter(format: PlainFormat): DataWriter {
  return { schema: null, write: (value, slices) => (value === null || isNull(value) ? null : plainBytes(format, value, slices)) };
}

function plainBytes(format: PlainFormat, value: Buffer, slices: Slices): MaybePromise<Uint8Array> {
  if (format !== 'json') {
    const text = textIn(value);
    return format === 'text' ? Buffer.from(text) : bytesOfBase64(text);
  }
  return andThen(compactJson(value, slices), (compact) => jsonToWrite(compact, value));
}

function jsonToWrite(compact: Uint8Array | null, value: Buffer): Uint8Array {
  if (compact === null) throw new RestError(restCodes.badRequest, `invalid JSON: ${value.toString('utf8', 0, 60)}`);
  // A view would keep the request's whole chunk in memory until the record is acknowledged.
  return compact === value ? Buffer.from(value) : compact;
}

/** Only Confluent's routes write with a schema, so Avro data is in Avro's JSON encoding. */
export function schemaWriter(stored: StoredSchema, schemas: SchemaCodecs): DataWriter {
  const schema = { ...stored, usesAvroJsonEncoding: true };
  const toError = (problem: string): RestError =>
    new RestError(restCodes.jsonConversion, `Conversion of JSON to Object failed: ${problem}`);
  return {
    schema,
    write: (value) =>
      value === null || isNull(value)
        ? null
        : schemas.convert({ schema, to: 'write', bytes: value }, toError).then(({ bytes }) => bytes),
  };
}

function isNull(value: Buffer): boolean {
  return value.length === 4 && value[0] === 0x6e && value.toString('latin1') === 'null';
}

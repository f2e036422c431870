/**
 * The key and value formats, and their representation in JSON.
 */
import type { Slices } from '@jackdaw/base';
import { schemaIdOf, type SchemaType } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import { base64Of, bufferOf, compactJson, utf8Text } from '../json/json-text.ts';
import { textOf } from './data-conversion.ts';
import { maxDataBytes, maxRecordBytes, maxRecordHeaders, tooLargeData } from './record-decoder.ts';
import type { SchemaCodecs } from './schema-codecs.ts';

/** `binary` is base64, `text` is UTF-8, and `json` stores the JSON text itself in the record. */
export type PlainFormat = 'binary' | 'json' | 'text';
export type SchemaFormat = 'avro' | 'jsonschema' | 'protobuf';
export type DataFormat = PlainFormat | SchemaFormat;

export const dataFormats: readonly DataFormat[] = ['json', 'text', 'binary', 'avro', 'jsonschema', 'protobuf'];

export const schemaTypes: ReadonlyMap<DataFormat, SchemaType> = new Map<DataFormat, SchemaType>([
  ['avro', 'AVRO'],
  ['jsonschema', 'JSON'],
  ['protobuf', 'PROTOBUF'],
]);

export interface DataSource {
  /** Describes a key or value in error messages, such as "the value of orders-0 at offset 12". */
  readonly what: string;
  /** Describes a record in error messages, such as "the record of orders-0 at offset 12". */
  readonly record: string;
  readonly slices: Slices;
  readonly schemas: SchemaCodecs;
}

/** Returns the data as compact JSON, or throws if it is not in the given format. `json` also accepts data with a schema. */
export async function decodeData(format: DataFormat, bytes: Uint8Array | null, source: DataSource): Promise<string> {
  const { what, slices } = source;
  if (bytes === null) return 'null';
  if (bytes === tooLargeData) {
    const limits = `${maxDataBytes} bytes of key or value, ${maxRecordBytes} bytes in total or ${maxRecordHeaders} headers`;
    throw new RestError(restCodes.jsonConversion, `${source.record} has more than ${limits}; read it with a Kafka client`);
  }
  if (format === 'binary') return `"${base64Of(bytes)}"`;
  if (format === 'text') {
    const text = utf8Text(bytes);
    if (text !== null) return JSON.stringify(text);
    throw otherFormat(what, 'not UTF-8 text');
  }
  // The schema wire format starts with a zero byte, which JSON never does.
  const id = schemaIdOf(bytes);
  if (id !== null) return dataWithSchema(id, bytes, source);
  const json = format === 'json' ? await compactJson(bytes, slices) : null;
  if (json !== null) return bufferOf(json).toString();
  throw otherFormat(what, format === 'json' ? 'not JSON' : 'data without a schema');
}

async function dataWithSchema(id: number, bytes: Uint8Array, { what, schemas }: DataSource): Promise<string> {
  const schema = await schemas.withId(id);
  if (schema === null) throw otherFormat(what, `data with the unregistered schema id ${id}`);
  const toError = (problem: string): RestError => otherFormat(what, `not valid for its schema ${id} (${problem})`);
  return textOf(await schemas.convert({ schema, to: 'read', bytes }, toError));
}

function otherFormat(what: string, is: string): RestError {
  return new RestError(restCodes.jsonConversion, `${what} is ${is}; read it in binary format`);
}

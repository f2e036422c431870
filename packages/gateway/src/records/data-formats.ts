/**
 * The key and value formats, and their representation in JSON.
 */
import type { Slices } from '@jackdaw/base';
import {
  foreignSchemaText,
  schemaFrameOf,
  withIdPrefix,
  type FramedRecord,
  type RecordPart,
  type SchemaFrame,
} from '@jackdaw/client';
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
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
  /** Confluent's routes decode with any schema that has the record's id, and return Avro's JSON encoding. */
  readonly isConfluentRoute: boolean;
  /** Called if a value violates its logical type, and is therefore returned as its underlying type. */
  readonly onViolation?: (violation: string) => void;
}

/** Returns the data as compact JSON, or throws if it is not in the given format. `json` also accepts data with a schema. */
export async function decodeData(
  format: DataFormat,
  record: FramedRecord,
  part: RecordPart,
  source: DataSource,
): Promise<string> {
  const bytes = record[part];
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
  const frame = schemaFrameOf(record, part);
  if (frame !== null) return dataWithSchema(frame, source);
  const json = format === 'json' ? await compactJson(bytes, slices) : null;
  if (json !== null) return bufferOf(json).toString();
  throw otherFormat(what, format === 'json' ? 'not JSON' : 'data without a schema');
}

async function dataWithSchema(frame: SchemaFrame, source: DataSource): Promise<string> {
  const { what, schemas, onViolation } = source;
  const schema = await schemaOf(frame, source);
  if (schema === null) throw otherFormat(what, `data with the unregistered schema id ${frame.schema}`);
  const toError = (problem: string): RestError => otherFormat(what, `not valid for its schema ${frame.schema} (${problem})`);
  const { bytes, violation } = await schemas.convert({ schema, to: 'read', bytes: withIdPrefix(frame, schema) }, toError);
  if (violation !== undefined) onViolation?.(violation);
  return textOf(bytes);
}

async function schemaOf(frame: SchemaFrame, { what, schemas, isConfluentRoute }: DataSource): Promise<StoredSchema | null> {
  if (isConfluentRoute) {
    const schema = await schemas.withId(frame.schema, `${frame.topic}-${frame.part}`);
    return schema === null ? null : { ...schema, usesAvroJsonEncoding: true };
  }
  const found = await schemas.ofRecord(frame);
  if (found.kind === 'foreign')
    throw new RestError(restCodes.jsonConversion, `${what} is not decoded: ${foreignSchemaText(frame)}`);
  return found.kind === 'own' ? found.schema : null;
}

function otherFormat(what: string, is: string): RestError {
  return new RestError(restCodes.jsonConversion, `${what} is ${is}; read it in binary format`);
}

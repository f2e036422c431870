/**
 * The key and value formats, and their representation in JSON.
 */
import type { Slices } from '@jackdaw/base';
import {
  foreignSchemaText,
  schemaFrameOf,
  withIdPrefix,
  type ConsumedRecord,
  type RecordPart,
  type SchemaFrame,
} from '@jackdaw/client';
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import type { Json } from '../json/json-output.ts';
import { base64Of, compactJson, utf8Text } from '../json/json-text.ts';
import { andThen, type MaybePromise } from '../maybe-promise.ts';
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
  /** Names a record or one of its parts in an error message, such as "the value of orders-0 at offset 12". */
  readonly describe: (record: ConsumedRecord, part: RecordPart | 'record') => string;
  readonly slices: Slices;
  readonly schemas: SchemaCodecs;
  /** Confluent's routes decode with any schema that has the record's id, and return Avro's JSON encoding. */
  readonly isConfluentRoute: boolean;
  /** Called if a value violates its logical type, and is therefore returned as its underlying type. */
  readonly onViolation?: (violation: string) => void;
}

/** Returns the data as compact JSON, or throws if it is not in the given format. `json` also accepts data with a schema. */
export function decodeData(format: DataFormat, record: ConsumedRecord, part: RecordPart, source: DataSource): MaybePromise<Json> {
  const bytes = record[part];
  const { describe, slices } = source;
  if (bytes === null) return 'null';
  if (bytes === tooLargeData) {
    const limits = `${maxDataBytes} bytes of key or value, ${maxRecordBytes} bytes in total or ${maxRecordHeaders} headers`;
    const problem = `${describe(record, 'record')} has more than ${limits}`;
    throw new RestError(restCodes.jsonConversion, `${problem}; read it with a Kafka client`);
  }
  if (format === 'binary') return `"${base64Of(bytes)}"`;
  if (format === 'text') {
    const text = utf8Text(bytes);
    if (text !== null) return JSON.stringify(text);
    throw otherFormat(describe(record, part), 'not UTF-8 text');
  }
  const frame = schemaFrameOf(record, part);
  if (frame !== null) return dataWithSchema(frame, describe(record, part), source);
  if (format !== 'json') throw otherFormat(describe(record, part), 'data without a schema');
  return andThen(compactJson(bytes, slices), (json) => {
    if (json !== null) return json;
    throw otherFormat(describe(record, part), 'not JSON');
  });
}

async function dataWithSchema(frame: SchemaFrame, what: string, source: DataSource): Promise<Json> {
  const { schemas, onViolation } = source;
  const schema = await schemaOf(frame, what, source);
  if (schema === null) throw otherFormat(what, `data with the unregistered schema id ${frame.schema}`);
  const toError = (problem: string): RestError => otherFormat(what, `not valid for its schema ${frame.schema} (${problem})`);
  const { bytes, violation } = await schemas.convert({ schema, to: 'read', bytes: withIdPrefix(frame, schema) }, toError);
  if (violation !== undefined) onViolation?.(violation);
  return bytes;
}

async function schemaOf(
  frame: SchemaFrame,
  what: string,
  { schemas, isConfluentRoute }: DataSource,
): Promise<StoredSchema | null> {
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

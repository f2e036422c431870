/**
 * Resolves the key and value schemas of a v2 produce request.
 */
import type { Call } from '../http/call.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import { schemaTypes, type DataFormat, type PlainFormat } from '../records/data-formats.ts';
import { plainWriter, schemaWriter, type DataWriter } from '../records/data-writer.ts';
import { unknownSchema } from '../records/schema-codecs.ts';
import { wholeIn, type RecordRequest } from './record-request.ts';

export interface RecordWriters {
  readonly key: DataWriter;
  readonly value: DataWriter;
}

export async function writersFor(call: Call, format: DataFormat, request: RecordRequest): Promise<RecordWriters> {
  return { key: await writerFor(call, 'key', { format, request }), value: await writerFor(call, 'value', { format, request }) };
}

async function writerFor(
  { schemas, parameters }: Call,
  part: 'key' | 'value',
  { format, request }: { readonly format: DataFormat; readonly request: RecordRequest },
): Promise<DataWriter> {
  const type = schemaTypes.get(format);
  if (type === undefined) return plainWriter(format as PlainFormat);
  const id = request.schemas.get(`${part}_schema_id`);
  const text = request.schemas.get(`${part}_schema`);
  if (id !== undefined) {
    const schema = (await schemas.withId(wholeIn(id, `${part}_schema_id`))) ?? unknownSchema(Number(id.toString()));
    if (schema.type === type) return schemaWriter(schema, schemas);
    throw new RestError(restCodes.invalidSchema, `Invalid schema: schema ${schema.id} has type ${schema.type}, not ${type}`);
  }
  if (text !== undefined) {
    const subject = `${parameters['topic']}-${part}`;
    return schemaWriter(await schemas.withText({ subject, type, text: textIn(text) }), schemas);
  }
  // A null key or value needs no schema.
  if (request.records.every((record) => record[part] === null)) return plainWriter('binary');
  const code = part === 'key' ? restCodes.keySchemaMissing : restCodes.valueSchemaMissing;
  throw new RestError(
    code,
    `Request includes ${part}s but does not include ${part} schema: send ${part}_schema or ${part}_schema_id`,
  );
}

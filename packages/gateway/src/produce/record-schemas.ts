/**
 * Resolves the key and value schemas of a v2 produce request.
 */
import type { StoredSchema } from '@jackdaw/schemas';
import type { Call } from '../http/call.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import { schemaTypes, type DataFormat, type PlainFormat } from '../records/data-formats.ts';
import { plainWriter, schemaWriter, type DataWriter } from '../records/data-writer.ts';
import { unknownSchema } from '../records/schema-codecs.ts';
import { nameIn, wholeIn, type RecordRequest } from './record-request.ts';

export interface RecordWriters {
  readonly key: DataWriter;
  readonly value: DataWriter;
}

export async function writersFor(call: Call, format: DataFormat, request: RecordRequest): Promise<RecordWriters> {
  call.schemas.onRecordsReceived();
  return { key: await writerFor(call, 'key', { format, request }), value: await writerFor(call, 'value', { format, request }) };
}

async function writerFor(
  { schemas, parameters }: Call,
  part: 'key' | 'value',
  { format, request }: { readonly format: DataFormat; readonly request: RecordRequest },
): Promise<DataWriter> {
  const type = schemaTypes.get(format);
  // As in the REST Proxy, the schema fields are ignored unless the content type names a format with a schema.
  if (type === undefined) return plainWriter(format as PlainFormat);
  const [id, text, message] = ['schema_id', 'schema', 'message_name'].map((name) => request.schemas.get(`${part}_${name}`));
  const subject = `${parameters['topic']}-${part}`;
  const writerOf = (schema: StoredSchema): DataWriter =>
    schemaWriter(message === undefined ? schema : { ...schema, message: nameIn(message, `${part}_message_name`) }, schemas);
  // As in the REST Proxy, the id takes precedence if a client sends both.
  if (id !== undefined) {
    const schemaId = wholeIn(id, `${part}_schema_id`);
    const schema = (await schemas.withId(schemaId, subject)) ?? unknownSchema(schemaId);
    if (schema.type === type) return writerOf(schema);
    throw new RestError(restCodes.invalidSchema, `Invalid schema: schema ${schema.id} has type ${schema.type}, not ${type}`);
  }
  if (text !== undefined) return writerOf(await schemas.withText({ subject, type, text: textIn(text) }));
  // A null key or value needs no schema.
  if (request.records.every((record) => record[part] === null)) return plainWriter('binary');
  const code = part === 'key' ? restCodes.keySchemaMissing : restCodes.valueSchemaMissing;
  throw new RestError(
    code,
    `Request includes ${part}s but does not include ${part} schema: send ${part}_schema or ${part}_schema_id`,
  );
}

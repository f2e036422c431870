/**
 * Resolves the format and schema of a v3 record from its type or schema fields, or else from the topic's latest schema.
 */
import type { Slices } from '@jackdaw/base';
import type { HttpUser } from '@jackdaw/http';
import type { SchemaType, StoredSchema } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import type { PlainFormat } from '../records/data-formats.ts';
import { plainWriter, schemaWriter, type DataWriter } from '../records/data-writer.ts';
import { unknownSchema, type SchemaCodecs } from '../records/schema-codecs.ts';
import { shownName, wholeIn } from './record-request.ts';

export interface StreamContext {
  readonly topic: string;
  readonly user: HttpUser;
  readonly schemas: SchemaCodecs;
  readonly slices: Slices;
}

export interface StreamWriter {
  /** The format's name in the API. */
  readonly type: string;
  readonly subject: string | null;
  readonly writer: DataWriter;
}

const plain: ReadonlyMap<string, DataWriter> = new Map(
  (Object.entries({ BINARY: 'binary', JSON: 'json', STRING: 'text' }) as [string, PlainFormat][]).map(([type, format]) => [
    type,
    plainWriter(format),
  ]),
);
/** Types with a schema, by their names in the API. */
const withSchema: ReadonlyMap<string, SchemaType> = new Map<string, SchemaType>([
  ['AVRO', 'AVRO'],
  ['JSONSCHEMA', 'JSON'],
  ['PROTOBUF', 'PROTOBUF'],
]);

/** The maximum length of a subject name, which is used as a cache key. */
const maxSubjectLength = 4_096;

/** Creates the writer for a key or value. `named` holds the raw JSON of the fields other than `data`. */
export async function streamWriter(
  named: ReadonlyMap<string, Buffer>,
  part: 'key' | 'value',
  { topic, schemas }: StreamContext,
): Promise<StreamWriter> {
  const [type, id, text] = ['type', 'schema_id', 'schema'].map((name) => named.get(name));
  const requestedType = type === undefined ? null : textIn(type);
  const simple = plain.get(requestedType ?? '');
  if (simple !== undefined && requestedType !== null) return { type: requestedType, subject: null, writer: simple };
  const schemaType = withSchema.get(requestedType ?? 'AVRO');
  if (schemaType === undefined) {
    const types = [...plain.keys(), ...withSchema.keys()].join(', ');
    throw new RestError(
      restCodes.badRequest,
      `${part} has the unknown type ${shownName(requestedType ?? '')}; use one of ${types}`,
    );
  }
  if (id !== undefined) {
    const schemaId = wholeIn(id, 'schema_id');
    return written((await schemas.withId(schemaId)) ?? unknownSchema(schemaId), null, schemas);
  }
  const givenSubject = named.get('subject');
  const subject = givenSubject === undefined ? `${topic}-${part}` : textIn(givenSubject);
  if (subject.length > maxSubjectLength) {
    throw new RestError(restCodes.badRequest, `subject has ${subject.length} characters; the limit is ${maxSubjectLength}`);
  }
  if (text !== undefined)
    return written(await schemas.withText({ subject, type: schemaType, text: textIn(text) }), subject, schemas);
  const latest = await schemas.latestOf(subject);
  if (latest !== null) return written(latest, subject, schemas);
  const remedy = 'use "type": "JSON" for data without a schema';
  throw new RestError(restCodes.serialization, `Error serializing message. Subject ${subject} has no schema; ${remedy}`);
}

function written(schema: StoredSchema, subject: string | null, schemas: SchemaCodecs): StreamWriter {
  const [type = schema.type] = [...withSchema].find(([, one]) => one === schema.type) ?? [];
  return { type, subject, writer: schemaWriter(schema, schemas) };
}

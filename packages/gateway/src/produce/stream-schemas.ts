/**
 * Resolves the format and schema of a v3 record from its type or schema fields, or else from the topic's latest schema.
 */
import type { Slices } from '@jackdaw/base';
import type { RecordPart } from '@jackdaw/client';
import { parseSubject, type SchemaType, type StoredSchema } from '@jackdaw/schemas';
import { restCodes, RestError } from '../http/rest-error.ts';
import { textIn } from '../json/json-cursor.ts';
import type { MaybePromise } from '../maybe-promise.ts';
import type { PlainFormat } from '../records/data-formats.ts';
import { plainWriter, schemaWriter, type DataWriter } from '../records/data-writer.ts';
import { unknownSchema, type SchemaCodecs } from '../records/schema-codecs.ts';
import { nameIn, shownName, wholeIn } from './record-request.ts';

export interface StreamContext {
  readonly topic: string;
  readonly schemas: SchemaCodecs;
  readonly slices: Slices;
}

export interface StreamWriter {
  /** The JSON members that describe the format and the schema in a record's response. */
  readonly description: string;
  readonly writer: DataWriter;
}

/** The raw JSON of the fields of a key or value, other than `data`, `type` and those that are empty. */
type DataFields = ReadonlyMap<string, Buffer>;

interface FoundSchema {
  readonly schema: StoredSchema;
  /** Null if the request names only an id. */
  readonly subject: string | null;
}

const schemaFields = ['subject', 'subject_name_strategy', 'schema_id', 'schema_version', 'schema', 'message_name'];
export const schemaFieldNames: ReadonlySet<string> = new Set(schemaFields);

const plain: ReadonlyMap<string, StreamWriter> = new Map(
  (Object.entries({ BINARY: 'binary', JSON: 'json', STRING: 'text' }) as [string, PlainFormat][]).map(([type, format]) => [
    type,
    { description: describe(type, null, null), writer: plainWriter(format) },
  ]),
);
/** Types with a schema, by their names in the API. */
const withSchema: ReadonlyMap<string, SchemaType> = new Map<string, SchemaType>([
  ['AVRO', 'AVRO'],
  ['JSONSCHEMA', 'JSON'],
  ['PROTOBUF', 'PROTOBUF'],
]);
const strategies = ['TOPIC_NAME', 'RECORD_NAME', 'TOPIC_RECORD_NAME'] as const;

/** Returns the writer for a key or value. */
export function streamWriter(
  type: string | null,
  fields: DataFields,
  part: RecordPart,
  context: StreamContext,
): MaybePromise<StreamWriter> {
  const writer = plain.get(type ?? '');
  if (writer === undefined) return writerWithSchema(type, fields, part, context);
  if (fields.size === 0) return writer;
  throw badRequest(`${part} has the type ${type}, which has no schema; remove ${schemaFields.find((name) => fields.has(name))}`);
}

async function writerWithSchema(
  requestedType: string | null,
  fields: DataFields,
  part: RecordPart,
  context: StreamContext,
): Promise<StreamWriter> {
  const schemaType = withSchema.get(requestedType ?? 'AVRO');
  if (schemaType === undefined) {
    const types = [...plain.keys(), ...withSchema.keys()].join(', ');
    throw badRequest(`${part} has the unknown type ${shownName(requestedType ?? '')}; use one of ${types}`);
  }
  // `schema_version` cannot be combined with `schema_id` or `schema`. Those two may both be sent, and the id then takes
  // precedence, as in v2.
  expectAtMostOne(fields, ['schema_version', fields.has('schema_id') ? 'schema_id' : 'schema']);
  expectAtMostOne(fields, ['subject', 'subject_name_strategy']);
  const { schema, subject } = await findSchema({ ...context, fields, part }, schemaType);
  await context.schemas.expectFoundByReaders(schema, { topic: context.topic, part });
  const [type = schema.type] = [...withSchema].find(([, one]) => one === schema.type) ?? [];
  if (requestedType !== null && requestedType !== type) {
    throw new RestError(restCodes.invalidSchema, `Invalid schema: schema ${schema.id} has type ${type}, not ${requestedType}`);
  }
  return { description: describe(type, schema, subject), writer: schemaWriter(withMessage(schema, fields), context.schemas) };
}

function describe(type: string, schema: StoredSchema | null, subject: string | null): string {
  const version = subject === null ? {} : { subject, schema_version: schema?.version ?? null };
  return JSON.stringify({ type, schema_id: schema?.id, ...version }).slice(1, -1);
}

interface SchemaQuery extends StreamContext {
  readonly fields: DataFields;
  readonly part: RecordPart;
}

async function findSchema(query: SchemaQuery, type: SchemaType): Promise<FoundSchema> {
  const { fields, schemas } = query;
  const [id, text, version] = ['schema_id', 'schema', 'schema_version'].map((name) => fields.get(name));
  if (id !== undefined) return findById(query, wholeIn(id, 'schema_id'));
  if (text !== undefined) {
    const unregistered = { id: 0, type, text: textIn(text), references: [] };
    const subject = await subjectOf(query, unregistered);
    return { schema: await schemas.withText({ subject, type, text: unregistered.text }), subject };
  }
  const subject = await subjectOf(query, null);
  const number = version === undefined ? 'latest' : wholeIn(version, 'schema_version');
  const schema = await schemas.versionOf(subject, number);
  if (schema !== null) return { schema, subject };
  if (number !== 'latest') throw badRequest(`subject ${subject} has no version ${number}`);
  const remedy = 'use "type": "JSON" for data without a schema';
  throw new RestError(restCodes.serialization, `Error serializing message. Subject ${subject} has no schema; ${remedy}`);
}

/** If the request also names a subject or a strategy, the schema must be registered under that subject. */
async function findById(query: SchemaQuery, id: number): Promise<FoundSchema> {
  const { fields, schemas, topic, part } = query;
  const givenSubject = optionalName(fields, 'subject');
  const found = (await schemas.withId(id, givenSubject ?? `${topic}-${part}`)) ?? unknownSchema(id);
  if (givenSubject === null && !fields.has('subject_name_strategy')) return { schema: found, subject: null };
  const subject = await subjectOf(query, found);
  const schema = await schemas.withId(id, subject);
  if (schema !== null && parseSubject(schema.subject ?? '').name === parseSubject(subject).name) return { schema, subject };
  throw new RestError(restCodes.invalidSchema, `Invalid schema: schema ${id} is not registered under the subject ${subject}`);
}

/**
 * Returns the subject that the request's naming strategy selects. `schema` is null if the caller needs the subject in order to
 * find the schema, in which case the strategies that use the record name fail.
 */
async function subjectOf({ fields, topic, part, schemas }: SchemaQuery, schema: StoredSchema | null): Promise<string> {
  const requested = optionalName(fields, 'subject_name_strategy') ?? 'TOPIC_NAME';
  const strategy = strategies.find((one) => one === requested);
  if (strategy === undefined) {
    throw badRequest(`subject_name_strategy is ${shownName(requested)}; use one of ${strategies.join(', ')}`);
  }
  if (strategy === 'TOPIC_NAME') return optionalName(fields, 'subject') ?? `${topic}-${part}`;
  if (schema === null) throw badRequest(`${strategy} takes the subject from the schema; send schema or schema_id, or a subject`);
  const recordName = await schemas.recordNameOf(withMessage(schema, fields));
  return schemas.inContextOf(topic, strategy === 'RECORD_NAME' ? recordName : `${topic}-${recordName}`);
}

function withMessage(schema: StoredSchema, fields: DataFields): StoredSchema {
  const message = optionalName(fields, 'message_name');
  return message === null ? schema : { ...schema, message };
}

function optionalName(fields: DataFields, name: string): string | null {
  const value = fields.get(name);
  return value === undefined ? null : nameIn(value, name);
}

function expectAtMostOne(fields: DataFields, names: readonly string[]): void {
  const given = names.filter((name) => fields.has(name));
  if (given.length > 1) throw badRequest(`${given.join(' and ')} cannot be combined; send only one of them`);
}

function badRequest(message: string): RestError {
  return new RestError(restCodes.badRequest, message);
}

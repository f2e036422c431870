/**
 * Resolves `--value-schema` and `--key-schema`, which accept `latest`, a schema id, a file name or the schema text.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { RecordPart } from '@jackdaw/client';
import type { DataCodec, SchemaType, StoredSchema } from '@jackdaw/schemas';
import { CommandError, UsageError } from '../failure.ts';
import { schemaText } from '../input/valid-text.ts';
import type { NewSchema, StoredSchemas } from './stored-schemas.ts';

export interface SchemaChoice {
  /** The option that supplied the schema, for error messages. */
  readonly option: string;
  readonly text: string;
  /** The value of `--schema-type`. If undefined, the type is inferred from the schema. */
  readonly type: string | undefined;
  /** The Protobuf message to encode. Defaults to the file's first. */
  readonly message?: string | undefined;
  readonly usesAvroJsonEncoding?: boolean;
}

const types: ReadonlyMap<string, SchemaType> = new Map([
  ['avro', 'AVRO'],
  ['json', 'JSON'],
  ['jsonschema', 'JSON'],
  ['protobuf', 'PROTOBUF'],
  ['proto', 'PROTOBUF'],
]);
const avroPrimitives = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];
const avroTypes: readonly unknown[] = [...avroPrimitives, 'record', 'enum', 'array', 'map', 'fixed', 'error'];

/** Returns the codec for the chosen schema, registering the schema first if it is new. */
export async function codecFor(
  schemas: StoredSchemas,
  { topic, part, warn }: { readonly topic: string; readonly part: RecordPart; readonly warn: (text: string) => void },
  choice: SchemaChoice,
): Promise<DataCodec> {
  const { checkNoWriteRules, checkReadersFind, dataCodecOf } = await import('@jackdaw/schemas');
  const subject = `${topic}-${part}`;
  const schema = await schemaFor(schemas, subject, choice);
  if (choice.type !== undefined && isStored(choice) && typeNamed(choice.type) !== schema.type) {
    warn(`--schema-type does not apply to ${choice.option} ${choice.text}, which has the type ${schema.type.toLowerCase()}`);
  }
  // Check that readers will find the schema without the context in this command's registry URL. The gateway, the console and
  // other readers know only the topic.
  const found = await schemas.withId(schema.id, subject, { isWithoutContext: true });
  const problem = checkNoWriteRules(schema) ?? checkReadersFind(schema, found, { topic, part });
  if (problem !== null) throw new CommandError('SCHEMA', `${choice.option}: ${problem}`);
  try {
    const { message, usesAvroJsonEncoding = false } = choice;
    return dataCodecOf({ ...schema, usesAvroJsonEncoding, ...(message !== undefined && { message }) });
  } catch (error) {
    if (!(error instanceof Error) || error.name !== 'InvalidSchemaError') throw error;
    throw new CommandError('SCHEMA', `${choice.option}: ${error.message}`);
  }
}

function isStored({ text }: SchemaChoice): boolean {
  return text === 'latest' || /^\d+$/.test(text);
}

async function schemaFor(schemas: StoredSchemas, subject: string, choice: SchemaChoice): Promise<StoredSchema> {
  const { option, text } = choice;
  if (text === 'latest') {
    const latest = await schemas.latestOf(subject);
    if (latest !== null) return latest;
    throw new CommandError('NO_SCHEMA', `the registry has no subject ${subject}`, { hint: `specify the schema with ${option}` });
  }
  const id = /^\d+$/.test(text) ? Number(text) : await schemas.register(subject, newSchema(choice));
  const schema = await schemas.withId(id, subject);
  if (schema === null) throw new CommandError('NO_SCHEMA', `the registry has no schema with id ${id}`);
  if (isStored(choice)) return schema;
  const { withLatestWriteRules } = await import('@jackdaw/schemas');
  return withLatestWriteRules(schema, await schemas.latestOf(subject));
}

/** Reads a schema from inline text or a file and determines its type. Exported for tests. */
export function newSchema({ option, text, type }: SchemaChoice): NewSchema {
  if (avroPrimitives.includes(text)) return { type: 'AVRO', text: JSON.stringify(text) };
  const isText = /^\s*[[{"]/.test(text) || /[\n;]/.test(text);
  if (!isText && !existsSync(text)) {
    throw new UsageError(`${option}: file not found: ${text}`, 'expected latest, an id, a file or an inline schema');
  }
  const schema = isText ? text : schemaText(readFileSync(text), text);
  return { type: type === undefined ? typeOf(schema, isText ? '' : text) : typeNamed(type), text: schema };
}

function typeNamed(type: string): SchemaType {
  const known = types.get(type.toLowerCase());
  if (known !== undefined) return known;
  throw new UsageError(`--schema-type: unknown type "${type}"`, 'one of avro, json, protobuf');
}

/**
 * Infers the schema type. A type such as "string" is valid in both Avro and JSON Schema, and counts as Avro unless JSON Schema
 * keywords are present.
 */
function typeOf(schema: string, file: string): SchemaType {
  if (file.endsWith('.proto')) return 'PROTOBUF';
  if (file.endsWith('.avsc')) return 'AVRO';
  let json: unknown;
  try {
    json = JSON.parse(schema);
  } catch {
    return 'PROTOBUF';
  }
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return 'AVRO';
  const isJsonSchema = '$schema' in json || '$id' in json || 'properties' in json || !('type' in json);
  return !isJsonSchema && avroTypes.includes(Reflect.get(json, 'type')) ? 'AVRO' : 'JSON';
}

/**
 * Encodes the JSON input of `produce` with a registry schema.
 */
import { isUtf8 } from 'node:buffer';
import { utf8Decode } from '@jackdaw/base';
import type { RecordPart } from '@jackdaw/client';
import type { DataCodec } from '@jackdaw/schemas';
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import { registryOf } from './registry-client.ts';
import { codecFor, type SchemaChoice } from './schema-choice.ts';
import { StoredSchemas } from './stored-schemas.ts';

export interface SchemaArguments {
  readonly 'schema-registry': string | undefined;
  readonly 'schema-type': string | undefined;
  readonly 'key-schema': string | undefined;
  readonly 'value-schema': string | undefined;
  readonly 'key-message': string | undefined;
  readonly 'value-message': string | undefined;
  readonly 'avro-json-encoding': boolean;
}

/** Fills in missing schema options from `--property`, like kafka-avro-console-producer. */
export function schemaArguments(args: SchemaArguments, properties: ReadonlyMap<string, string>): SchemaArguments {
  const ofPart = (part: 'key' | 'value'): string | undefined => {
    const names = ['schema', 'schema.file', 'schema.id'].map((name) => `${part}.${name}`).filter((name) => properties.has(name));
    const [first, second] = args[`${part}-schema`] === undefined ? names : [`--${part}-schema`, ...names];
    if (second !== undefined) throw new UsageError(`${first} and ${second} both name the ${part}'s schema`, 'remove one of them');
    return args[`${part}-schema`] ?? properties.get(first ?? '');
  };
  return {
    'schema-registry': args['schema-registry'] ?? properties.get('schema.registry.url'),
    'schema-type': args['schema-type'],
    'key-schema': ofPart('key'),
    'value-schema': ofPart('value'),
    'key-message': args['key-message'],
    'value-message': args['value-message'],
    'avro-json-encoding': args['avro-json-encoding'],
  };
}

/** The property names that {@link schemaArguments} reads. */
export const schemaProperties = [
  'schema.registry.url',
  ...['key', 'value'].flatMap((part) => ['schema', 'schema.file', 'schema.id'].map((name) => `${part}.${name}`)),
];

type Data = string | Uint8Array | null | undefined;

interface InputRecord {
  readonly key: Data;
  readonly value: Data;
  readonly headers: readonly { readonly key: string }[];
}

/** Encodes a record's key and value. Throws a UsageError that names the field that does not match the schema. */
export type Encode = <T extends InputRecord>(record: T) => T;

const allocatePooled = (sizeBytes: number): Buffer => Buffer.allocUnsafe(sizeBytes);

/** Returns the record encoder, or null if no schema was specified. */
export async function schemaEncoder(context: Context, topic: string, args: SchemaArguments): Promise<Encode | null> {
  const usesAvroJsonEncoding = args['avro-json-encoding'];
  const choices = (['key', 'value'] as const).map((part): SchemaChoice | null => {
    const text = args[`${part}-schema`];
    const message = args[`${part}-message`];
    if (text !== undefined) return { option: `--${part}-schema`, text, type: args['schema-type'], message, usesAvroJsonEncoding };
    if (message !== undefined) throw new UsageError(`--${part}-message needs --${part}-schema`);
    return null;
  });
  if (choices.every((choice) => choice === null)) {
    if (usesAvroJsonEncoding) throw new UsageError('--avro-json-encoding needs --key-schema or --value-schema');
    return null;
  }
  const schemas = new StoredSchemas(await registryOf(context, args['schema-registry']));
  const warn = (text: string): void => context.out.warn(text);
  const codecs: (DataCodec | null)[] = [];
  for (const [i, choice] of choices.entries()) {
    codecs.push(choice === null ? null : await codecFor(schemas, { topic, part: i === 0 ? 'key' : 'value', warn }, choice));
  }
  const { checkNoSchemaHeader, parseExactJson } = await import('@jackdaw/schemas');
  const encode = (codec: DataCodec | null | undefined, part: RecordPart, record: InputRecord): Data => {
    const data = record[part];
    if (codec === null || codec === undefined || data === null || data === undefined) return data;
    const problem = checkNoSchemaHeader(record.headers, part);
    if (problem !== null) throw new UsageError(problem);
    if (typeof data !== 'string' && !isUtf8(data)) {
      throw new UsageError(`the ${part} is not valid UTF-8`, 'convert the input to UTF-8, for example with iconv');
    }
    try {
      return codec.encode(parseExactJson(typeof data === 'string' ? data.toWellFormed() : utf8Decode(data)), allocatePooled);
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'InvalidDataError') throw error;
      throw new UsageError(`the ${part} does not match its schema: ${error.message}`);
    }
  };
  const [ofKeys, ofValues] = codecs;
  return (record) => ({
    ...record,
    key: encode(ofKeys, 'key', record),
    value: encode(ofValues, 'value', record),
  });
}

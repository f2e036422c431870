/**
 * Reads a schema from a file or standard input, together with its type and references.
 */
import { readFileSync } from 'node:fs';
import { extname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { Argv } from 'yargs';
import type { Context } from '../command.ts';
import { UsageError } from '../failure.ts';
import { schemaText } from '../input/valid-text.ts';
import { flag, repeated, text } from '../input/options.ts';
import { registryOption } from './registry-client.ts';

/** Adds the arguments shared by the commands that submit a schema for a subject. */
export function withSchema<T>(yargs: Argv<T>): Argv<T & SubjectSchemaArguments> {
  return yargs
    .positional('subject', { type: 'string', demandOption: true, describe: 'The subject, such as orders-value' })
    .positional('file', { type: 'string', describe: 'The schema file; default standard input' })
    .option('type', text('type', 'avro, json or protobuf; the default is inferred from the file name, or is avro'))
    .option('reference', repeated('A schema reference, as name=subject:version'))
    .option('normalize', flag('Normalize the schema before comparing and storing it'))
    .option('schema-registry', registryOption);
}

export interface SchemaArguments {
  readonly file: string | undefined;
  readonly type: string | undefined;
  readonly reference: readonly string[] | undefined;
}

export interface SubjectSchemaArguments extends SchemaArguments {
  readonly subject: string;
  readonly normalize: boolean | undefined;
  readonly 'schema-registry': string | undefined;
}

/** A schema in the registry's request format. */
export interface SentSchema {
  readonly schema: string;
  readonly schemaType: string;
  readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

export const schemaTypes: ReadonlyMap<string, string> = new Map([
  ['avro', 'AVRO'],
  ['json', 'JSON'],
  ['protobuf', 'PROTOBUF'],
]);
const typesByExtension: ReadonlyMap<string, string> = new Map([
  ['.avsc', 'AVRO'],
  ['.json', 'JSON'],
  ['.proto', 'PROTOBUF'],
]);

export async function readSchema({ file, type, reference = [] }: SchemaArguments, context: Context): Promise<SentSchema> {
  // yargs parses a lone dash as an empty string.
  const isFile = file !== undefined && file !== '' && file !== '-';
  if (!isFile && context.stdin.isTTY) {
    throw new UsageError('no schema specified: pass a file, or pipe one to standard input', 'for example order.avsc');
  }
  const schemaType = type === undefined ? (typeOfFile(file ?? '') ?? 'AVRO') : typeNamed(type);
  const schema = isFile ? readSchemaFile(file) : schemaText(await buffer(context.stdin), 'standard input');
  if (schema.trim() === '') throw new UsageError(`${isFile ? file : 'standard input'} is empty`);
  return { schema, schemaType, references: reference.map(referenceIn) };
}

export function typeOfFile(file: string): string | undefined {
  return typesByExtension.get(extname(file).toLowerCase());
}

function typeNamed(name: string): string {
  const type = schemaTypes.get(name.toLowerCase());
  if (type !== undefined) return type;
  throw new UsageError(`--type: unknown type "${name}"`, `one of ${[...schemaTypes.keys()].join(', ')}`);
}

function referenceIn(given: string): SentSchema['references'][number] {
  const [, name, subject, version] = /^([^=]+)=(.+):(\d+)$/.exec(given) ?? [];
  if (name !== undefined && subject !== undefined) return { name, subject, version: Number(version) };
  throw new UsageError(`--reference: "${given}" is not name=subject:version`, 'such as com.example.Address=address-value:1');
}

export function readSchemaFile(file: string): string {
  try {
    return schemaText(readFileSync(file), file);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${file} cannot be read: ${error instanceof Error ? error.message : String(error)}`);
  }
}

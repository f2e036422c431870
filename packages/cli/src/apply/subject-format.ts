/** The `subjects` section of a file, and the schema files that it names. */
import { dirname, isAbsolute, join } from 'node:path';
import { int32Max } from '@jackdaw/protocol';
import { normalSubject } from '@jackdaw/schemas';
import { UsageError } from '../failure.ts';
import { expectLevel, levels } from '../schema/compatibility.ts';
import { readSchemaFile, schemaTypes, typeOfFile } from '../schema/schema-file.ts';
import type { Location } from './problems.ts';
import { atKey, boolean, converted, integer, KeyError, list, map, name, oneOf, scalar } from './shapes.ts';
import type { Located, Shape, ValueOf } from './shapes.ts';

export interface DeclaredSubject extends Located {
  readonly name: string;
  /** In upper case, as the registry has it. */
  readonly compatibility: string | undefined;
  /** The oldest comes first. */
  readonly versions: readonly DeclaredVersion[];
}

export interface DeclaredVersion {
  readonly at: Location;
  /** Undefined if the schema is written in the YAML file. */
  readonly file: string | undefined;
  readonly schema: string;
  readonly schemaType: string;
  readonly references: readonly DeclaredReference[];
  readonly isForced: boolean;
}

export type DeclaredReference = ValueOf<typeof reference>;

const positive = { min: 1, max: int32Max };

const reference = map(
  {
    description: 'A schema that this one uses. By default, it is the newest version of the subject.',
    required: ['name', 'subject'],
  },
  {
    name: name('The name in the schema: an Avro type, a Protobuf import or a $ref.'),
    subject: name('The subject that has the schema.'),
    version: integer('A version number of the registry.', positive),
    position: integer(
      "An item of the subject's versions in these files, counted from 1. It is the same on every cluster.",
      positive,
    ),
  },
);

const versionFields = {
  file: name('The path of an .avsc, .json or .proto file, relative to this file.'),
  schema: name('The text of the schema, instead of a file.'),
  type: oneOf("The default is inferred from the file's name, or is avro.", [...schemaTypes.keys()]),
  references: list('The schemas that this one uses.', reference),
  force: boolean('Registers the schema without a compatibility check.'),
};

const version = map({ description: 'A version of the subject.' }, versionFields);

const subject = map(
  { description: 'A subject of the schema registry, with either one schema or a list of versions.', required: ['name'] },
  {
    name: name('The subject, such as orders-value.'),
    compatibility: scalar(
      { description: 'The compatibility level.', enum: levels.flatMap((one) => [one, one.toUpperCase()]) },
      expectLevel,
    ),
    ...versionFields,
    versions: list('The versions, from the oldest to the newest.', converted(version, readVersion)),
  },
);

export const subjectShape: Shape<DeclaredSubject> = converted(subject, (given) => {
  const misplaced = Object.keys(versionFields).find((key) => given.keys.has(key));
  if (given.versions !== undefined && misplaced !== undefined)
    throw new KeyError(given, misplaced, {
      message: `${misplaced} cannot be combined with versions`,
      hint: 'move it into a version',
    });
  const versions = given.versions ?? [readVersion(given)];
  if (versions.length === 0) throw new KeyError(given, 'versions', { message: 'versions is an empty list' });
  // If such a reference followed the newest version, a change there would register the whole history again.
  const floating = versions
    .slice(0, -1)
    .flatMap(({ references }) => references)
    .find((one) => one.version === undefined && one.position === undefined);
  if (floating !== undefined) {
    const message = `the reference ${floating.name} belongs to an earlier version, so it needs a position or a version`;
    throw new KeyError(floating, 'name', { message });
  }
  return { at: given.at, keys: given.keys, name: normalSubject(given.name), compatibility: given.compatibility, versions };
});

function readVersion(given: ValueOf<typeof version>): DeclaredVersion {
  const { file, schema, references = [], force = false } = given;
  if ((file === undefined) === (schema === undefined)) throw new UsageError('a schema needs either file or schema');
  const both = references.find((one) => one.version !== undefined && one.position !== undefined);
  if (both !== undefined) throw new KeyError(both, 'position', { message: 'position cannot be combined with version' });
  return {
    at: given.keys.get(file === undefined ? 'schema' : 'file') ?? given.at,
    file,
    schema: file === undefined ? (schema ?? '') : atKey(given, 'file', () => readBeside(given.at.file, file)),
    schemaType: schemaTypes.get(given.type ?? '') ?? typeOfFile(file ?? '') ?? 'AVRO',
    references,
    isForced: force,
  };
}

/** Reads only schema files, because a parser's error could quote any other file of a CI machine in the plan of a pull request. */
function readBeside(yamlFile: string, file: string): string {
  if (typeOfFile(file) === undefined) throw new UsageError(`${file} is not an .avsc, .json or .proto file`);
  const path = isAbsolute(file) ? file : join(dirname(yamlFile), file);
  const text = readSchemaFile(path);
  if (text.trim() === '') throw new UsageError(`${path} is empty`);
  return text;
}

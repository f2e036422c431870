/** Checks that the competing versions of an Avro schema's references agree on the encoding of its types. */
import { typesDefinedIn } from '../avro/avro-format.ts';
import { describeLogicalType } from '../avro/logical-types.ts';
import type { AvroSchema, NamedType } from '../avro/schema.ts';
import type { ReferencedVersion } from '../format.ts';
import { expectSameEncodings } from './competing-definitions.ts';

/** Throws an InvalidSchemaError if `versions` disagree on a type that `schema` uses. Plain JSON depends on logical types too. */
export function expectOneAvroEncoding(schema: AvroSchema, versions: readonly ReferencedVersion[], isPlain: boolean): void {
  if (versions.length === 0) return;
  const used = namesUsedBy(schema);
  expectSameEncodings(versions, ({ text }) =>
    [...typesDefinedIn(text)]
      .filter(({ name }) => used.has(name.full))
      .map((type) => ({ label: `the type ${type.name.full}`, encoding: JSON.stringify(encodingOf(type, isPlain)) })),
  );
}

function namesUsedBy(root: AvroSchema): Set<string> {
  const names = new Set<string>();
  const schemas = new Set([root]);
  // Types that this loop adds to `schemas` are visited too.
  for (const schema of schemas) {
    if ('name' in schema) names.add(schema.name.full);
    if (schema.type === 'record') for (const field of schema.fields) schemas.add(field.schema);
    else if (schema.type === 'union') for (const branch of schema.branches) schemas.add(branch);
    else if ('element' in schema) schemas.add(schema.element);
  }
  return names;
}

/** Returns the parts of a definition that determine how its values convert. Nested named types are compared separately. */
function encodingOf(type: NamedType, isPlain: boolean): unknown {
  if (type.type === 'record') return { fields: type.fields.map(({ name, schema }) => [name, outlineOf(schema, isPlain)]) };
  if (type.type === 'enum') return { symbols: type.symbols };
  return { size: type.size, logicalType: isPlain ? describeLogicalType(type) : null };
}

function outlineOf(schema: AvroSchema, isPlain: boolean): unknown {
  if (schema.type === 'reference') return schema.fullName;
  if (schema.type === 'union') return schema.branches.map((branch) => outlineOf(branch, isPlain));
  if ('element' in schema) return { [schema.type]: outlineOf(schema.element, isPlain) };
  return 'name' in schema ? schema.name.full : [schema.type, isPlain ? describeLogicalType(schema) : null];
}

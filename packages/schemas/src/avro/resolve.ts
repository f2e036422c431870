/**
 * Replaces forward references with their types, and validates the defaults again now that all types are known.
 *
 * A default may instantiate a record that refers back to the enclosing record, but not the enclosing record itself, which would
 * recurse forever. The outcome depends on the order in which records are completed, so this follows the order of Java's
 * `SchemaResolver`.
 */
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { isValidDefault } from './defaults.ts';
import { excerpt } from './names.ts';
import type { ParseContext } from './parse.ts';
import type { AvroSchema, NamedType, RecordType, Reference } from './schema.ts';

/** Resolves all references, and returns `root` or the type that it refers to. */
export function resolve(root: AvroSchema, context: ParseContext): AvroSchema {
  for (const type of context.types.values()) visit(type, context);
  visit(root, context);
  for (const { reference, put } of context.links) put(typeOf(reference, context));
  context.links.length = 0;
  if (root.type === 'reference') return typeOf(root, context);
  return 'name' in root ? (context.types.get(root.name.full) ?? root) : root;
}

function typeOf({ fullName }: Reference, { types }: ParseContext): NamedType {
  const type = types.get(fullName);
  if (type === undefined) throw new InvalidSchemaError(`the type ${excerpt(fullName)} is not defined`);
  return type;
}

function visit(schema: AvroSchema, context: ParseContext): void {
  context.budget.enter();
  if (schema.type === 'record') visitRecord(schema, context);
  else if (schema.type === 'union') for (const branch of schema.branches) visit(branch, context);
  else if ('element' in schema) visit(schema.element, context);
  else if (schema.type === 'reference') {
    const type = typeOf(schema, context);
    if (!context.entered.has(type)) visit(type, context);
  }
  context.budget.leave();
}

function visitRecord(record: RecordType, context: ParseContext): void {
  const { entered, complete } = context;
  if (complete.has(record)) return;
  entered.add(record);
  for (const { schema } of record.fields) visit(schema, context);
  // A recursive reference may already have completed this record.
  if (complete.has(record)) return;
  if (context.checksDefaults) checkDefaults(record, context);
  complete.add(record);
}

function checkDefaults(record: RecordType, context: ParseContext): void {
  const fieldName = (name: string) => excerpt(`${record.name.full}.${name}`);
  for (const { name, schema, defaultValue } of record.fields) {
    if (defaultValue === undefined) continue;
    const onRecord = (filled: RecordType) => {
      if (!context.complete.has(filled))
        throw new InvalidSchemaError(`the default of ${fieldName(name)} is infinitely recursive`);
    };
    const isValid = isValidDefault(schema, defaultValue, {
      budget: context.budget,
      typeOf: (reference) => typeOf(reference, context),
      onRecord,
    });
    if (!isValid) throw new InvalidSchemaError(`the default of ${fieldName(name)} does not match its type`);
  }
}

/**
 * Checks that a record would be stored as its schema demands, and that readers would decode it with that schema. The gateway, the
 * console and the CLI apply these checks before they produce. Each returns an error message, or null.
 */
import { abridged } from '@jackdaw/base';
import { isSameSchema, type StoredSchema } from './data-codec.ts';

/**
 * Returns an error message unless readers of the topic would resolve the schema's id to the same schema. A record carries only
 * the id, and another context can have a different schema with that id. `found` is the result of looking up the id as readers do,
 * under the topic's subject.
 */
export function checkReadersFind(
  schema: StoredSchema,
  found: StoredSchema | null,
  { topic, part }: { readonly topic: string; readonly part: 'key' | 'value' },
): string | null {
  if (found !== null && isSameSchema(found, schema)) return null;
  return (
    `readers of topic ${topic} would find ${found === null ? 'no' : 'another'} schema under id ${schema.id}, ` +
    `because ids are unique only within a context. Register the schema under the subject ${topic}-${part} ` +
    'in the default context, or in the one that confluent.schema.validation.context.name names'
  );
}

/** Skipping a rule would store a field in the clear that should be encrypted, or a value that the rule forbids. */
export function checkNoWriteRules({ writeRules }: StoredSchema): string | null {
  if (writeRules === undefined) return null;
  return (
    `the schema has rules that must run on every write, and Jackdaw cannot execute them: ${abridged(writeRules)}. ` +
    "Produce with a serializer that executes rules, such as Confluent's, or register a version in which they are disabled"
  );
}

/** Readers prefer a schema header to the id that precedes the data, and would then decode that id as data. */
export function checkNoSchemaHeader(headers: readonly { readonly key: string }[], part: 'key' | 'value'): string | null {
  const name = `__${part}_schema_id`;
  if (!headers.some(({ key }) => key === name)) return null;
  return `the header ${name} would override the schema that the ${part} is serialized with; remove the header`;
}

/**
 * Checks that a record would be stored as its schema demands, and that readers would decode it with that schema. The gateway, the
 * console and the CLI apply these checks before they produce. Each returns an error message, or null.
 */
import { abridged } from '@jackdaw/base';
import { isSameSchema, type StoredSchema, type WriteRule } from './data-codec.ts';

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
export function checkNoWriteRules({ id, writeRules, latestWriteRules }: StoredSchema): string | null {
  if (writeRules === undefined) {
    if (latestWriteRules === undefined) return null;
    return (
      "the subject's latest version has rules that must run on every write, and Jackdaw cannot execute them: " +
      `${rulesText(latestWriteRules)}. Produce with a serializer that executes rules, such as Confluent's. ` +
      `To store the data without them, unencrypted, choose the older version by its schema id, ${id}`
    );
  }
  return (
    `the schema has rules that must run on every write, and Jackdaw cannot execute them: ${rulesText(writeRules)}. ` +
    "Produce with a serializer that executes rules, such as Confluent's, or register a version in which they are disabled"
  );
}

/**
 * Adds the rules of the subject's latest version to a schema that a writer gave as text. The registry resolves a known text to an
 * older version, which would evade the rules that were added since. If the latest version has another schema, only its encryption
 * counts, because its other rules are written for its own fields.
 */
export function withLatestWriteRules(schema: StoredSchema, latest: StoredSchema | null): StoredSchema {
  if (latest?.writeRules === undefined) return schema;
  const isSame = isSameSchema(schema, latest);
  const latestWriteRules = latest.writeRules.filter(({ type }) => isSame || type.startsWith('ENCRYPT'));
  return latestWriteRules.length === 0 ? schema : { ...schema, latestWriteRules };
}

function rulesText(rules: readonly WriteRule[]): string {
  return abridged(rules.map(({ name, type }) => `${name} (${type})`));
}

/** Readers prefer a schema header to the id that precedes the data, and would then decode that id as data. */
export function checkNoSchemaHeader(headers: readonly { readonly key: string }[], part: 'key' | 'value'): string | null {
  const name = `__${part}_schema_id`;
  if (!headers.some(({ key }) => key === name)) return null;
  return `the header ${name} would override the schema that the ${part} is serialized with; remove the header`;
}

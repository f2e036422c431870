/**
 * Finds the schema that a record may be decoded with. A schema id alone proves nothing: the record may have been imported from a
 * cluster with other ids, or may be plain data that starts with a zero byte. So the schema must belong to the record's topic, or
 * to a topic that the record came from.
 */
import { anySchemaOrigin, schemaOriginKey } from '@jackdaw/metadata';
import type { RecordPart, SchemaName } from './schema-frame.ts';

export interface SchemaLookups<Schema> {
  /** Returns null if the id or GUID is not registered. */
  withId(id: number | string, subject: string): Promise<Schema | null>;
  /** Returns the result of `schemaOriginOf` for the topic's configs. */
  originOf(topic: string, part: RecordPart): string | null | Promise<string | null>;
}

export type RecordSchema<Schema> =
  /** A `foreign` schema has the record's id, but is registered only under other subjects. */
  { readonly kind: 'own' | 'foreign'; readonly schema: Schema } | { readonly kind: 'unknown' };

/** An origin can have an origin itself, as when a dead letter comes from a retry topic. */
const maxTopics = 8;

export async function findRecordSchema<Schema extends { readonly id: number; readonly isForeign?: true }>(
  { schema: id, topic: ownTopic, part, origins }: SchemaName,
  lookups: SchemaLookups<Schema>,
): Promise<RecordSchema<Schema>> {
  let foreign: Schema | null = null;
  const topics = new Set([ownTopic, ...origins]);
  // Topics that this loop adds to `topics` are visited too.
  for (const topic of topics) {
    const schema = await lookups.withId(id, `${topic}-${part}`);
    if (schema !== null && schema.isForeign !== true) return { kind: 'own', schema };
    foreign ??= schema;
    const origin = await lookups.originOf(topic, part);
    if (origin !== anySchemaOrigin) {
      if (origin !== null && topics.size < maxTopics) topics.add(origin);
    } else if (schema !== null) return { kind: 'own', schema };
  }
  return foreign === null ? { kind: 'unknown' } : { kind: 'foreign', schema: foreign };
}

/** Explains why a record with a foreign schema is not decoded, for readers that have no option of their own to decode it. */
export function foreignSchemaText({ schema, topic, part }: SchemaName): string {
  return (
    `schema ${schema} is not registered under the subject ${topic}-${part}; if it is the right schema, set the topic config ` +
    `${schemaOriginKey} to the topic that the records came from, or to ${anySchemaOrigin} for all subjects`
  );
}

/**
 * Decides whether a record's schema is registered for its topic. It starts from the schema that readers would find, so a record
 * is never accepted on account of one schema and then decoded with another.
 */
import {
  idsOfContent,
  InvalidSchemaError,
  parseSubject,
  RegistryError,
  usesOf,
  type RegistryState,
  type SchemaVersion,
} from '@jackdaw/schemas';
import { aliasesIn } from './aliases.ts';
import type { Caller } from './host.ts';
import { matchRecord } from './stored-schema.ts';
import type { LookupScope } from './topic-context.ts';

/** An id is ambiguous if the topic's subject has it in several contexts, for different schemas. */
export type SchemaStatus = 'registered' | 'unregistered' | 'ambiguous';

export interface TopicSubjects {
  /** `TOPIC-key` or `TOPIC-value`. */
  readonly subject: string;
  /** Under a record name strategy, the text that precedes the record name in a subject. Null under TopicNameStrategy. */
  readonly recordPrefix: string | null;
}

const broker: Caller = { may: () => true };
const recordNames = new WeakMap<SchemaVersion['content'], ReadonlySet<string>>();

/** Soft-deleted versions count as registered, and so do the versions of a matching alias's target. */
export function schemaStatusOf(
  state: RegistryState,
  schema: number | string,
  scope: LookupScope,
  { subject: topicSubject, recordPrefix }: TopicSubjects,
): SchemaStatus {
  const versions = versionsFound(state, schema, scope);
  if (versions === 'ambiguous') return versions;
  const [first] = versions;
  if (first === undefined) return 'unregistered';
  const matchesName = (name: string): boolean =>
    recordPrefix === null
      ? name === topicSubject
      : name.startsWith(recordPrefix) && recordNamesOf(state, first).has(name.slice(recordPrefix.length));
  const belongsToTopic = (subject: string): boolean => {
    const { context, name } = parseSubject(subject);
    return matchesName(name) && (scope.topicContext === null || context === scope.topicContext);
  };
  if (versions.some(({ subject }) => belongsToTopic(subject))) return 'registered';
  const targets = new Set<string>();
  for (const { alias, target } of aliasesIn(state)) if (belongsToTopic(alias)) targets.add(target);
  return versions.some(({ subject }) => targets.has(subject)) ? 'registered' : 'unregistered';
}

/** Throws a `WorkNeededError` if the schema is too large to parse on the event loop. */
function recordNamesOf(state: RegistryState, version: SchemaVersion): ReadonlySet<string> {
  let names = recordNames.get(version.content);
  if (names !== undefined) return names;
  try {
    names = new Set(JSON.parse(state.schemas.ofVersion(version).recordNames?.() ?? '[]') as string[]);
  } catch (error) {
    if (error instanceof RegistryError || error instanceof InvalidSchemaError) return new Set();
    throw error;
  }
  recordNames.set(version.content, names);
  return names;
}

/** Returns all versions of the schema that readers would find. */
function versionsFound(
  state: RegistryState,
  schema: number | string,
  scope: LookupScope,
): readonly SchemaVersion[] | 'ambiguous' {
  try {
    const found = matchRecord(state, schema, scope, broker)?.version;
    if (found === undefined) return [];
    if (typeof schema === 'number') return usesOf(state, found, 'with');
    // A schema with references can mean something different in each context, so only its versions in the context where it was
    // found count. Without references, a GUID denotes the same schema everywhere, so the versions in all contexts count.
    if (found.content.references.length > 0) return usesOf(state, found, 'with');
    return idsOfContent(state, found.content).flatMap(({ context, id }) => state.withId(context, id));
  } catch (error) {
    if (error instanceof RegistryError) return 'ambiguous';
    throw error;
  }
}

/**
 * Resolves a schema and its references, for serializing and deserializing records.
 */
import {
  aliasTarget,
  idsOfGuid,
  normalSubject,
  versionWithId,
  type RegistryState,
  type SchemaType,
  type SchemaVersion,
  type StoredSchema,
} from '@jackdaw/schemas';
import { expectReadableReferences, readableVersion } from './authorization.ts';
import type { Caller } from './host.ts';

/** Returns null if `version` is null. Throws a `ForbiddenError` unless the caller may read the schema and all its references. */
export function storedSchemaOf(state: RegistryState, version: SchemaVersion | null, caller: Caller): StoredSchema | null {
  if (version === null) return null;
  const { id, subject, version: number, content } = readableVersion(state, version, caller);
  expectReadableReferences(state, { subject, references: content.references }, caller);
  const references = state.schemas.flatten(subject, content.references);
  return { id, type: content.type as SchemaType, text: content.text, ...references, subject, version: number };
}

/** Looks up an id as `GET /schemas/ids/ID?subject=` does. A schema of an alias's target is reported under the alias. */
export function schemaWithId(state: RegistryState, id: number, subject: string, caller: Caller): StoredSchema | null {
  const target = subject !== '' && caller.may('read', subject) ? aliasTarget(state, subject) : null;
  const schema = storedSchemaOf(state, versionWithId(state, id, target ?? subject), caller);
  return schema?.subject === target ? { ...schema, subject } : schema;
}

/** A GUID can be registered in several contexts. Prefers a version that the caller may read. */
export function versionWithGuid(state: RegistryState, guid: string, caller: Caller): SchemaVersion | null {
  const versions = idsOfGuid(state, guid).ids.flatMap(({ context, id }) => state.withId(context, id));
  return versions.find(({ subject }) => caller.may('read', subject)) ?? versions[0] ?? null;
}

export function undeletedVersion(state: RegistryState, subject: string, version: number | 'latest'): SchemaVersion | null {
  const name = normalSubject(subject);
  const found = version === 'latest' ? state.latest(name) : state.version(name, version);
  return found === null || found.isDeleted ? null : found;
}

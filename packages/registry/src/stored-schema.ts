/**
 * Resolves a schema and its references, for serializing and deserializing records.
 */
import type { RegistryState, SchemaType, SchemaVersion, StoredSchema } from '@jackdaw/schemas';
import { expectReadableReferences, readableVersion } from './authorization.ts';
import type { Caller } from './host.ts';

/** Returns null if `version` is null. Throws a `ForbiddenError` unless the caller may read the schema and all its references. */
export function storedSchemaOf(state: RegistryState, version: SchemaVersion | null, caller: Caller): StoredSchema | null {
  if (version === null) return null;
  const { id, subject, content } = readableVersion(state, version, caller);
  expectReadableReferences(state, { subject, references: content.references }, caller);
  const references = Array.from(state.schemas.importsOf(subject, content.references), ([name, text]) => ({ name, text }));
  return { id, type: content.type as SchemaType, text: content.text, references };
}

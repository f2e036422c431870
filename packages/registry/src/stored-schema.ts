/**
 * Resolves a schema and its references, for serializing and deserializing records. The gateway and the console call these
 * functions in-process, and the CLI through `withReferences=true`, so all three get the same result.
 */
import {
  aliasTarget,
  defaultContext,
  expectSameSchema,
  idsOfContent,
  inAnyContext,
  normalSubject,
  onlyInContexts,
  parseSubject,
  registryErrors,
  subjectIn,
  versionWithId,
  writeRulesField,
  type RegistryState,
  type SchemaType,
  type SchemaVersion,
  type StoredSchema,
} from '@jackdaw/schemas';
import { expectReadableReferences, readableVersion } from './authorization.ts';
import type { Caller } from './host.ts';
import type { LookupScope } from './topic-context.ts';

export interface Match {
  readonly version: SchemaVersion;
  /**
   * True if the lookup found the version under another subject than the requested one. A later registration under the requested
   * subject could then change the lookup's result.
   */
  readonly isFallback: boolean;
  /** True if nothing but its id or GUID connects the version with the requested subject, so it may be the wrong schema. */
  readonly isForeign: boolean;
}

/** Throws a `ForbiddenError` unless the caller may read the schema and all its references. */
export function storedSchemaOf(state: RegistryState, { version, isFallback, isForeign }: Match, caller: Caller): StoredSchema {
  const { id, subject, version: number, content } = readableVersion(state, version, caller);
  expectReadableReferences(state, { subject, references: content.references }, caller);
  const references = state.schemas.flatten({ subject, type: content.type, references: content.references });
  const type = content.type as SchemaType;
  return {
    id,
    type,
    text: content.text,
    ...references,
    ...writeRulesField(content.ruleSet),
    subject,
    version: number,
    ...(isFallback && { isFallback }),
    ...(isForeign && { isForeign }),
  };
}

/** Looks up an id or a GUID as the REST API does with `?subject=`. A schema of an alias's target is reported under the alias. */
export function schemaWithId(state: RegistryState, id: number | string, scope: LookupScope, caller: Caller): StoredSchema | null {
  const match = matchRecord(state, id, scope, caller);
  const schema = match === null ? null : storedSchemaOf(state, match, caller);
  return schema?.subject === targetOf(state, scope, caller) ? { ...schema, subject: scope.subject } : schema;
}

/** Finds the schema that a record names, following the subject's alias. */
export function matchRecord(state: RegistryState, id: number | string, scope: LookupScope, caller: Caller): Match | null {
  const subject = targetOf(state, scope, caller) ?? scope.subject;
  return typeof id === 'number' ? matchId(state, id, { ...scope, subject }) : matchGuid(state, id, subject, caller);
}

function targetOf(state: RegistryState, { subject }: LookupScope, caller: Caller): string | null {
  return subject !== '' && caller.may('read', subject) ? aliasTarget(state, subject) : null;
}

export function matchId(state: RegistryState, id: number, { subject, topicContext }: LookupScope): Match | null {
  const version = versionWithId(state, id, subject) ?? (topicContext === null ? undefined : state.withId(topicContext, id)[0]);
  return version === undefined ? null : matchOf(state, version, subject);
}

/**
 * Finds a version of the schema with this GUID, or returns null.
 *
 * A GUID covers the names of a schema's references but not their contents, so a schema with references can differ between
 * contexts. For such a schema, the subject in `scope` selects the context, and the lookup throws if that subject leaves several
 * contexts with different schemas. Among the remaining versions, one that the caller may read is preferred.
 */
export function matchGuid(state: RegistryState, guid: string, scope: string, caller: Caller): Match | null {
  const content = contentWithGuid(state, guid, scope, caller);
  if (content === null) return null;
  const ids = idsOfContent(state, content);
  const hasReferences = content.references.length > 0;
  const { context: ownContext, name } = parseSubject(scope);
  const ofSubject = (subject: string): SchemaVersion | null =>
    state.versions(subject).findLast((version) => version.content === content) ?? null;
  const ofAnySubject = (): SchemaVersion | null => {
    const inScope = hasReferences ? ids.filter(({ context }) => context === ownContext) : [];
    if (hasReferences && inScope.length === 0 && name !== '') {
      const candidates = ids.flatMap(({ context, id }) => state.withId(context, id).slice(0, 1));
      expectSameSchema(state, candidates, `Schema ${guid}`);
    }
    const versions = (inScope.length > 0 ? inScope : ids).flatMap(({ context, id }) => state.withId(context, id));
    return versions.find(({ subject }) => caller.may('read', subject)) ?? versions[0] ?? null;
  };
  const elsewhere = (): SchemaVersion | null =>
    ownContext === defaultContext ? onlyInContexts(state, guid, name, ofSubject) : null;
  const version = (hasReferences ? (ofSubject(scope) ?? elsewhere()) : null) ?? ofAnySubject();
  if (version === null) return null;
  // Without references, the GUID alone determines the schema.
  return hasReferences ? matchOf(state, version, scope) : { version, isFallback: false, isForeign: false };
}

/** Chooses among the schemas that share a GUID: the subject's, or else one that the caller may read. */
function contentWithGuid(state: RegistryState, guid: string, scope: string, caller: Caller): SchemaVersion['content'] | null {
  const all = state.contents.withGuid(guid.toLowerCase());
  if (all.length < 2) return all[0] ?? null;
  const ofSubject = (subject: string): typeof all | null => {
    const contents = new Set(state.versions(subject).map(({ content }) => content));
    const found = all.filter((content) => contents.has(content));
    return found.length === 0 ? null : found;
  };
  const isReadable = (content: SchemaVersion['content']): boolean =>
    idsOfContent(state, content).some(({ context, id }) =>
      state.withId(context, id).some(({ subject }) => caller.may('read', subject)),
    );
  const [first, other] = inAnyContext(state, scope, ofSubject) ?? all.filter(isReadable);
  if (other === undefined || parseSubject(scope).name === '') return first ?? all[0] ?? null;
  throw registryErrors.notPermitted(
    `Schema ${guid} is ambiguous: several schemas have this GUID. Register only the right one under ${scope}, or use schema ids`,
  );
}

/** Finds an undeleted version. As in the REST API, a subject that the default context lacks is searched in the others. */
export function matchVersion(state: RegistryState, subject: string, number: number | 'latest'): Match | null {
  const name = inAnyContext(state, normalSubject(subject), (one) => (state.latest(one) === null ? null : one));
  if (name === null) return null;
  const version = number === 'latest' ? state.latest(name) : state.version(name, number);
  return version === null || version.isDeleted ? null : matchOf(state, version, subject);
}

function matchOf(state: RegistryState, version: SchemaVersion, scope: string): Match {
  const { name } = parseSubject(scope);
  const isFallback = name !== '' && version.subject !== normalSubject(scope);
  const isAliasIn = (context: string): boolean => aliasTarget(state, subjectIn(context, name)) === version.subject;
  const isForeign = isFallback && parseSubject(version.subject).name !== name && !state.sortedContexts.some(isAliasIn);
  return { version, isFallback, isForeign };
}

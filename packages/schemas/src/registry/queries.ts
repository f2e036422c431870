/**
 * Read-only queries on the registry's state. An unqualified subject that the default context lacks is also searched in the
 * other contexts, because clients know the topic but not the context into which its schemas were imported.
 */
import type { SchemaContent } from './contents.ts';
import { objectOrNull } from './parsed-record.ts';
import { registryErrors } from './registry-error.ts';
import type { RegistryState } from './registry-state.ts';
import { latestVersion } from './schema-parser.ts';
import type { SchemaVersion } from './schema-version.ts';
import { aliasTarget } from './settings.ts';
import { anyContext, defaultContext, parseSubject, referredSubject, subjectIn } from './subject-name.ts';

/** Whether a query excludes, includes or returns only soft-deleted versions and subjects. */
export type Deleted = 'without' | 'with' | 'only';

/** Returns a subject's version. Throws if the subject or the version does not exist. */
export function versionOf(
  state: RegistryState,
  { subject, version }: { readonly subject: string; readonly version: number },
  { withDeleted }: { readonly withDeleted: boolean },
): SchemaVersion {
  const found = inAnyContext(state, subject, (name) => {
    const one = version === latestVersion ? state.latest(name) : state.version(name, version);
    return one !== null && (withDeleted || !one.isDeleted) ? one : null;
  });
  if (found !== null) return found;
  if (!state.hasSubjects(subject, { withDeleted })) throw registryErrors.subjectNotFound(subject);
  throw registryErrors.versionNotFound(version);
}

/**
 * Finds a version by schema id, or returns null. `scope` is a subject, a context prefix, or empty for the default context. Throws
 * if the subject has the id only in other contexts, and for different schemas, because a guess would decode records wrongly.
 */
export function versionWithId(state: RegistryState, id: number, scope: string): SchemaVersion | null {
  const { context, name } = parseSubject(scope);
  const first = (): SchemaVersion | null => state.withId(context, id)[0] ?? null;
  if (name === '') return first();
  const ofSubject = (subject: string): SchemaVersion | null =>
    state.withId(parseSubject(subject).context, id).findLast((version) => version.subject === subject) ?? null;
  const own = ofSubject(scope);
  if (own !== null || context !== defaultContext) return own;
  return onlyInContexts(state, id, name, ofSubject) ?? first();
}

/**
 * Searches the subject `name` in the named contexts, for the version that `find` selects. An alias's own versions count too,
 * because older records may use them. Throws if the contexts disagree.
 */
export function onlyInContexts(
  state: RegistryState,
  id: number | string,
  name: string,
  find: (subject: string) => SchemaVersion | null,
): SchemaVersion | null {
  const found = state.sortedContexts.flatMap((context) => {
    const subject = subjectIn(context, name);
    const target = aliasTarget(state, subject);
    return (target === null ? null : find(target)) ?? find(subject) ?? [];
  });
  expectSameSchema(state, found, `Schema ${id} of subject ${name}`);
  return found[0] ?? null;
}

/** Throws unless all versions have the same schema. Equal texts can differ through references, which depend on the context. */
export function expectSameSchema(state: RegistryState, [first, ...others]: readonly SchemaVersion[], what: string): void {
  if (first === undefined || others.every((other) => isSameInContext(state, first, other))) return;
  const problem = `${what} is ambiguous: several contexts have different schemas with this id`;
  throw registryErrors.notPermitted(`${problem}. Name the context in the subject, or use distinct subjects or ids`);
}

/** Whether two versions have the same content, and so do the versions that their references lead to. */
function isSameInContext(state: RegistryState, first: SchemaVersion, second: SchemaVersion): boolean {
  const pending: (readonly [SchemaVersion | null, SchemaVersion | null])[] = [[first, second]];
  const visited = new Set<SchemaVersion>();
  for (let pair = pending.pop(); pair !== undefined; pair = pending.pop()) {
    const [a, b] = pair;
    if (a?.content !== b?.content) return false;
    if (a === null || b === null || a === b || visited.has(a)) continue;
    visited.add(a);
    for (const { subject, version } of a.content.references) {
      const resolve = (referrer: SchemaVersion): SchemaVersion | null => {
        const name = referredSubject(referrer.subject, subject);
        return version === latestVersion ? state.latest(name) : state.version(name, version);
      };
      pending.push([resolve(a), resolve(b)]);
    }
  }
  return true;
}

/** Returns all versions in the same context that have the same schema id. */
export function usesOf(state: RegistryState, version: SchemaVersion, deleted: Deleted): readonly SchemaVersion[] {
  return state
    .withId(parseSubject(version.subject).context, version.id)
    .filter(({ isDeleted }) => matchesDeleted(isDeleted, deleted));
}

export interface ContextId {
  readonly context: string;
  readonly id: number;
}

/** Returns the oldest schema with this GUID, and its ids. */
export function idsOfGuid(
  state: RegistryState,
  guid: string,
): { readonly content: SchemaContent | null; readonly ids: ContextId[] } {
  const [content = null] = state.contents.withGuid(guid.toLowerCase());
  return { content, ids: content === null ? [] : idsOfContent(state, content) };
}

/** Returns the schema's id in each context, starting with the default context. */
export function idsOfContent(state: RegistryState, content: SchemaContent): ContextId[] {
  return [defaultContext, ...state.sortedContexts].flatMap((context) => {
    const id = state.idOf(context, content);
    return id === null ? [] : [{ context, id }];
  });
}

/** Returns a test for subjects that start with the prefix. `:.sales:ord` matches in one context, and `:*:ord` in all. */
export function prefixMatcher(prefix: string): (subject: string) => boolean {
  const isEverywhere = prefix.startsWith(anyContext);
  const requested = isEverywhere ? { context: '', name: prefix.slice(anyContext.length) } : parseSubject(prefix);
  return (subject) => {
    const { context, name } = parseSubject(subject);
    return name.startsWith(requested.name) && (isEverywhere || context === requested.context);
  };
}

/** Returns the sorted subjects that start with the prefix. */
export function subjectsWith(state: RegistryState, prefix: string, deleted: Deleted): string[] {
  const hasPrefix = prefixMatcher(prefix);
  return state.subjects.filter((subject) => {
    if (!hasPrefix(subject)) return false;
    return matchesDeleted(
      state.versions(subject).every(({ isDeleted }) => isDeleted),
      deleted,
    );
  });
}

/** Returns the subject's versions in ascending order. */
export function versionsOf(state: RegistryState, subject: string, deleted: Deleted): readonly SchemaVersion[] {
  return state.versions(subject).filter(({ isDeleted }) => matchesDeleted(isDeleted, deleted));
}

/** Returns the latest version whose metadata has all the given properties, or null if there is none. */
export function latestWith(
  state: RegistryState,
  subject: string,
  { properties, deleted }: { readonly properties: ReadonlyMap<string, string>; readonly deleted: Deleted },
): SchemaVersion | null {
  const hasAll = ({ content: { metadata } }: SchemaVersion): boolean => {
    const own = objectOrNull(metadata?.['properties']) ?? {};
    return [...properties].every(([name, value]) => Object.hasOwn(own, name) && own[name] === value);
  };
  return versionsOf(state, subject, deleted).findLast(hasAll) ?? null;
}

/** Tries the subject, and then the same name in each other context, following an alias there. */
export function inAnyContext<Found>(
  state: RegistryState,
  subject: string,
  find: (subject: string) => Found | null,
): Found | null {
  const { context, name } = parseSubject(subject);
  const found = find(subject);
  if (found !== null || context !== defaultContext) return found;
  for (const other of state.sortedContexts) {
    const subjectThere = subjectIn(other, name);
    const elsewhere = find(aliasTarget(state, subjectThere) ?? subjectThere);
    if (elsewhere !== null) return elsewhere;
  }
  return null;
}

function matchesDeleted(isDeleted: boolean, deleted: Deleted): boolean {
  return deleted === 'with' || isDeleted === (deleted === 'only');
}

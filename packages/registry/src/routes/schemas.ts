/**
 * The `/schemas` routes, which look up schemas by id and list them, and `/contexts`.
 */
import {
  defaultContext,
  hasRuleOfType,
  parseSubject,
  idsOfGuid,
  prefixMatcher,
  registryErrors,
  subjectsWith,
  usesOf,
  versionsOf,
  type RegistryState,
  type SchemaVersion,
} from '@jackdaw/schemas';
import { aliasesIn } from '../aliases.ts';
import { ForbiddenError, readableVersion } from '../authorization.ts';
import { isTrue, pageOf, PlainText, rejectParameters, type Call, type Route } from '../call.ts';
import { describeContent, describeVersion, formattedFields, resolvedField, textOf } from '../described.ts';
import { nameIn } from '../paths.ts';
import { matchGuid, matchId, type Match } from '../stored-schema.ts';

/** The page size without `limit`, as in Confluent's registry. */
const defaultPageSize = 1000;

export const schemaRoutes: readonly Route[] = [
  { method: 'GET', path: '/schemas', read: listSchemas },
  { method: 'GET', path: '/schemas/types', read: (state) => state.schemas.types },
  { method: 'GET', path: '/schemas/ids/:id', read: readById, canUseCache: hasExactId },
  {
    method: 'GET',
    path: '/schemas/ids/:id/schema',
    read: (state, call) => new PlainText(textOf(state, call, withId(state, call).version)),
    canUseCache: hasExactId,
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/subjects',
    read: (state, call) => pageOf(call, new Set(listUses(state, call).map(({ subject }) => subject))),
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/versions',
    read: (state, call) => pageOf(call, listUses(state, call)).map(({ subject, version }) => ({ subject, version })),
  },
  {
    method: 'GET',
    path: '/schemas/guids/:guid',
    read: readByGuid,
    canUseCache: (state, call) => findGuid(state, call)?.isFallback === false,
  },
  { method: 'GET', path: '/schemas/guids/:guid/ids', read: listIdsOfGuid },
  { method: 'GET', path: '/contexts', read: listContexts },
];

function listSchemas(state: RegistryState, call: Call): readonly object[] {
  rejectParameters(call, 'resourceType', 'associationType', 'lifecycle');
  const prefix = nameIn(call.context, call.query.get('subjectPrefix') ?? '');
  const aliases = isTrue(call, 'aliases') ? aliasesByTarget(state, call, prefix) : new Map<string, string[]>();
  const matching = subjectsWith(state, prefix, isTrue(call, 'deleted') ? 'with' : 'without');
  const subjects = aliases.size === 0 ? matching : [...new Set([...matching, ...aliases.keys()])].sort();
  return pageOf(call, listedVersions(state, call, subjects), defaultPageSize).map((version) => ({
    ...describeVersion(version),
    ...(aliases.has(version.subject) && { aliases: aliases.get(version.subject) }),
  }));
}

/** Groups the readable aliases that have the prefix by their targets. */
function aliasesByTarget(state: RegistryState, { caller }: Call, prefix: string): Map<string, string[]> {
  const aliases = new Map<string, string[]>();
  const hasPrefix = prefixMatcher(prefix);
  for (const { alias, target } of aliasesIn(state)) {
    if (!hasPrefix(alias) || !caller.may('read', alias)) continue;
    const others = aliases.get(target);
    if (others === undefined) aliases.set(target, [alias]);
    else others.push(alias);
  }
  return aliases;
}

/** Lists versions lazily, because a page usually needs a thousand out of possibly a million. */
function* listedVersions(state: RegistryState, call: Call, subjects: readonly string[]): Iterable<SchemaVersion> {
  const deleted = isTrue(call, 'deleted') ? 'with' : 'without';
  const isLatestOnly = isTrue(call, 'latestOnly');
  const ruleType = call.query.get('ruleType') ?? '';
  for (const subject of subjects) {
    if (!call.caller.may('read', subject)) continue;
    const versions = versionsOf(state, subject, deleted).slice(isLatestOnly ? -1 : 0);
    yield* ruleType === '' ? versions : versions.filter(({ content }) => hasRuleOfType(content.ruleSet, ruleType));
  }
}

function readById(state: RegistryState, call: Call): object {
  const match = withId(state, call);
  const { subject, version, content } = match.version;
  return {
    // A schema can belong to many subjects, so the response includes a subject and version only if the request names a subject.
    ...(call.query.has('subject') && { subject, version }),
    ...describeContent(content),
    ...formattedFields(state, call, match.version),
    ...resolvedField(state, call, match),
    ...(isTrue(call, 'fetchMaxId') && { maxId: state.maxId(parseSubject(subject).context) }),
  };
}

/** Looks up the schema id in the path. The caller must be allowed to read at least one of its subjects. */
function withId(state: RegistryState, call: Call): Match {
  const match = findId(state, call);
  if (match === null) throw registryErrors.schemaNotFound((call.parameters['id'] ?? '').slice(0, 100));
  return { ...match, version: readableVersion(state, match.version, call.caller) };
}

function hasExactId(state: RegistryState, call: Call): boolean {
  return findId(state, call)?.isFallback === false;
}

function findId(state: RegistryState, call: Call): Match | null {
  const text = call.parameters['id'] ?? '';
  return matchId(state, /^\d+$/.test(text) ? Number(text) : -1, {
    subject: scopeIn(call),
    topicContext: call.topicContext ?? null,
  });
}

function findGuid(state: RegistryState, call: Call): Match | null {
  return matchGuid(state, call.parameters['guid'] ?? '', scopeIn(call), call.caller);
}

function scopeIn({ context, query }: Call): string {
  return nameIn(context, query.get('subject') ?? '');
}

function listUses(state: RegistryState, call: Call): readonly SchemaVersion[] {
  const uses = usesOf(state, withId(state, call).version, isTrue(call, 'deleted') ? 'with' : 'without');
  return uses.filter(({ subject }) => call.caller.may('read', subject));
}

function readByGuid(state: RegistryState, call: Call): object {
  const guid = call.parameters['guid'] ?? '';
  const match = findGuid(state, call);
  if (match === null) throw registryErrors.schemaNotFound(guid.slice(0, 100));
  const version = usesOf(state, match.version, 'with').find(({ subject }) => call.caller.may('read', subject));
  if (version === undefined) {
    throw new ForbiddenError('read', match.version.subject, `The user is not authorized to read schema ${guid}`);
  }
  return {
    ...describeContent(match.version.content),
    ...formattedFields(state, call, version),
    ...resolvedField(state, call, match),
  };
}

function listIdsOfGuid(state: RegistryState, { parameters, caller }: Call): readonly object[] {
  const { ids } = idsOfGuid(state, parameters['guid'] ?? '');
  return ids.filter(({ context, id }) => state.withId(context, id).some(({ subject }) => caller.may('read', subject)));
}

/** Lists the default context and those in which the caller may read a subject. Administrators see all, including empty ones. */
function listContexts(state: RegistryState, call: Call): readonly string[] {
  const { caller } = call;
  const visible = new Set(caller.may('configure', null) ? state.contexts : []);
  for (const subject of state.subjects) {
    if (visible.size === state.contexts.size) break;
    const { context } = parseSubject(subject);
    if (state.contexts.has(context) && !visible.has(context) && caller.may('read', subject)) visible.add(context);
  }
  const prefix = call.query.get('contextPrefix') ?? '';
  return pageOf(
    call,
    [defaultContext, ...[...visible].sort()].filter((context) => context.startsWith(prefix)),
  );
}

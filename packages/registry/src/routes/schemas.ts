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
  versionWithId,
  type RegistryState,
  type SchemaVersion,
} from '@jackdaw/schemas';
import { aliasesIn } from '../aliases.ts';
import { ForbiddenError, readableVersion } from '../authorization.ts';
import { isTrue, pageOf, PlainText, rejectParameters, type Call, type Route } from '../call.ts';
import { describeContent, describeVersion, formattedFields, textOf } from '../described.ts';
import { nameIn } from '../paths.ts';

/** The maximum number of schemas per response. */
const maxListed = 1000;

export const schemaRoutes: readonly Route[] = [
  { method: 'GET', path: '/schemas', read: listSchemas },
  { method: 'GET', path: '/schemas/types', read: (state) => state.schemas.types },
  { method: 'GET', path: '/schemas/ids/:id', read: readById, isImmutable: true },
  {
    method: 'GET',
    path: '/schemas/ids/:id/schema',
    read: (state, call) => new PlainText(textOf(state, call, withId(state, call))),
    isImmutable: true,
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/subjects',
    read: (...args) => [...new Set(listUses(...args).map(({ subject }) => subject))],
  },
  {
    method: 'GET',
    path: '/schemas/ids/:id/versions',
    read: (...args) => listUses(...args).map(({ subject, version }) => ({ subject, version })),
  },
  { method: 'GET', path: '/schemas/guids/:guid', read: readByGuid, isImmutable: true },
  { method: 'GET', path: '/schemas/guids/:guid/ids', read: listIdsOfGuid },
  { method: 'GET', path: '/contexts', read: listContexts },
];

function listSchemas(state: RegistryState, call: Call): readonly object[] {
  rejectParameters(call, 'resourceType', 'associationType', 'lifecycle');
  const prefix = nameIn(call.context, call.query.get('subjectPrefix') ?? '');
  const aliases = isTrue(call, 'aliases') ? aliasesByTarget(state, call, prefix) : new Map<string, string[]>();
  const matching = subjectsWith(state, prefix, isTrue(call, 'deleted') ? 'with' : 'without');
  const subjects = aliases.size === 0 ? matching : [...new Set([...matching, ...aliases.keys()])].sort();
  return pageOf(call, listedVersions(state, call, subjects), maxListed).map((version) => ({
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

/** Lists versions lazily, because a page needs at most a thousand out of possibly a million. */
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
  const found = withId(state, call);
  const { subject, version, content } = found;
  return {
    // A schema can belong to many subjects, so return one only if the request names it.
    ...(call.query.has('subject') && { subject, version }),
    ...describeContent(content),
    ...formattedFields(state, call, found),
    ...(isTrue(call, 'fetchMaxId') && { maxId: state.maxId(call.context) }),
  };
}

/** Looks up the schema id in the path. The caller must be allowed to read at least one of its subjects. */
function withId(state: RegistryState, call: Call): SchemaVersion {
  const text = call.parameters['id'] ?? '';
  const id = /^\d+$/.test(text) ? Number(text) : -1;
  const found = versionWithId(state, id, nameIn(call.context, call.query.get('subject') ?? ''));
  if (found === null) throw registryErrors.schemaNotFound(text.slice(0, 100));
  return readableVersion(state, found, call.caller);
}

function listUses(state: RegistryState, call: Call): readonly SchemaVersion[] {
  const uses = usesOf(state, withId(state, call), isTrue(call, 'deleted') ? 'with' : 'without');
  return pageOf(
    call,
    uses.filter(({ subject }) => call.caller.may('read', subject)),
  );
}

function readByGuid(state: RegistryState, call: Call): object {
  const guid = call.parameters['guid'] ?? '';
  const { content, ids } = idsOfGuid(state, guid);
  if (content === null) throw registryErrors.schemaNotFound(guid.slice(0, 100));
  const versions = ids.flatMap(({ context, id }) => state.withId(context, id));
  const readable = versions.find(({ subject }) => call.caller.may('read', subject));
  if (readable === undefined)
    throw new ForbiddenError('read', versions[0]?.subject ?? null, `The user is not authorized to read schema ${guid}`);
  return { ...describeContent(content), ...formattedFields(state, call, readable) };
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

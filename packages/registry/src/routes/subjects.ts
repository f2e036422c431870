/**
 * The `/subjects` and `/compatibility` routes, which register, look up and delete schemas and check their compatibility.
 */
import { badRequest } from '@jackdaw/http';
import {
  deleteSubject,
  deleteVersion,
  errorCodes,
  inAnyContext,
  latestVersion,
  latestWith,
  lookUp,
  problemsOf,
  register,
  registeredAs,
  registryErrors,
  RegistryError,
  subjectsWith,
  versionOf,
  versionsOf,
  type Decision,
  type Deleted,
  type RegistryState,
  type SchemaVersion,
  type Steps,
} from '@jackdaw/schemas';
import { expectAuthorized, expectImportAuthorized, unreadableReference } from '../authorization.ts';
import { isTrue, pageOf, PlainText, subjectOf, type Call, type Route } from '../call.ts';
import { describeVersion, formattedFields, resolvedField, textOf } from '../described.ts';
import { nameIn } from '../paths.ts';
import { expectGuid, schemaRequestOf, versionIn } from './schema-request.ts';

const hiddenDetails =
  'The schema is incompatible with an earlier schema. The details involve a reference that the user may not read';

export const subjectRoutes: readonly Route[] = [
  { method: 'GET', path: '/subjects', read: listSubjects },
  { method: 'POST', path: '/subjects/:subject', read: findSchema },
  { method: 'DELETE', path: '/subjects/:subject', needs: 'delete', write: removeSubject },
  { method: 'GET', path: '/subjects/:subject/metadata', read: findWithMetadata },
  { method: 'GET', path: '/subjects/:subject/versions', read: listVersions },
  {
    method: 'POST',
    path: '/subjects/:subject/versions',
    needs: 'write',
    write: registerSchema,
    registered: findRegistered,
    addsData: true,
  },
  { method: 'GET', path: '/subjects/:subject/versions/:version', read: describeOne },
  { method: 'DELETE', path: '/subjects/:subject/versions/:version', needs: 'delete', write: removeVersion },
  {
    method: 'GET',
    path: '/subjects/:subject/versions/:version/schema',
    read: (state, call) => new PlainText(textOf(state, call, readVersion(state, call))),
  },
  { method: 'GET', path: '/subjects/:subject/versions/:version/referencedby', read: listReferrers },
  { method: 'POST', path: '/compatibility/subjects/:subject/versions', read: checkWithAll },
  { method: 'POST', path: '/compatibility/subjects/:subject/versions/:version', read: checkWithOne },
];

export function deletedIn(call: Call): Deleted {
  return isTrue(call, 'deletedOnly') ? 'only' : isTrue(call, 'deleted') ? 'with' : 'without';
}

function listSubjects(state: RegistryState, call: Call): readonly string[] {
  const { query, context, caller } = call;
  const prefix = query.get('subjectPrefix');
  // Without a context or prefix, list the subjects of all contexts.
  const all = prefix === null && context === '.' ? ':*:' : nameIn(context, prefix ?? '');
  return pageOf(
    call,
    subjectsWith(state, all, deletedIn(call)).filter((subject) => caller.may('read', subject)),
  );
}

function findSchema(state: RegistryState, call: Call): object {
  const subject = subjectOf(call);
  expectAuthorized(call, 'read', subject);
  const request = schemaRequestOf(state, call);
  const withDeleted = isTrue(call, 'deleted');
  const failures: RegistryError[] = [];
  const found = inAnyContext(state, subject, (name) => {
    try {
      return lookUp(state, { ...request, subject: name }, { withDeleted });
    } catch (error) {
      if (!(error instanceof RegistryError) || error.code !== errorCodes.invalidSchema) throw error;
      // The schema is invalid in this context, but the schemas that it references may exist in another one. Keep searching, and
      // report this error only if nothing is found.
      failures.push(error);
      return null;
    }
  });
  if (found !== null) {
    expectAuthorized(call, 'read', found.subject);
    return describeFormatted(state, call, found);
  }
  if (failures[0] !== undefined) throw failures[0];
  throw state.hasSubjects(subject, { withDeleted }) ? registryErrors.schemaNotFound() : registryErrors.subjectNotFound(subject);
}

function findWithMetadata(state: RegistryState, call: Call): object {
  const subject = subjectOf(call);
  expectAuthorized(call, 'read', subject);
  const [keys, values] = [call.query.getAll('key'), call.query.getAll('value')];
  if (keys.length !== values.length) {
    throw badRequest(`The query has ${keys.length} key and ${values.length} value parameters; send one value for each key`);
  }
  const pairs = keys.map((key, i) => [key, values[i] ?? ''] as const);
  const found = latestWith(state, subject, { properties: new Map(pairs), deleted: deletedIn(call) });
  if (found !== null) return describeFormatted(state, call, found);
  const isThere = state.hasSubjects(subject, { withDeleted: isTrue(call, 'deleted') });
  throw isThere ? registryErrors.schemaNotFound() : registryErrors.subjectNotFound(subject);
}

function listVersions(state: RegistryState, call: Call): readonly number[] {
  const subject = subjectOf(call);
  expectAuthorized(call, 'read', subject);
  const isSigned = isTrue(call, 'deletedAsNegative');
  const deleted = isSigned ? 'with' : deletedIn(call);
  if (!state.hasSubjects(subject, { withDeleted: deleted !== 'without' })) throw registryErrors.subjectNotFound(subject);
  return pageOf(
    call,
    versionsOf(state, subject, deleted).map(({ version, isDeleted }) => (isSigned && isDeleted ? -version : version)),
  );
}

function* registerSchema(state: RegistryState, call: Call): Steps<Decision<object>> {
  expectAuthorized(call, 'write', subjectOf(call));
  const request = schemaRequestOf(state, call);
  if (request.id !== null && registeredAs(state, request) === null) expectImportAuthorized(call);
  // Skipping the check has the same effect as setting the compatibility level to NONE.
  if (request.isForced) expectAuthorized(call, 'configure', request.subject);
  try {
    const { records, result } = yield* register(state, request);
    if (request.id !== null) expectGuid(call, result.content.guid);
    return { records, result: describeFormatted(state, call, result) };
  } catch (error) {
    const isIncompatible = error instanceof RegistryError && error.code === errorCodes.incompatible;
    if (!isIncompatible || mayCompare(state, call, versionsOf(state, request.subject, 'without'))) throw error;
    throw new RegistryError(errorCodes.incompatible, hiddenDetails);
  }
}

function findRegistered(state: RegistryState, call: Call): object | null {
  expectAuthorized(call, 'write', subjectOf(call));
  const found = registeredAs(state, schemaRequestOf(state, call));
  return found === null ? null : describeFormatted(state, call, found);
}

function removeSubject(state: RegistryState, call: Call): Decision<readonly number[]> {
  const subject = subjectOf(call);
  expectAuthorized(call, 'delete', subject);
  return deleteSubject(state, subject, { isPermanent: isTrue(call, 'permanent') });
}

function removeVersion(state: RegistryState, call: Call): Decision<number> {
  const subject = subjectOf(call);
  expectAuthorized(call, 'delete', subject);
  const version = versionIn(call.parameters['version'] ?? '');
  return deleteVersion(state, { subject, version }, { isPermanent: isTrue(call, 'permanent') });
}

function readVersion(state: RegistryState, call: Call): SchemaVersion {
  const requested = { subject: subjectOf(call), version: versionIn(call.parameters['version'] ?? '') };
  expectAuthorized(call, 'read', requested.subject);
  const found = versionOf(state, requested, { withDeleted: isTrue(call, 'deleted') });
  // Authorize again, because the version may have been found in another context.
  expectAuthorized(call, 'read', found.subject);
  return found;
}

function describeOne(state: RegistryState, call: Call): object {
  const version = readVersion(state, call);
  const isFallback = version.subject !== subjectOf(call);
  return { ...describeFormatted(state, call, version), ...resolvedField(state, call, { version, isFallback, isForeign: false }) };
}

function describeFormatted(state: RegistryState, call: Call, version: SchemaVersion): object {
  return { ...describeVersion(version), ...formattedFields(state, call, version) };
}

/** Lists the ids of the schemas that reference a version. */
function listReferrers(state: RegistryState, call: Call): readonly number[] {
  const withDeleted = isTrue(call, 'deleted');
  const requested = { subject: subjectOf(call), version: versionIn(call.parameters['version'] ?? '') };
  expectAuthorized(call, 'read', requested.subject);
  const { subject, version } = versionOf(state, requested, { withDeleted: true });
  const referrers = state
    .referrersOf(subject, version)
    .filter((referrer) => (withDeleted || !referrer.isDeleted) && call.caller.may('read', referrer.subject));
  return pageOf(
    call,
    [...new Set(referrers.map(({ id }) => id))].sort((a, b) => a - b),
  );
}

function checkWithAll(state: RegistryState, call: Call): Steps<object> {
  const subject = subjectOf(call);
  expectAuthorized(call, 'read', subject);
  return checked(state, call, versionsOf(state, subject, 'without'));
}

function checkWithOne(state: RegistryState, call: Call): Steps<object> {
  const subject = subjectOf(call);
  expectAuthorized(call, 'read', subject);
  const version = versionIn(call.parameters['version'] ?? '');
  // With compatibility groups, this is the latest version of the schema's group.
  if (version === latestVersion) return checked(state, call, versionsOf(state, subject, 'without'), { isLatestOnly: true });
  const found = state.version(subject, version);
  if (found === null || found.isDeleted) throw registryErrors.versionNotFound(version);
  return checked(state, call, [found]);
}

function* checked(
  state: RegistryState,
  call: Call,
  versions: readonly SchemaVersion[],
  options = { isLatestOnly: false },
): Steps<object> {
  const isVerbose = isTrue(call, 'verbose');
  let messages: readonly string[];
  try {
    messages = yield* problemsOf(state, schemaRequestOf(state, call), versions, options);
    if (messages.length > 0 && !mayCompare(state, call, versions)) messages = [hiddenDetails];
  } catch (error) {
    if (!isVerbose || !(error instanceof RegistryError)) throw error;
    messages = [error.message];
  }
  return { is_compatible: messages.length === 0, ...(isVerbose && { messages }) };
}

/** Whether the caller may see incompatibility details, which name fields of earlier versions and their references. */
function mayCompare(state: RegistryState, { caller }: Call, versions: readonly SchemaVersion[]): boolean {
  const referrers = versions.map(({ subject, content }) => ({ subject, references: content.references }));
  return unreadableReference(state, referrers, caller) === null;
}

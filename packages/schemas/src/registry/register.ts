/**
 * Registers schemas, and checks whether a schema could be registered.
 */
import { incompatibilities } from './compatibility.ts';
import type { SchemaContent } from './contents.ts';
import { propertyOf, versionProperty, withVersionProperty, type DataContract } from './data-contract.ts';
import type { Decision, Steps } from './decision.ts';
import { registeredAs, sharedContent } from './identity.ts';
import { contextRecord, schemaKey, schemaRecord, type RegistryRecord } from './records.ts';
import { errorCodes, RegistryError, registryErrors } from './registry-error.ts';
import { maxSchemaId, type RegistryState } from './registry-state.ts';
import { latestVersion } from './schema-parser.ts';
import { hasText, mergedContract, prepare, withLatestSchema, type SchemaRequest } from './schema-request.ts';
import type { SchemaVersion } from './schema-version.ts';
import { configFor, expectNotReadOnly, inContext, isImporting, tombstoneOf } from './settings.ts';
import { contextPrefix, parseSubject } from './subject-name.ts';

const maxVersion = 2 ** 31 - 1;

/** The result is a version that exists, or will exist once the records are written. */
export function* register(state: RegistryState, request: SchemaRequest): Steps<Decision<SchemaVersion>> {
  // Look for an existing version first. Producers re-register their schemas, and must keep working even if the subject is
  // read-only.
  const deleted = request.isDeleted === true;
  const same = registeredAs(state, request);
  if (same !== null) return { records: [], result: same };

  const { subject } = request;
  const versions = state.versions(subject);
  const live = versions.filter(({ isDeleted }) => !isDeleted);
  const isImport = expectMode(state, request);
  const parsed = prepare(state, withLatestSchema(state, request), { isNew: !isImport && hasText(request) });
  const next = (versions.at(-1)?.version ?? 0) + 1;
  const version = request.version === latestVersion ? next : (request.version ?? next);
  if (version > maxVersion) {
    throw registryErrors.notPermitted(`${inContext(subject)} has reached version ${maxVersion}; delete that version permanently`);
  }
  if (!isImport && version !== next) throw registryErrors.invalidSchema('Version is not one more than previous version');
  const prepared = isImport ? parsed : { ...parsed, ...contractOf(state, request, version) };
  if (!isImport && !request.isForced) {
    const problems = yield* incompatibilities(state, prepared, { versions: live, config: configFor(state, subject) });
    if (problems.length > 0) throw incompatible(subject, problems);
  }
  const { context } = parseSubject(subject);
  const known = sharedContent(state, request, prepared);
  const id = request.id ?? idFor(state, context, known);
  if (request.id !== null) expectFreeId(state, subject, { id, known });
  const existing = state.version(subject, version);
  expectFreeVersion(existing, { id, deleted });
  // If the imported version already exists and has been soft-deleted, leave it deleted unless the request explicitly restores it.
  // Repeating an import must not undo a deletion.
  if (existing?.isDeleted === true && request.isDeleted !== false) return { records: [], result: existing };
  const { type: schemaType, text: schema, references, metadata, ruleSet, md5 } = known ?? prepared;
  const records = [
    ...(contextPrefix(context) === '' || state.contexts.has(context) ? [] : [contextRecord(context)]),
    ...(deleted ? [] : replacedVersions(state, versions, { id, version })),
    ...state.withStrayKeys(
      schemaRecord({ subject, version, id, md5, schemaType, schema, references, metadata, ruleSet, deleted }),
    ),
  ];
  return { records, result: { subject, version, id, content: known ?? state.contents.describe(prepared), isDeleted: deleted } };
}

/** Returns the schema's incompatibilities with `versions`, which must be ascending and exclude deleted ones. */
export function* problemsOf(
  state: RegistryState,
  request: SchemaRequest,
  versions: readonly SchemaVersion[],
  { isLatestOnly = false } = {},
): Steps<readonly string[]> {
  // Inherit the metadata as a registration would, because it selects the compatibility group.
  const prepared = { ...prepare(state, request, { isNew: true }), ...mergedContract(state, request) };
  return yield* incompatibilities(state, prepared, { versions, config: configFor(state, request.subject), isLatestOnly });
}

/**
 * Returns a new version's metadata and rules. The metadata's `confluent:version` property is set to `version` if the property is
 * already present, or if the request names a version.
 */
function contractOf(state: RegistryState, request: SchemaRequest, version: number): DataContract {
  const { metadata, ruleSet } = mergedContract(state, request);
  const isNumbered = request.version !== null || propertyOf(metadata, versionProperty) !== null;
  return { metadata: isNumbered ? withVersionProperty(metadata, version) : metadata, ruleSet };
}

/** Returns the schema's existing id in the context, or a new one. A stored id too large for a record's header is not reused. */
function idFor(state: RegistryState, context: string, known: SchemaContent | null): number {
  const existing = known === null ? null : state.idOf(context, known);
  const id = existing !== null && existing <= maxSchemaId ? existing : state.nextId(context);
  if (id === null)
    throw registryErrors.notPermitted(`All schema ids up to ${maxSchemaId} are in use; register in another context`);
  return id;
}

/** Returns tombstones for soft-deleted versions of the same schema, which the new version replaces unless they are referenced. */
function replacedVersions(
  state: RegistryState,
  versions: readonly SchemaVersion[],
  by: { readonly id: number; readonly version: number },
): RegistryRecord[] {
  return versions
    .filter((old) => old.isDeleted && old.id === by.id && old.version < by.version)
    .filter(({ subject, version }) => state.referrersOf(subject, version).length === 0)
    .flatMap(({ subject, version }) => tombstoneOf(state, schemaKey(subject, version)));
}

/** Checks that the subject's mode allows the request, and returns whether it is an import. */
function expectMode(state: RegistryState, { subject, id }: SchemaRequest): boolean {
  expectNotReadOnly(state, subject);
  const isImport = isImporting(state, subject);
  if (id !== null && !isImport) throw registryErrors.notPermitted(`${inContext(subject)} is not in import mode`);
  if (id === null && isImport) throw registryErrors.notPermitted(`${inContext(subject)} is not in read-write mode`);
  return isImport;
}

function expectFreeId(
  state: RegistryState,
  subject: string,
  { id, known }: { readonly id: number; readonly known: SchemaContent | null },
): void {
  const { context } = parseSubject(subject);
  const isOther = state.withId(context, id).some(({ content }) => content !== known);
  if (!isOther) return;
  throw registryErrors.notPermitted(`Overwrite new schema with id ${id} in context ${context} is not permitted.`);
}

/** An import may not replace a version, even a soft-deleted one, because stored records and references still depend on it. */
function expectFreeVersion(
  existing: SchemaVersion | null,
  { id, deleted }: { readonly id: number; readonly deleted: boolean },
): void {
  if (deleted && existing?.id === id && !existing.isDeleted) {
    const name = `Version ${existing.version} of subject ${existing.subject}`;
    throw registryErrors.notPermitted(`${name} already exists and is not deleted. Delete it instead of importing it as deleted.`);
  }
  if (existing === null || existing.id === id) return;
  throw registryErrors.notPermitted(
    `Version ${existing.version} of subject ${existing.subject} already exists with id ${existing.id}, and cannot be replaced ` +
      `with id ${id}. Import the schema as another version or into another context, or delete the version permanently first.`,
  );
}

function incompatible(subject: string, problems: readonly string[]): RegistryError {
  const message = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`;
  return new RegistryError(errorCodes.incompatible, `${message}, details: [${problems.join(', ')}]`);
}

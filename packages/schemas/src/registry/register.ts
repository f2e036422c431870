/**
 * Registers schemas, looks up registered ones, and checks whether a schema could be registered.
 */
import type { ParsedSchema } from '../format.ts';
import { incompatibilities } from './compatibility.ts';
import type { ContentFields, SchemaReference } from './content-fields.ts';
import type { SchemaContent } from './contents.ts';
import type { Decision, Steps } from './decision.ts';
import { contextRecord, schemaKey, schemaRecord, type RegistryRecord } from './records.ts';
import { errorCodes, RegistryError, registryErrors } from './registry-error.ts';
import { maxSchemaId, type RegistryState } from './registry-state.ts';
import type { SchemaVersion } from './schema-version.ts';
import { configFor, expectNotReadOnly, inContext, modeFor, tombstoneOf } from './settings.ts';
import { contextPrefix, expectSubject, parseSubject } from './subject-name.ts';

/** The maximum number of recent versions with references against which a request without references is matched. */
const maxInlinedCandidates = 20;
const maxVersion = 2 ** 31 - 1;

/** A schema submitted by a client. */
export interface SchemaRequest extends ContentFields {
  readonly subject: string;
  readonly isNormalized: boolean;
  /** An explicit version, for imports or to assert the next version number. Null assigns the next one. */
  readonly version: number | null;
  /** An explicit schema id, allowed only in import mode. */
  readonly id: number | null;
}

/** A version that exists, or will exist once its records are written. */
export type Registered = Omit<SchemaVersion, 'isDeleted'>;

interface Prepared extends ContentFields {
  readonly schema: ParsedSchema;
}

export function* register(state: RegistryState, request: SchemaRequest): Steps<Decision<Registered>> {
  // Look for an existing version first. Producers re-register their schemas, and must keep working even if the subject is
  // read-only.
  const same = registeredAs(state, request);
  if (same !== null) return { records: [], result: same };

  const { subject } = request;
  const versions = state.versions(subject);
  const live = versions.filter(({ isDeleted }) => !isDeleted);
  const isImport = expectMode(state, request);
  const prepared = prepare(state, request, { isNew: !isImport });
  const next = (versions.at(-1)?.version ?? 0) + 1;
  const version = request.version ?? next;
  if (version > maxVersion) {
    throw registryErrors.notPermitted(`${inContext(subject)} has reached version ${maxVersion}; delete that version permanently`);
  }
  if (!isImport) {
    if (version !== next) throw registryErrors.invalidSchema('Version is not one more than previous version');
    const level = configFor(state, subject).compatibilityLevel;
    const problems = yield* incompatibilities(state, prepared, { versions: live, level });
    if (problems.length > 0) throw incompatible(subject, problems);
  }
  const fields = withRulesOf(isImport ? undefined : live.at(-1), prepared);
  const { context } = parseSubject(subject);
  const known = state.contents.find(fields);
  const id = request.id ?? idFor(state, context, known);
  if (request.id !== null) expectFreeId(state, subject, { id, fields });
  const { type: schemaType, text: schema, references, metadata, ruleSet } = fields;
  const records = [
    ...(contextPrefix(context) === '' || state.contexts.has(context) ? [] : [contextRecord(context)]),
    ...replacedVersions(state, versions, { id, version }),
    ...state.withStrayKeys(
      schemaRecord({ subject, version, id, schemaType, schema, references, metadata, ruleSet, deleted: false }),
    ),
  ];
  return { records, result: { subject, version, id, content: known ?? state.contents.describe(fields) } };
}

/** Returns the existing version that `register` would return without writing. Null if it would write a record or fail. */
export function registeredAs(state: RegistryState, request: SchemaRequest): SchemaVersion | null {
  expectSubject(request.subject);
  const live = state.versions(request.subject).filter(({ isDeleted }) => !isDeleted);
  const same = findSame(state, live, request);
  return request.id === null || request.id === same?.id ? same : null;
}

/** Returns the subject's version with this schema, or null if there is none. */
export function lookUp(
  state: RegistryState,
  request: SchemaRequest,
  { withDeleted }: { readonly withDeleted: boolean },
): SchemaVersion | null {
  const versions = state.versions(request.subject).filter(({ isDeleted }) => withDeleted || !isDeleted);
  return findSame(state, versions, { ...request, version: null });
}

/** Returns the schema's incompatibilities with `versions`, which must be ascending and exclude deleted ones. */
export function* problemsOf(
  state: RegistryState,
  request: SchemaRequest,
  versions: readonly SchemaVersion[],
): Steps<readonly string[]> {
  const prepared = prepare(state, request, { isNew: true });
  const level = configFor(state, request.subject).compatibilityLevel;
  return yield* incompatibilities(state, prepared, { versions, level });
}

/** Returns the schema's existing id in the context, or a new one. A stored id too large for a record's header is not reused. */
function idFor(state: RegistryState, context: string, known: SchemaContent | null): number {
  const existing = known === null ? null : state.idOf(context, known);
  const id = existing !== null && existing <= maxSchemaId ? existing : state.nextId(context);
  if (id === null)
    throw registryErrors.notPermitted(`All schema ids up to ${maxSchemaId} are in use; register in another context`);
  return id;
}

function prepare(state: RegistryState, request: SchemaRequest, how: { readonly isNew: boolean }): Prepared {
  const { subject, type, metadata, ruleSet } = request;
  if (request.text.trim() === '') throw registryErrors.invalidSchema('Empty schema');
  const references: readonly SchemaReference[] = state.schemas.resolve(subject, request.references);
  const schema = state.schemas.parse({ subject, type, text: request.text, references }, how);
  const isNormalized = !isImporting(state, subject) && (request.isNormalized || configFor(state, subject).normalize === true);
  return { type, text: isNormalized ? schema.normalized() : schema.text, references, metadata, ruleSet, schema };
}

/** Returns the latest of `versions` that matches the requested schema. */
function findSame(state: RegistryState, versions: readonly SchemaVersion[], request: SchemaRequest): SchemaVersion | null {
  // Skip parsing for contexts that do not have the subject.
  if (versions.length === 0) return null;
  const prepared = prepare(state, request, { isNew: false });
  const candidates = versions.filter(({ version, content }) =>
    matchesRequest(content, prepared, { version, wanted: request.version }),
  );
  const same = candidates.findLast(({ content }) => content.text === prepared.text);
  if (same !== undefined || request.references.length > 0) return same ?? null;
  const referring = candidates.filter(({ content }) => content.references.length > 0).slice(-maxInlinedCandidates);
  return referring.findLast((version) => isInlinedForm(state, version, request)) ?? null;
}

/** Whether a version matches the request in everything but the text. Omitted references, metadata or rules match any. */
function matchesRequest(
  content: ContentFields,
  { type, references, metadata, ruleSet }: ContentFields,
  { version, wanted }: { readonly version: number; readonly wanted: number | null },
): boolean {
  return (
    content.type === type &&
    (wanted === null || wanted === version) &&
    (references.length === 0 || areEqual(references, content.references)) &&
    (metadata === null || areEqual(metadata, content.metadata)) &&
    (ruleSet === null || areEqual(ruleSet, content.ruleSet))
  );
}

/**
 * Whether the request is this version with its references inlined, as Avro clients send it. If so, parsing it with the
 * version's references yields the version's text.
 */
function isInlinedForm(state: RegistryState, { content }: SchemaVersion, request: SchemaRequest): boolean {
  try {
    return prepare(state, { ...request, references: content.references }, { isNew: false }).text === content.text;
  } catch (error) {
    if (error instanceof RegistryError) return false;
    throw error;
  }
}

/**
 * Inherits omitted metadata and rules from the previous version. Clients use the rules to encrypt fields, so losing them would
 * expose those fields.
 */
function withRulesOf(previous: SchemaVersion | undefined, prepared: Prepared): ContentFields {
  const { metadata = null, ruleSet = null } = previous?.content ?? {};
  const { type, text, references } = prepared;
  return { type, text, references, metadata: prepared.metadata ?? metadata, ruleSet: prepared.ruleSet ?? ruleSet };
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

function isImporting(state: RegistryState, subject: string): boolean {
  const mode = modeFor(state, subject);
  return mode === 'IMPORT' || mode === 'FORWARD';
}

function expectFreeId(
  state: RegistryState,
  subject: string,
  { id, fields }: { readonly id: number; readonly fields: ContentFields },
): void {
  const { context } = parseSubject(subject);
  const isOther = state.withId(context, id).some(({ content }) => content !== state.contents.find(fields));
  if (!isOther) return;
  throw registryErrors.notPermitted(`Overwrite new schema with id ${id} in context ${contextPrefix(context)} is not permitted.`);
}

function incompatible(subject: string, problems: readonly string[]): RegistryError {
  const message = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`;
  return new RegistryError(errorCodes.incompatible, `${message}, details: [${problems.join(', ')}]`);
}

function areEqual(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

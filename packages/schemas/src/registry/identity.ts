/**
 * Finds the registered schema that a request denotes. Two schemas are the same if their parsed forms, references, metadata and
 * rules are.
 *
 * An exact text is preferred, because the topic may hold several spellings of a schema under different ids, and each must keep
 * its id.
 */
import type { ContentFields, SchemaReference } from './content-fields.ts';
import type { SchemaContent } from './contents.ts';
import { isSameMetadata, isSameRuleSet, propertyOf, versionProperty, withVersionProperty } from './data-contract.ts';
import type { DataContract } from './data-contract.ts';
import { fingerprintOf, mayBeSame } from './fingerprint.ts';
import { RegistryError } from './registry-error.ts';
import type { RegistryState } from './registry-state.ts';
import { latestVersion } from './schema-parser.ts';
import { addsToContracts, hasText, mergedContract, prepare, withLatestSchema } from './schema-request.ts';
import type { Prepared, SchemaRequest } from './schema-request.ts';
import type { SchemaVersion } from './schema-version.ts';
import { configFor, isImporting } from './settings.ts';
import { expectSubject, parseSubject } from './subject-name.ts';

type VersionFilter = (version: SchemaVersion) => boolean;

/** The maximum number of stored schemas that one search parses. The most recent ones are chosen. */
const maxParsedCandidates = 20;

/** Returns the existing version that `register` would return without writing. Null if it would write a record or fail. */
export function registeredAs(state: RegistryState, request: SchemaRequest): SchemaVersion | null {
  const { subject, version: wanted, id } = request;
  expectSubject(subject);
  if (request.isDeleted === true) return null;
  const live = state.versions(subject).filter(({ isDeleted }) => !isDeleted);
  const versions =
    wanted === latestVersion ? live.slice(-1) : live.filter(({ version }) => wanted === null || wanted === version);
  if (versions.length === 0) return null;
  // If the subject's config adds default or override metadata or rules, an existing version matches only if it has them.
  // Registering the same schema again then creates a version with them.
  const matchesAsSent = isImporting(state, subject) || (hasText(request) && !addsToContracts(configFor(state, subject)));
  const filters = [...(matchesAsSent ? [hasContract(request)] : []), hasMergedContract(state, request)];
  const completed = withLatestSchema(state, request);
  const same = findVersion(state, completed, { prepared: prepare(state, completed, { isNew: false }), versions, filters });
  return id === null || id === same?.id ? same : null;
}

/**
 * Returns the subject's version with this schema, or null if there is none. If no version matches otherwise, a request that omits
 * rules matches a version with any rules.
 */
export function lookUp(
  state: RegistryState,
  request: SchemaRequest,
  { withDeleted }: { readonly withDeleted: boolean },
): SchemaVersion | null {
  const versions = state.versions(request.subject).filter(({ isDeleted }) => withDeleted || !isDeleted);
  // Skip parsing for contexts that do not have the subject.
  if (versions.length === 0) return null;
  const hasGivenParts: VersionFilter = (version) => {
    const { metadata, ruleSet } = version.content;
    return hasContract({ metadata: request.metadata ?? metadata, ruleSet: request.ruleSet ?? ruleSet })(version);
  };
  const filters = [hasContract(request), hasMergedContract(state, request), hasGivenParts];
  const prepared = prepare(state, request, { isNew: false });
  const found = findVersion(state, request, { prepared, versions, filters });
  if (found !== null || !prepared.isNormalized) return found;
  // Nothing matches the normalized schema. Try the text as it was sent, because the version may have been registered without
  // normalization.
  const asSent = { ...prepared, text: prepared.schema.text, isNormalized: false };
  return findVersion(state, request, { prepared: asSent, versions, filters });
}

/**
 * Returns the stored schema whose id a new version should reuse, or null if the schema is new to the context. A stored schema
 * with a different but equivalent text is reused only if the caller may read it, because that text can contain comments.
 */
export function sharedContent(state: RegistryState, request: SchemaRequest, prepared: Prepared): SchemaContent | null {
  const { context } = parseSubject(request.subject);
  const exact = state.contents.find(prepared);
  if (prepared.isNormalized || (request.id === null && exact !== null && state.idOf(context, exact) !== null)) return exact;
  const ids =
    request.id === null
      ? state.contents
          .withFingerprint(fingerprintOf(prepared))
          .slice(-maxParsedCandidates)
          .flatMap((content) => state.idOf(context, content) ?? [])
      : [request.id];
  const hasSameReferences = referenceMatcher(state, prepared);
  const candidates = ids
    .flatMap((id) => state.withId(context, id).find(({ subject }) => request.mayRead(subject)) ?? [])
    .filter(({ content }) => hasSameReferences(content.references) && hasSameTypeAndContract(content, prepared));
  // A stored text that another registry has reordered can have different Protobuf message indexes than the request's text. It is
  // therefore reused only by an import that names its id.
  return withSameSchema(state, candidates, prepared, { mayBeReordered: request.id !== null })?.content ?? exact;
}

function hasSameTypeAndContract(a: ContentFields, b: ContentFields): boolean {
  return (
    a.type === b.type &&
    propertyOf(a.metadata, versionProperty) === propertyOf(b.metadata, versionProperty) &&
    isSameMetadata(a.metadata, b.metadata) &&
    isSameRuleSet(a.ruleSet, b.ruleSet)
  );
}

function hasContract({ metadata, ruleSet }: DataContract): VersionFilter {
  const wanted = propertyOf(metadata, versionProperty);
  return ({ version, content }) =>
    (wanted === null || wanted === (propertyOf(content.metadata, versionProperty) ?? String(version))) &&
    isSameMetadata(metadata, content.metadata) &&
    isSameRuleSet(ruleSet, content.ruleSet);
}

function hasMergedContract(state: RegistryState, request: SchemaRequest): VersionFilter {
  const { metadata, ruleSet } = mergedContract(state, request);
  // Metadata inherited from the latest version includes that version's `confluent:version` property. Remove it, so that earlier
  // versions can match too.
  const isInherited = request.metadata === null && metadata !== null;
  return hasContract({ metadata: isInherited ? withVersionProperty(metadata, null) : metadata, ruleSet });
}

interface Search {
  readonly prepared: Prepared;
  readonly versions: readonly SchemaVersion[];
  /** Conditions on the metadata and rules, in order of preference. */
  readonly filters: readonly VersionFilter[];
}

/** Returns the latest version that has the requested schema and passes the first filter that any such version passes. */
function findVersion(
  state: RegistryState,
  request: SchemaRequest,
  { prepared, versions, filters }: Search,
): SchemaVersion | null {
  const { type, references } = prepared;
  const hasSameReferences = referenceMatcher(state, prepared);
  const comparable = versions.filter(
    ({ content }) => content.type === type && (references.length === 0 || hasSameReferences(content.references)),
  );
  const tried = new Set<SchemaVersion>();
  for (const filter of filters) {
    const candidates = comparable.filter((version) => !tried.has(version) && filter(version));
    const same =
      candidates.findLast(({ content }) => content.text === request.text && !prepared.isNormalized) ??
      withSameSchema(state, candidates, prepared) ??
      (references.length === 0 ? withInlinedReferences(state, candidates, request) : null);
    if (same !== null) return same;
    for (const version of candidates) tried.add(version);
  }
  return null;
}

/**
 * Returns the latest candidate with the same text as the request's schema, or else the latest with the same parsed form. With
 * `mayBeReordered`, the last resort is a candidate that equals the schema as another registry would have reordered it.
 */
function withSameSchema(
  state: RegistryState,
  candidates: readonly SchemaVersion[],
  prepared: Prepared,
  { mayBeReordered = true } = {},
): SchemaVersion | null {
  const exact = candidates.findLast(({ content }) => content.text === prepared.text);
  if (exact !== undefined || candidates.length === 0) return exact ?? null;
  const fingerprint = fingerprintOf(prepared);
  const similar = candidates.filter(({ content }) => mayBeSame(content.fingerprint, fingerprint)).slice(-maxParsedCandidates);
  if (similar.length === 0) return null;
  const { schemas } = state;
  const identity = schemas.identityOf(prepared.isNormalized ? schemas.parse(prepared, { isNew: false }) : prepared.schema);
  const same = similar.findLast((version) => schemas.identityOfVersion(version) === identity);
  if (same !== undefined || (prepared.type === 'PROTOBUF' && !mayBeReordered)) return same ?? null;
  const reordered = reorderedIdentity(state, prepared);
  return reordered === null ? null : (similar.findLast((version) => schemas.identityOfVersion(version) === reordered) ?? null);
}

/**
 * Returns the identity that the schema would have if another registry had stored it, or null for Avro. Karapace sorts the keys of
 * JSON Schemas, and Confluent's registry reorders .proto files.
 */
function reorderedIdentity({ schemas }: RegistryState, prepared: Prepared): string | null {
  const { type, schema, isNormalized } = prepared;
  if (type === 'PROTOBUF') return schemas.identityOf(schema, isNormalized ? 'confluentNormalIdentity' : 'confluentIdentity');
  return type === 'JSON' ? schemas.identityOf(schemas.parse({ ...prepared, text: schema.normalized() }, { isNew: false })) : null;
}

/**
 * Returns the latest candidate that equals the request's schema once the candidate's references are inlined, which is how Avro
 * clients send a schema. To test a candidate, the request's text is parsed with that candidate's references.
 */
function withInlinedReferences(
  state: RegistryState,
  candidates: readonly SchemaVersion[],
  request: SchemaRequest,
): SchemaVersion | null {
  const isInlinedForm = (version: SchemaVersion): boolean => {
    try {
      const prepared = prepare(state, { ...request, references: version.content.references }, { isNew: false });
      return withSameSchema(state, [version], prepared) !== null;
    } catch (error) {
      if (error instanceof RegistryError) return false;
      throw error;
    }
  };
  const referring = candidates.filter(({ content }) => content.references.length > 0);
  return referring.slice(-maxParsedCandidates).findLast(isInlinedForm) ?? null;
}

/**
 * Returns a test for references that equal the schema's. A serializer lists them in the order of the imports, so the order counts
 * only if it can change the schema's meaning.
 */
function referenceMatcher({ schemas }: RegistryState, prepared: Prepared): (other: readonly SchemaReference[]) => boolean {
  const isOrdered = schemas.dependsOnOrder(prepared);
  const keyOf = (references: readonly SchemaReference[]): string => {
    const keys = references.map(({ name, subject, version }) => JSON.stringify([name, subject, version]));
    return (isOrdered ? keys : keys.sort()).join();
  };
  const wanted = keyOf(prepared.references);
  return (other) => other.length === prepared.references.length && keyOf(other) === wanted;
}

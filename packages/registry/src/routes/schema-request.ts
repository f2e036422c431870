/**
 * Parses the schema in a request body. Unknown fields are ignored, as in Confluent's registry. A field that is misspelled,
 * unsupported or of the wrong type is rejected.
 */
import { limitTable, typoFinder } from '@jackdaw/base';
import { fieldsOf } from '@jackdaw/http';
import {
  isEmpty,
  latestVersion,
  objectOrNull,
  parseMetadata,
  parseRuleSet,
  referredSubject,
  registryErrors,
  type RegistryState,
  type SchemaReference,
  type SchemaRequest,
} from '@jackdaw/schemas';
import { expectAuthorized, expectReadableReferences } from '../authorization.ts';
import { isTrue, subjectOf, type Call } from '../call.ts';
import { expectSchemaSize } from '../size-limit.ts';

const maxVersion = 2 ** 31 - 1;
const maxReferences = limitTable.schemaReferences.value;
const supportedFields = ['schema', 'schemaType', 'references', 'metadata', 'ruleSet', 'version', 'id'];
const tagFields = new Set(['schemaTagsToAdd', 'schemaTagsToRemove', 'propagateSchemaTags']);

export function schemaRequestOf(state: RegistryState, call: Call): SchemaRequest {
  const fields = fieldsOf(call.body);
  expectSupportedFields(fields);
  const { schema, schemaType, references, metadata, ruleSet, version } = fields;
  if (!isEmpty(references) && !Array.isArray(references)) throw registryErrors.invalidSchema('references must be an array');
  const subject = subjectOf(call);
  if (Array.isArray(references) && references.length > maxReferences) {
    throw registryErrors.invalidSchema(`The schema has ${references.length} references; the limit is ${maxReferences}`);
  }
  const id = requested('id', fields['id']);
  // Detect a registry response that a client has posted to another subject. Its `version` field is ignored, because that number
  // belongs to the source subject.
  const isCopy = id === null && !isEmpty(fields['guid']) && !isEmpty(fields['subject']) && fields['subject'] !== subject;
  const request = {
    subject,
    type: stringOf('schemaType', schemaType) || 'AVRO',
    text: stringOf('schema', schema),
    references: Array.isArray(references) ? (references as unknown[]).map(referenceOf) : [],
    metadata: parseMetadata('metadata', metadata),
    ruleSet: parseRuleSet('ruleSet', ruleSet),
    version: isCopy ? null : version === latestVersion || version === 'latest' ? latestVersion : requested('version', version),
    id,
    // Only an import can create a deleted version.
    isDeleted: id === null ? undefined : deletedOf(fields['deleted']),
    isNormalized: isTrue(call, 'normalize'),
    isForced: isTrue(call, 'force'),
    mayRead: (other: string) => call.caller.may('read', other),
  };
  // Reject an oversized schema text before it is parsed. The check is skipped if the subject already has an oversized version,
  // which was registered under a higher limit.
  const { limits } = call.host;
  const isLarge = ({ text }: { readonly text: string }): boolean => text.length > limits.valueOf('schemaBytes');
  if (isLarge(request) && !state.versions(subject).some(({ content }) => isLarge(content)))
    expectSchemaSize(limits, request.text.length);
  // Responses can reveal referenced schemas, so the caller must be allowed to read them.
  for (const reference of request.references) expectAuthorized(call, 'read', referredSubject(subject, reference.subject));
  expectReadableReferences(state, request, call.caller);
  return request;
}

/** Parses a version number. `latest` and −1 select the latest version. */
export function versionIn(text: string): number {
  const trimmed = text.trim().toLowerCase();
  if (trimmed === 'latest' || trimmed === String(latestVersion)) return latestVersion;
  const version = Number(trimmed);
  if (/^\d+$/.test(trimmed) && version >= 1 && version <= maxVersion) return version;
  throw registryErrors.invalidVersion(text.slice(0, 100));
}

function expectSupportedFields(fields: Readonly<Record<string, unknown>>): void {
  const name = [...tagFields].find((one) => fields[one] !== false && !isEmpty(fields[one]));
  if (name !== undefined) {
    throw registryErrors.invalidSchema(`${name} is not supported; put the tags in the schema or in metadata.tags`);
  }
  const others = Object.keys(fields).filter((one) => fields[one] !== null && !supportedFields.includes(one));
  if (others.length === 0) return;
  const missing = supportedFields.filter((one) => fields[one] === undefined);
  // Look for misspelled field names. An unknown field with an empty value is harmless, unless it is a misspelled `metadata` or
  // `ruleSet`: an empty value for those is meant to drop the inherited metadata or rules.
  const typo =
    typoFinder(missing)(others.filter((one) => !isEmpty(fields[one]) && fields[one] !== 'AVRO')) ??
    typoFinder(missing.filter((one) => one === 'metadata' || one === 'ruleSet'))(others);
  if (typo !== null) throw registryErrors.invalidSchema(`Unknown field ${typo.name}; did you mean ${typo.intended}?`);
}

/** Rejects an import that names another GUID than the schema gets here, because records with that GUID would not resolve. */
export function expectGuid(call: Call, computed: string): void {
  const guid = stringOf('guid', fieldsOf(call.body)['guid']).toLowerCase();
  if (guid === '' || guid === computed) return;
  throw registryErrors.invalidSchema(
    `The guid is ${guid.slice(0, 100)}, but a GUID follows from the schema and cannot be chosen: it is ${computed} here. ` +
      'Omit the field if no record has that GUID in a header',
  );
}

function deletedOf(value: unknown): boolean | undefined {
  if (typeof value === 'boolean' || value === undefined || value === null) return value ?? undefined;
  throw registryErrors.invalidSchema('deleted must be true or false');
}

function stringOf(field: string, value: unknown): string {
  if (typeof value === 'string' || value === undefined || value === null) return value ?? '';
  throw registryErrors.invalidSchema(`${field} must be a string`);
}

/** Parses an optional id or version. Clients send 0 or −1 for "not set". */
function requested(field: 'id' | 'version', given: unknown): number | null {
  const value = typeof given === 'string' && /^-?\d{1,20}$/.test(given) ? Number(given) : given;
  if (isEmpty(value) || value === 0 || value === -1) return null;
  if (isPositive(value)) return value;
  const shown = typeof value === 'number' ? value : 'not a number';
  throw registryErrors.invalidSchema(`The ${field} is ${shown}; it must be between 1 and ${maxVersion}`);
}

function isPositive(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 && value <= maxVersion;
}

function referenceOf(value: unknown): SchemaReference {
  const { name, subject, version } = objectOrNull(value) ?? {};
  const isVersion = version === latestVersion || isPositive(version);
  if (typeof name === 'string' && typeof subject === 'string' && isVersion) return { name, subject, version };
  throw registryErrors.invalidSchema(
    `Invalid reference: ${JSON.stringify(value).slice(0, 200)}; it needs a name, a subject and a version`,
  );
}

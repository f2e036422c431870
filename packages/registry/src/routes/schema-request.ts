/**
 * Parses the schema in a request body. It tolerates empty values and the fields of responses, because clients send back whole
 * responses. Any other field that is unknown, unsupported or of the wrong type is rejected.
 */
import { typoFinder } from '@jackdaw/base';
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

const maxVersion = 2 ** 31 - 1;
const maxReferences = 1_000;
const supportedFields = ['schema', 'schemaType', 'references', 'metadata', 'ruleSet', 'version', 'id'];
const responseFields = new Set(['subject', 'guid', 'ts', 'deleted', 'maxId', 'schemaTags', 'aliases', 'resolved']);
const tagFields = new Set(['schemaTagsToAdd', 'schemaTagsToRemove', 'propagateSchemaTags']);
const findTypo = typoFinder(supportedFields);

export function schemaRequestOf(state: RegistryState, call: Call): SchemaRequest {
  const fields = fieldsOf(call.body);
  expectSupportedFields(fields);
  const { schema, schemaType, references, metadata, ruleSet, version, id } = fields;
  if (!isEmpty(references) && !Array.isArray(references)) throw registryErrors.invalidSchema('references must be an array');
  const subject = subjectOf(call);
  if (Array.isArray(references) && references.length > maxReferences) {
    throw registryErrors.invalidSchema(`The schema has ${references.length} references; the limit is ${maxReferences}`);
  }
  const request = {
    subject,
    type: stringOf('schemaType', schemaType) || 'AVRO',
    text: stringOf('schema', schema),
    references: Array.isArray(references) ? (references as unknown[]).map(referenceOf) : [],
    metadata: parseMetadata('metadata', metadata),
    ruleSet: parseRuleSet('ruleSet', ruleSet),
    version: version === latestVersion ? latestVersion : requested('version', version),
    id: requested('id', id),
    isDeleted: deletedOf(fields['deleted']),
    isNormalized: isTrue(call, 'normalize'),
    isForced: isTrue(call, 'force'),
    mayRead: (other: string) => call.caller.may('read', other),
  };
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
  const others = Object.keys(fields).filter((name) => !supportedFields.includes(name) && !responseFields.has(name));
  // A misspelled field matters even if it is empty: `"ruleSet": {}` drops the inherited rules.
  const typo = findTypo(others.filter((name) => fields[name] !== null));
  if (typo !== null) throw registryErrors.invalidSchema(`Unknown field ${typo.name}; did you mean ${typo.intended}?`);
  const name = others.find((one) => fields[one] !== false && !isEmpty(fields[one]));
  if (name === undefined) return;
  if (tagFields.has(name))
    throw registryErrors.invalidSchema(`${name} is not supported; put the tags in the schema or in metadata.tags`);
  throw registryErrors.invalidSchema(`Unknown field ${name.slice(0, 100)}; the fields are ${supportedFields.join(', ')}`);
}

/** Rejects a registration that names another GUID than the schema gets here, because records with that GUID would not resolve. */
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

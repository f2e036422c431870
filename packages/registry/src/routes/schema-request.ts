/**
 * Parses the schema in a request body. It tolerates unknown fields and empty values for unused ones, because clients send both.
 */
import { fieldsOf } from '@jackdaw/http';
import {
  latestVersion,
  objectOrNull,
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

export function schemaRequestOf(state: RegistryState, call: Call): SchemaRequest {
  const { schema, schemaType, references, metadata, ruleSet, version, id } = fieldsOf(call.body);
  const subject = subjectOf(call);
  if (Array.isArray(references) && references.length > maxReferences) {
    throw registryErrors.invalidSchema(`The schema has ${references.length} references; the limit is ${maxReferences}`);
  }
  const request = {
    subject,
    type: typeof schemaType === 'string' && schemaType !== '' ? schemaType : 'AVRO',
    text: typeof schema === 'string' ? schema : '',
    references: Array.isArray(references) ? (references as unknown[]).map(referenceOf) : [],
    metadata: objectOrNull(metadata),
    ruleSet: objectOrNull(ruleSet),
    version: requested('version', version),
    id: requested('id', id),
    isNormalized: isTrue(call, 'normalize'),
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

/** Parses an optional id or version. A value that overflows int32 is rejected, not ignored. */
function requested(field: 'id' | 'version', value: unknown): number | null {
  if (typeof value === 'number' && value > maxVersion) {
    throw registryErrors.invalidSchema(`The ${field} is ${value}; it must be between 1 and ${maxVersion}`);
  }
  return positive(value);
}

/** Returns null unless the value is a positive int32. Clients send 0 or −1 for "not set". */
function positive(value: unknown): number | null {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0 && value <= maxVersion ? value : null;
}

function referenceOf(value: unknown): SchemaReference {
  const { name, subject, version } = objectOrNull(value) ?? {};
  const isVersion = version === latestVersion || positive(version) !== null;
  if (typeof name === 'string' && typeof subject === 'string' && isVersion) return { name, subject, version: version as number };
  throw registryErrors.invalidSchema(
    `Invalid reference: ${JSON.stringify(value).slice(0, 200)}; it needs a name, a subject and a version`,
  );
}

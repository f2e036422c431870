/**
 * Converts schemas to the REST API's format, omitting empty fields.
 */
import { misspellings } from '@jackdaw/base';
import { referredSubject, registryErrors, shortened } from '@jackdaw/schemas';
import type { RegistryState, SchemaContent, SchemaVersion } from '@jackdaw/schemas';
import { expectReadableReferences } from './authorization.ts';
import { isTrue, rejectParameters, type Call } from './call.ts';
import { storedSchemaOf, type Match } from './stored-schema.ts';

export function describeVersion({ subject, version, id, content, isDeleted }: SchemaVersion): object {
  return { subject, version, id, ...describeContent(content), ...(isDeleted && { deleted: true }) };
}

export function describeContent({ guid, type, text, references, metadata, ruleSet }: SchemaContent): object {
  return {
    guid,
    schemaType: type,
    ...(references.length > 0 && { references }),
    ...(metadata !== null && { metadata }),
    ...(ruleSet !== null && { ruleSet }),
    schema: text,
  };
}

/** Returns the fields of a response that the query parameters `format` and `referenceFormat` change. */
export function formattedFields(state: RegistryState, call: Call, version: SchemaVersion): object {
  rejectParameters(call, 'findTags');
  const { references } = version.content;
  const isQualified = choiceOf(call, 'referenceFormat', ['qualified']) !== null && references.length > 0;
  return {
    ...(isQualified && {
      references: references.map((one) => ({ ...one, subject: referredSubject(version.subject, one.subject) })),
    }),
    schema: textOf(state, call, version),
  };
}

/**
 * With `withReferences=true`, returns a `resolved` response field: the schema and its references, exactly as the broker uses them
 * to encode and decode records. A client that fetched the references itself could get other schemas, because requests for a
 * subject follow aliases and references do not.
 */
export function resolvedField(state: RegistryState, call: Call, match: Match): object {
  return isTrue(call, 'withReferences') ? { resolved: storedSchemaOf(state, match, call.caller) } : {};
}

/** Returns the schema as stored, or in the form that the query parameter `format` selects. */
export function textOf(state: RegistryState, call: Call, version: SchemaVersion): string {
  const { subject, content } = version;
  const format = choiceOf(call, 'format', ['serialized', 'resolved']);
  if (format === null || (format === 'resolved' && content.type !== 'AVRO')) return content.text;
  if (format === 'resolved') expectReadableReferences(state, { subject, references: content.references }, call.caller);
  return state.schemas.formatted(version, format);
}

/**
 * Returns the query parameter's value if it is one of `choices`. Throws if the value looks like a misspelled choice, or is
 * `ignore_extensions`, which only Confluent's registry supports. Any other value is ignored, as in Confluent's registry, and the
 * result is null.
 */
function choiceOf<Choice extends string>({ query }: Call, name: string, choices: readonly Choice[]): Choice | null {
  const value = query.get(name)?.toLowerCase() ?? '';
  const choice = choices.find((one) => one === value) ?? null;
  if (choice !== null || value === '') return choice;
  if (value !== 'ignore_extensions' && misspellings(choices)(value) === null) return null;
  throw registryErrors.notPermitted(`${name}=${shortened(value, 100)} is not supported; use ${choices.join(' or ')}, or omit it`);
}

/**
 * Parses `_schemas` records written by any registry, accepting any property order and unknown properties.
 */
import type { JsonObject, SchemaReference } from './content-fields.ts';
import { contextKey, schemaKey, settingKey, type RegistryRecord, type SchemaFields, type Scope } from './records.ts';

export type ParsedRecord = {
  /** The record's key in Jackdaw's canonical form. */
  readonly key: string;
} & (
  | { readonly type: 'SCHEMA'; readonly subject: string; readonly version: number; readonly fields: SchemaFields | null }
  | { readonly type: 'CONFIG'; readonly scope: Scope; readonly config: JsonObject | null }
  | { readonly type: 'MODE'; readonly scope: Scope; readonly mode: string | null }
  | { readonly type: 'CONTEXT'; readonly context: string; readonly isThere: boolean }
  | { readonly type: 'DELETE_SUBJECT'; readonly subject: string; readonly version: number }
  | { readonly type: 'CLEAR_SUBJECT'; readonly scope: Scope }
  | { readonly type: 'NOOP' }
);

interface SchemaKeyFields {
  /** The record's key in Jackdaw's canonical form. */
  readonly key: string;
  readonly subject: string;
  readonly version: number;
}

const base64Md5 = /^[A-Za-z\d+/]{22}==$/;
const noReferences: readonly SchemaReference[] = [];
/** A fast path for what `schemaKey` writes when the subject needs no escaping, which covers nearly all keys. */
const plainSchemaKey = /^\{"keytype":"SCHEMA","subject":"([ !#-[\]-~]+)","version":([1-9]\d{0,8}),"magic":1\}$/;

/** Parses a record. Returns null if it is malformed or of an unknown type. */
export function parseRecord(record: RegistryRecord): ParsedRecord | null {
  const value = record.value === null ? null : fieldsIn(record.value);
  if (value === null && record.value !== null) return null;
  const plain = plainSchemaKey.exec(record.key);
  if (plain !== null) return parseSchema({ key: record.key, subject: plain[1] ?? '', version: Number(plain[2]) }, value);
  const key = fieldsIn(record.key);
  if (key === null) return null;
  const scope = typeof key['subject'] === 'string' && key['subject'] !== '' ? key['subject'] : null;
  switch (key['keytype']) {
    case 'SCHEMA':
      if (!isWhole(key['version'])) return null;
      return parseSchema({ key: schemaKey(scope ?? '', key['version']), subject: scope ?? '', version: key['version'] }, value);
    case 'CONFIG':
      return {
        type: 'CONFIG',
        key: settingKey('CONFIG', scope),
        scope,
        config: value === null ? null : without(value, 'subject'),
      };
    case 'MODE':
      return parseMode(scope, value);
    case 'CONTEXT':
      if (typeof key['context'] !== 'string') return null;
      return { type: 'CONTEXT', key: contextKey(key['context']), context: key['context'], isThere: value !== null };
    // DELETE_SUBJECT and CLEAR_SUBJECT records are only overwritten and never tombstoned, so their keys need no canonical form.
    case 'DELETE_SUBJECT':
      if (!isWhole(value?.['version'])) return null;
      return { type: 'DELETE_SUBJECT', key: record.key, subject: scope ?? '', version: value['version'] };
    case 'CLEAR_SUBJECT':
      return value === null ? null : { type: 'CLEAR_SUBJECT', key: record.key, scope };
    case 'NOOP':
      return { type: 'NOOP', key: record.key };
    default:
      return null;
  }
}

/** Parses a SCHEMA record. A topic may hold a million of them, so avoid spread copies here and in the callees. */
function parseSchema({ key, subject, version }: SchemaKeyFields, value: JsonObject | null): ParsedRecord | null {
  if (value === null) return { type: 'SCHEMA', key, subject, version, fields: null };
  const { id, md5, schema, schemaType, references, metadata, ruleSet, deleted } = value;
  if (!isWhole(id) || typeof schema !== 'string') return null;
  const fields = {
    subject,
    version,
    id,
    md5: typeof md5 === 'string' && base64Md5.test(md5) ? md5 : undefined,
    schemaType: typeof schemaType === 'string' ? schemaType : 'AVRO',
    references: referencesIn(references),
    metadata: objectOrNull(metadata),
    ruleSet: objectOrNull(ruleSet),
    schema,
    deleted: deleted === true,
  };
  return { type: 'SCHEMA', key, subject, version, fields };
}

function parseMode(scope: Scope, value: JsonObject | null): ParsedRecord | null {
  const mode = value?.['mode'] ?? null;
  if (mode !== null && typeof mode !== 'string') return null;
  return { type: 'MODE', key: settingKey('MODE', scope), scope, mode };
}

/** Returns the well-formed references and drops the rest. References in requests have already been validated. */
function referencesIn(value: unknown): readonly SchemaReference[] {
  if (!Array.isArray(value)) return noReferences;
  return (value as unknown[]).flatMap((one) => {
    const { name, subject, version } = (typeof one === 'object' && one !== null ? one : {}) as JsonObject;
    const isReference = typeof name === 'string' && typeof subject === 'string' && typeof version === 'number';
    return isReference ? [{ name, subject, version }] : [];
  });
}

export function objectOrNull(value: unknown): JsonObject | null {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : null;
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function fieldsIn(json: string): JsonObject | null {
  try {
    return objectOrNull(JSON.parse(json));
  } catch {
    return null;
  }
}

function without(fields: JsonObject, name: string): JsonObject {
  return Object.fromEntries(Object.entries(fields).filter(([one]) => one !== name));
}

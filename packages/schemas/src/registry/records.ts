/**
 * Builds `_schemas` records exactly as Confluent's registry writes them. Compaction compares keys byte for byte, so different
 * property order or spacing would make a different key, and data deleted under one spelling would reappear under the other.
 *
 * Empty values are omitted, including a key's subject, which the global config does not have.
 */
import type { JsonObject, SchemaReference } from './content-fields.ts';

export interface RegistryRecord {
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: string | null;
}

/** The fields of a SCHEMA record, in the order in which they are serialized. */
export interface SchemaFields {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly md5?: string | undefined;
  readonly schemaType: string;
  readonly references: readonly SchemaReference[];
  readonly metadata: JsonObject | null;
  readonly ruleSet: JsonObject | null;
  readonly schema: string;
  readonly deleted: boolean;
}

/** The target of a setting: a subject, a context prefix, or null for the top-level default. */
export type Scope = string | null;

export function schemaKey(subject: string, version: number): string {
  // This runs for every record in the topic, and concatenation is several times faster than serializing an object.
  const name = subject === '' ? '' : `"subject":${JSON.stringify(subject)},`;
  return `{"keytype":"SCHEMA",${name}"version":${version},"magic":1}`;
}

export function settingKey(keytype: 'CONFIG' | 'MODE', scope: Scope): string {
  return JSON.stringify({ keytype, ...named(scope), magic: 0 });
}

export function schemaRecord(fields: SchemaFields): RegistryRecord {
  const { subject, version, id, md5, schemaType, references, metadata, ruleSet, schema, deleted } = fields;
  const value = {
    subject,
    version,
    id,
    md5,
    schemaType,
    ...(references.length > 0 && { references }),
    ...(metadata !== null && { metadata }),
    ...(ruleSet !== null && { ruleSet }),
    schema,
    deleted,
  };
  return { key: schemaKey(subject, version), value: JSON.stringify(value) };
}

/** Builds the record that soft-deletes a subject's versions up to `version`. */
export function deleteSubjectRecord(subject: string, version: number): RegistryRecord {
  return {
    key: JSON.stringify({ keytype: 'DELETE_SUBJECT', ...named(subject), magic: 0 }),
    value: JSON.stringify({ subject, version }),
  };
}

/** Builds the record that purges the soft-deleted versions in a scope. */
export function clearSubjectRecord(scope: Scope): RegistryRecord {
  return {
    key: JSON.stringify({ keytype: 'CLEAR_SUBJECT', ...named(scope), magic: 0 }),
    value: JSON.stringify(named(scope)),
  };
}

export function contextKey(context: string): string {
  return JSON.stringify({ keytype: 'CONTEXT', tenant: 'default', context, magic: 0 });
}

export function contextRecord(context: string): RegistryRecord {
  return { key: contextKey(context), value: JSON.stringify({ tenant: 'default', context }) };
}

export function named(scope: Scope): { readonly subject?: string } {
  return scope === null || scope === '' ? {} : { subject: scope };
}

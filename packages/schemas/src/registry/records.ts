/**
 * The records of `_schemas`, as Confluent's registry writes them. Compaction compares the bytes of keys: another order of the
 * properties, or a space, would be another key, and what was deleted under one of them would come back under the other.
 *
 * What is empty is left out, a key's subject as well: the global configuration has none.
 */
import type { JsonObject, SchemaReference } from './contents.ts';

export interface RegistryRecord {
  readonly key: string;
  /** Null deletes the key. */
  readonly value: string | null;
}

/** In the order of the stored properties. */
export interface SchemaFields {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly schemaType: string;
  readonly references: readonly SchemaReference[];
  readonly metadata: JsonObject | null;
  readonly ruleSet: JsonObject | null;
  readonly schema: string;
  readonly deleted: boolean;
}

/** A subject's, a context's, or everybody's (null). */
export type Scope = string | null;

export function schemaKey(subject: string, version: number): string {
  // Asked for every record of the topic: several times as fast as an object.
  const name = subject === '' ? '' : `"subject":${JSON.stringify(subject)},`;
  return `{"keytype":"SCHEMA",${name}"version":${version},"magic":1}`;
}

export function settingKey(keytype: 'CONFIG' | 'MODE', scope: Scope): string {
  return JSON.stringify({ keytype, ...named(scope), magic: 0 });
}

export function schemaRecord(fields: SchemaFields): RegistryRecord {
  const { subject, version, id, schemaType, references, metadata, ruleSet, schema, deleted } = fields;
  const value = {
    subject,
    version,
    id,
    schemaType,
    ...(references.length > 0 && { references }),
    ...(metadata !== null && { metadata }),
    ...(ruleSet !== null && { ruleSet }),
    schema,
    deleted,
  };
  return { key: schemaKey(subject, version), value: JSON.stringify(value) };
}

/** Marks the versions up to `version` as deleted. */
export function deleteSubjectRecord(subject: string, version: number): RegistryRecord {
  return {
    key: JSON.stringify({ keytype: 'DELETE_SUBJECT', ...named(subject), magic: 0 }),
    value: JSON.stringify({ subject, version }),
  };
}

/** Forgets what is deleted in a scope. */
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

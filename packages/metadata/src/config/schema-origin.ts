/**
 * The topic configs that tell readers whose schemas a topic's records use, if those are not registered under the topic's own
 * subjects.
 */
import type { ValidationError } from '@jackdaw/base';
import { invalidTopicName } from '../topic-name.ts';
import type { ConfigValue } from './config-key.ts';

export const schemaOriginKey = 'jackdaw.schema.origin';
/** The origin of a topic whose records may use the schemas of all subjects. */
export const anySchemaOrigin = '*';

/** The configs that {@link schemaOriginOf} reads. */
export const schemaOriginKeys: readonly string[] = [
  schemaOriginKey,
  'jackdaw.retry.to',
  'confluent.key.subject.name.strategy',
  'confluent.value.subject.name.strategy',
];

/** Returns the topic whose subjects also apply to this topic's keys or values, {@link anySchemaOrigin}, or null. */
export function schemaOriginOf(overrides: ReadonlyMap<string, string>, part: 'key' | 'value'): string | null {
  const textOf = (key: string): string => overrides.get(key)?.trim() ?? '';
  if (textOf(`confluent.${part}.subject.name.strategy`).endsWith('RecordNameStrategy')) return anySchemaOrigin;
  return textOf(schemaOriginKey) || textOf('jackdaw.retry.to') || null;
}

export function checkSchemaOrigin(value: ConfigValue): ValidationError | null {
  const isValid = typeof value === 'string' && (value === '' || value === anySchemaOrigin || invalidTopicName(value) === null);
  return isValid ? null : `it must be the name of a topic, or ${anySchemaOrigin} for all subjects`;
}

/**
 * The topic config that names the schema registry context of a topic's schemas.
 */
import type { ValidationError } from '@jackdaw/base';
import type { ConfigValue } from './config-key.ts';

export const schemaContextKey = 'confluent.schema.validation.context.name';

/** Returns the topic's context with its leading dot, or null if the topic has no context of its own. */
export function schemaContextOf(overrides: ReadonlyMap<string, string>): string | null {
  const name = overrides.get(schemaContextKey)?.trim() ?? 'default';
  return name === 'default' || name === '.' ? null : name;
}

export function checkSchemaContext(value: ConfigValue): ValidationError | null {
  const isValid = typeof value === 'string' && value !== '.__GLOBAL' && /^(?:default|\.[^:\p{Cc}]*)$/u.test(value);
  return isValid ? null : 'it must be default, or the name of a context with its leading dot and without colons, such as .sales';
}

/**
 * Converts the value of a broker config into the default of a topic or group config. Validation uses the same conversion, so a
 * broker config cannot have a value that its topic or group config would reject.
 */
import type { ValidationError } from '@jackdaw/base';
import type { ConfigKey, ConfigSynonym } from './config-key.ts';
import { groupConfigKeys } from './group-keys.ts';
import { canonicalConfigText, parseConfigValue } from './parse-value.ts';
import { topicConfigKeys } from './topic-keys.ts';

/** A topic or group config, and one of the broker configs that supply its default. */
export interface Inheritance {
  readonly key: ConfigKey;
  readonly synonym: ConfigSynonym;
}

/** Keyed by the name of the broker config. */
export const inheritances: ReadonlyMap<string, Inheritance> = new Map(
  [...topicConfigKeys.values(), ...groupConfigKeys.values()].flatMap((key) =>
    key.synonyms.map((synonym) => [synonym.name, { key, synonym }] as const),
  ),
);

/** `brokerText` must be of the broker config's type. As in Kafka, every negative retention time means no limit. */
export function inheritedText(key: ConfigKey, { multiplier }: ConfigSynonym, brokerText: string): string {
  if (key.name === 'retention.ms' && Number(brokerText) < 0) return '-1';
  return canonicalConfigText(key, multiplier === 1 ? brokerText : String(BigInt(brokerText.trim()) * BigInt(multiplier)));
}

/** Returns the error if topics or groups cannot inherit this value of a broker config. */
export function validateInheritedValue(brokerName: string, brokerText: string): ValidationError | null {
  const inheritance = inheritances.get(brokerName);
  if (inheritance === undefined) return null;
  const { key, synonym } = inheritance;
  const text = inheritedText(key, synonym, brokerText);
  // One topic may keep nothing, but Kafka does not allow that as the default.
  if (key.name === 'retention.ms' && text === '0') {
    return `Invalid value 0 for configuration ${brokerName}: Value must be at least 1, or negative for no limit`;
  }
  const parsed = parseConfigValue({ ...key, name: brokerName }, text);
  return parsed.ok ? null : parsed.error;
}

/**
 * For each topic config that decides when records are deleted, the value that deletes none. It replaces an invalid stored value,
 * because the next default may be shorter than the operator intended.
 */
const retainingValues: ReadonlyMap<string, string> = new Map([
  ['cleanup.policy', ''],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
  ['delete.retention.ms', '9223372036854775807'],
  ['min.compaction.lag.ms', '9223372036854775807'],
]);

/**
 * Returns the value to apply instead of an invalid value of a topic config, or null if the next default applies. No default
 * deletes sooner than a value of 0.
 */
export function retainingValueFor(topicKeyName: string, invalidText: string): string | null {
  return /^[+-]?0+$/.test(invalidText.trim()) ? null : (retainingValues.get(topicKeyName) ?? null);
}

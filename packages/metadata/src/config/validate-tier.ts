/**
 * Validates the topic configs of tiered storage in combination, with the rules and messages of Kafka's `LogConfig`. Like Kafka,
 * it accepts any `local.retention.*` and `remote.*` values on a topic whose tier is off.
 */
import type { ValidationError } from '@jackdaw/base';
import type { ConfigMap, ConfigView } from './config-view.ts';
import { scheduledTopicOf } from './schedule-keys.ts';
import { effectiveTopicConfigText } from './topic-config.ts';

type Unit = 'bytes' | 'ms';
type TextOf = (name: string) => string;

export function isTierEnabled(overrides: ConfigMap): boolean {
  return isTrue(overrides.get('remote.storage.enable'));
}

/** Validates the configs of a topic whose tier is on. Values that the topic inherits from the brokers count too. */
export function validateTieredTopic(overrides: ConfigMap, view: ConfigView): ValidationError | null {
  const textOf: TextOf = (name) => effectiveTopicConfigText(name, overrides, view) ?? '';
  if (textOf('cleanup.policy').includes('compact')) {
    return 'Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.';
  }
  if (scheduledTopicOf(overrides) !== null) {
    return 'A schedule or retry topic cannot use remote log storage, because its leader needs all pending records on disk.';
  }
  const checks = [checkLocalRetention, checkCopyLag, checkCopyDisabled];
  return checks.flatMap((check) => [check(textOf, 'bytes'), check(textOf, 'ms')]).find((error) => error !== null) ?? null;
}

function checkLocalRetention(textOf: TextOf, unit: Unit): ValidationError | null {
  const [total, local] = [textOf(`retention.${unit}`), textOf(`local.retention.${unit}`)];
  if (Number(total) < 0 || local === '-2') return null;
  const invalid = `Invalid value ${local} for configuration local.retention.${unit}`;
  if (local === '-1') return `${invalid}: Value must not be -1 as retention.${unit} value is set as ${total}.`;
  return Number(local) > Number(total)
    ? `${invalid}: Value must not be more than retention.${unit} property value: ${total}`
    : null;
}

function checkCopyLag(textOf: TextOf, unit: Unit): ValidationError | null {
  const [lag, local] = [textOf(`remote.copy.lag.${unit}`), textOf(`local.retention.${unit}`)];
  const effective = local === '-2' ? textOf(`retention.${unit}`) : local;
  if (Number(effective) < 0 || Number(lag) <= Number(effective)) return null;
  const invalid = `Invalid value ${lag} for configuration remote.copy.lag.${unit}`;
  return `${invalid}: Value must not exceed local.retention.${unit} (effective value: ${effective})`;
}

function checkCopyDisabled(textOf: TextOf, unit: Unit): ValidationError | null {
  const local = textOf(`local.retention.${unit}`);
  if (!isTrue(textOf('remote.log.copy.disable')) || local === '-2' || local === textOf(`retention.${unit}`)) return null;
  return (
    `When \`remote.log.copy.disable\` is set to true, the \`local.retention.${unit}\` and \`retention.${unit}\` must be set to ` +
    'the identical value because there will be no more logs copied to the remote storage.'
  );
}

export function isTrue(text: string | undefined): boolean {
  return text?.trim().toLowerCase() === 'true';
}

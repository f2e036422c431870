/**
 * Validates the configs of topics, groups, mirrors and client metrics subscriptions. Each function returns null or the error
 * message, using Kafka's wording where possible.
 *
 * Only known config names are accepted, so a client cannot load code, files or environment variables.
 */

import type { ValidationError } from '@jackdaw/base';
import type { ConfigTable } from './config-key.ts';
import { clientMetricsConfigKeys, groupConfigKeys } from './group-keys.ts';
import { mirrorConfigKeys } from './mirror-keys.ts';
import { parseConfigValue, unknownName } from './parse-value.ts';
import { restoreIncompleteKey } from './restore-keys.ts';
import { scheduleProblem } from './schedule-keys.ts';
import { topicConfigKeys } from './topic-keys.ts';

/** Validates a single topic config. A null value is rejected, because deletion is a separate operation. */
export function validateTopicConfig(name: string, value: string | null): ValidationError | null {
  return validateIn(topicConfigKeys, 'topic', { name, value });
}

/** Validates a topic's overrides, individually and then in combination (`LogConfig.validate`). */
export function validateTopicConfigs(overrides: ReadonlyMap<string, string | null>): ValidationError | null {
  for (const [name, value] of overrides) {
    const error = validateTopicConfig(name, value);
    if (error !== null) return error;
  }
  const delay = delayProblem(overrides);
  if (delay !== null) return delay;
  const minLag = numberOf(overrides, 'min.compaction.lag.ms');
  const maxLag = numberOf(overrides, 'max.compaction.lag.ms');
  if (minLag > maxLag) {
    return `conflict topic config setting min.compaction.lag.ms (${minLag}) > max.compaction.lag.ms (${maxLag})`;
  }
  return scheduleProblem(overrides);
}

/**
 * Validates a topic's delivery delay. The delay is measured from the append time, so it needs LogAppendTime. Retention must be
 * longer than the delay, or records would be deleted before they become readable. During a restore, the topic uses CreateTime,
 * because the restore supplies the original append times.
 */
function delayProblem(overrides: ReadonlyMap<string, string | null>): ValidationError | null {
  const delayMs = numberOf(overrides, 'jackdaw.delivery.delay.ms');
  if (delayMs === 0) return null;
  const isRestoring = overrides.get(restoreIncompleteKey) === 'true';
  if (overrides.get('message.timestamp.type') !== 'LogAppendTime' && !isRestoring) {
    return 'jackdaw.delivery.delay.ms needs message.timestamp.type=LogAppendTime on the topic: set both';
  }
  const retentionMs = numberOf(overrides, 'retention.ms');
  if (retentionMs < 0 || retentionMs > delayMs) return null;
  return `retention.ms (${retentionMs}) must be longer than jackdaw.delivery.delay.ms (${delayMs}), or -1`;
}

export function validateGroupConfig(name: string, value: string | null): ValidationError | null {
  return validateIn(groupConfigKeys, 'group', { name, value });
}

export function validateMirrorConfig(name: string, value: string | null): ValidationError | null {
  return validateIn(mirrorConfigKeys, 'mirror', { name, value });
}

export function validateClientMetricsConfig(name: string, value: string | null): ValidationError | null {
  return validateIn(clientMetricsConfigKeys, 'client metrics', { name, value });
}

interface NamedValue {
  readonly name: string;
  readonly value: string | null;
}

function validateIn(table: ConfigTable, what: string, { name, value }: NamedValue): ValidationError | null {
  const key = table.get(name);
  if (key === undefined) return unknownName(table, what, name);
  if (value === null) return `Null value not supported for ${what} configs: ${name}`;
  const parsed = parseConfigValue(key, value);
  return parsed.ok ? null : parsed.error;
}

function numberOf(overrides: ReadonlyMap<string, string | null>, name: string): number {
  const key = topicConfigKeys.get(name);
  return Number(overrides.get(name) ?? key?.defaultValue ?? 0);
}

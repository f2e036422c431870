/** The topic configs that decide which records are kept. Topic protection and the previews of config changes compare them. */

import type { ConfigMap, ConfigView } from './config-view.ts';
import { scheduledTopicOf } from './schedule-keys.ts';
import { effectiveTopicConfigText } from './topic-config.ts';
import { topicConfigKeys } from './topic-keys.ts';
import { isTierEnabled } from './validate-tier.ts';

/** An unlimited amount is Infinity. */
export interface Retention {
  readonly isDeleting: boolean;
  readonly isCompacting: boolean;
  readonly isTiered: boolean;
  /** A schedule or retry topic applies only `retention.ms`, whatever its policy, and always keeps pending records. */
  readonly isScheduling: boolean;
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly deleteRetentionMs: number;
  readonly minCompactionLagMs: number;
}

export const topicRetentionKeys: readonly string[] = [
  'cleanup.policy',
  'remote.storage.enable',
  'jackdaw.schedule.enable',
  'jackdaw.retry.to',
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
];

/** The broker configs that supply the defaults of `topicRetentionKeys`. */
export const brokerRetentionKeys: readonly string[] = topicRetentionKeys.flatMap(
  (key) => topicConfigKeys.get(key)?.synonyms.map(({ name }) => name) ?? [],
);

export function retentionOf(overrides: ConfigMap, view: ConfigView): Retention {
  const amountOf = (name: string): number => {
    const amount = Number(effectiveTopicConfigText(name, overrides, view));
    return amount < 0 || amount >= Number.MAX_SAFE_INTEGER ? Infinity : amount;
  };
  const policy = effectiveTopicConfigText('cleanup.policy', overrides, view) ?? '';
  const isScheduling = scheduledTopicOf(overrides) !== null;
  return {
    isDeleting: isScheduling || policy.includes('delete'),
    isCompacting: !isScheduling && policy.includes('compact'),
    isTiered: isTierEnabled(overrides),
    isScheduling,
    retentionMs: amountOf('retention.ms'),
    retentionBytes: isScheduling ? Infinity : amountOf('retention.bytes'),
    deleteRetentionMs: amountOf('delete.retention.ms'),
    minCompactionLagMs: amountOf('min.compaction.lag.ms'),
  };
}

/** Returns the overrides after a change, in which null removes an override. */
export function withChanges(overrides: ConfigMap, changes: ReadonlyMap<string, string | null>): Map<string, string> {
  const changed = new Map(overrides);
  for (const [name, value] of changes) {
    if (value === null) changed.delete(name);
    else changed.set(name, value);
  }
  return changed;
}

/** Writes a queue's options as the values of a file. */
import { planQueue, type QueueOptions } from '@jackdaw/client';
import { dedupWindowKey } from '@jackdaw/protocol';
import { exactValue } from '../input/config-values.ts';
import type { ClusterQueue } from './cluster-queues.ts';
import { isManagedConfig } from './topic-format.ts';

export type QueueValues = ReadonlyMap<string, string | number | boolean>;

/** Returns the options that are defined, by their keys in a file. */
export function queueValuesOf(options: QueueOptions): QueueValues {
  const duration = (ms: number | undefined): string | undefined => {
    if (ms === undefined) return undefined;
    const text = exactValue('.ms', String(ms));
    return ms < 0 ? 'forever' : text === String(ms) ? `${ms}ms` : text;
  };
  const { rateLimit } = options;
  const values = {
    partitions: options.partitions,
    'replication-factor': options.replicationFactor,
    attempts: options.attempts,
    backoff: duration(options.backoffMs),
    'max-backoff': duration(options.maxBackoffMs),
    'lock-duration': duration(options.lockMs),
    retention: duration(options.retentionMs),
    'dead-letter-retention': duration(options.deadLetterRetentionMs),
    ordered: options.isOrdered,
    'id-window': duration(options.idWindowMs),
    'unique-until-finished': options.isUniqueUntilFinished,
    'rate-limit': rateLimit === null ? 'none' : rateLimit && `${rateLimit.max}/${duration(rateLimit.perMs)}`,
  };
  return new Map(Object.entries(values).flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])));
}

/** Returns the queue's options without those that `queue create` stores even if they are not given. */
export function chosenOptionsOf({ name, options }: ClusterQueue): QueueOptions {
  const unlessDefault = (option: 'retentionMs' | 'deadLetterRetentionMs' | 'idWindowMs', role: string, key: string) => {
    const planned = plannedParts(name, { ...options, [option]: undefined }).find((part) => part.role === role);
    return planned?.settings.find((setting) => setting.key === key)?.value === String(options[option])
      ? undefined
      : options[option];
  };
  return {
    ...options,
    retentionMs: unlessDefault('retentionMs', 'jobs', 'retention.ms'),
    deadLetterRetentionMs: unlessDefault('deadLetterRetentionMs', 'dead letters', 'retention.ms'),
    idWindowMs: unlessDefault('idWindowMs', 'jobs', dedupWindowKey),
  };
}

/** Describes the configs of the queue's topics and group that none of its options can express. */
export function findExtraConfigs({ name, options, topics, groupOverrides }: ClusterQueue): string[] {
  return plannedParts(name, options).flatMap(({ type, name: part, settings }) => {
    const overrides = type === 'group' ? groupOverrides : topics.find((topic) => topic.name === part)?.overrides;
    return [...(overrides ?? [])]
      .filter(([key, value]) => !settings.some((setting) => setting.key === key && setting.value === value))
      .filter(([key]) => !isManagedConfig(key) && key !== dedupWindowKey)
      .map(([key, value]) => `${key}=${value} of ${type} ${part}`);
  });
}

/** Leaves out the id window, with which planning fails if an operator has since shortened the retention. */
function plannedParts(name: string, options: QueueOptions): ReturnType<typeof planQueue> {
  const context = { isJackdaw: true, defaultPartitions: 1, defaultReplicationFactor: 1, inheritedMinIsr: null };
  return planQueue(name, { ...options, idWindowMs: undefined }, context);
}

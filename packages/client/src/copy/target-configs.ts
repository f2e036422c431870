/** Chooses the configs of a copy's new target. */
import type { ConfigEntry } from '../admin/configs.ts';
import type { LeftOutConfig } from './copy-params.ts';

/** Kafka's topic configs that describe the records, and not the cluster that stores them. */
const carriedKeys: ReadonlySet<string> = new Set([
  'cleanup.policy',
  'compression.gzip.level',
  'compression.lz4.level',
  'compression.type',
  'compression.zstd.level',
  'delete.retention.ms',
  'errors.deadletterqueue.group.enable',
  'file.delete.delay.ms',
  'flush.messages',
  'flush.ms',
  'index.interval.bytes',
  'max.compaction.lag.ms',
  'max.decompressed.message.bytes',
  'max.message.bytes',
  'message.timestamp.after.max.ms',
  'min.cleanable.dirty.ratio',
  'min.compaction.lag.ms',
  'preallocate',
  'retention.bytes',
  'retention.ms',
  'segment.bytes',
  'segment.index.bytes',
  'segment.jitter.ms',
  'segment.ms',
]);

const reasons: readonly (readonly [RegExp, string])[] = [
  [/^min\.insync\.|^unclean\.|\.throttled\.replicas$/, 'replication'],
  [/^remote\.|^local\.retention\./, 'tiering'],
  [/^message\.timestamp\.type$/, 'the copy keeps the timestamps'],
  [/^message\.timestamp\.(before|difference)\./, 'it would reject old records'],
];

/** The configs with which a topic accepts or keeps more records if their value is higher. -1 is unlimited. */
const limitKeys = [
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.message.bytes',
  'message.timestamp.after.max.ms',
];

export const unlimitedMs = '9223372036854775807';

/** The target needs these values to keep the records' timestamps, whatever its cluster's defaults are. */
const timestampConfigs = [
  ['message.timestamp.type', 'CreateTime'],
  ['message.timestamp.before.max.ms', unlimitedMs],
] as const;

export interface TargetConfigs {
  readonly configs: Map<string, string>;
  readonly leftOut: LeftOutConfig[];
}

/** `defaults` are the effective configs of a new topic in the target cluster, and `given` are the user's. */
export function chooseTargetConfigs(
  source: readonly Pick<ConfigEntry, 'name' | 'value' | 'source'>[],
  defaults: ReadonlyMap<string, string>,
  given: ReadonlyMap<string, string>,
): TargetConfigs {
  const configs = new Map<string, string>();
  const leftOut: LeftOutConfig[] = [];
  for (const { name, value, source: origin } of source) {
    if (value === null || given.has(name)) continue;
    const defaultValue = defaults.get(name);
    const isCarried = carriedKeys.has(name) && defaultValue !== undefined;
    if (isCarried && (origin === 'topic' || keepsLess(name, defaultValue, value))) configs.set(name, value);
    else if (origin === 'topic') leftOut.push({ name, value, reason: reasonToLeaveOut(name) });
  }
  for (const [name, value] of timestampConfigs) if ((defaults.get(name) ?? value) !== value) configs.set(name, value);
  return { configs: new Map([...configs, ...given]), leftOut };
}

function reasonToLeaveOut(name: string): string {
  if (carriedKeys.has(name)) return 'the target cluster does not have this config';
  return reasons.find(([pattern]) => pattern.test(name))?.[1] ?? 'not a config of Apache Kafka 4';
}

/** Whether a topic could lose records with this value of a config that it would keep with the source's value. */
export function keepsLess(name: string, value: string, sourceValue: string): boolean {
  if (name === 'cleanup.policy') return ['compact', 'delete'].some((one) => value.includes(one) !== sourceValue.includes(one));
  return limitKeys.includes(name) && limitOf(value) < limitOf(sourceValue);
}

export function limitOf(value: string | undefined): number {
  return value === undefined || Number(value) < 0 ? Infinity : Number(value);
}

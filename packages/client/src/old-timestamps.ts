/**
 * Warnings about timestamps, for the commands and pages that write records with their original timestamps. Apache Kafka accepts a
 * record that is older than the topic's retention, and deletes it at the next retention check. So does Jackdaw below
 * `jackdaw.version` 8.
 */
import { describeConfigs } from './admin/configs.ts';
import { describeFeatures } from './admin/features.ts';
import type { Cluster } from './cluster.ts';

export interface RetentionConfigs {
  /** The topic's effective configs. Null if the user is not allowed to read them. */
  readonly configs: ReadonlyMap<string, string> | null;
  /** Whether the cluster keeps a record for `retention.ms` from its arrival, however old its timestamp is. */
  readonly countsFromArrival: boolean;
}

const arrivalTimesLevel = 8;
const keys = ['retention.ms', 'cleanup.policy', 'message.timestamp.type'];
const defaultRetentionMs = 7 * 86_400_000;
/** A record counts as about to expire in the last tenth of its retention time. This caps the length of that period. */
const maxMarginMs = 3_600_000;

export async function readRetentionConfigs(cluster: Cluster, topic: string): Promise<RetentionConfigs> {
  const [described] = await describeConfigs(cluster.probing(), [{ type: 'topic', name: topic }], { keys });
  const isKnown = described !== undefined && described.error === undefined;
  const configs = isKnown
    ? new Map(described.entries.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
    : null;
  return { configs, countsFromArrival: await retainsFromArrival(cluster) };
}

export async function retainsFromArrival(cluster: Cluster): Promise<boolean> {
  const { features } = await describeFeatures(cluster, { onSilent: () => undefined });
  return features.some(({ name, level }) => name === 'jackdaw.version' && level >= arrivalTimesLevel);
}

/** Returns a warning if a record with this timestamp would soon be deleted, or if the timestamp has the wrong unit. */
export function oldTimestampWarning(topic: string, retention: RetentionConfigs, timestamp: number, nowMs: number): string | null {
  const { configs, countsFromArrival } = retention;
  if (timestamp < 0 || configs?.get('message.timestamp.type') === 'LogAppendTime') return null;
  const unitWarning = timestampUnitWarning(timestamp);
  if (countsFromArrival) return unitWarning;
  const retentionMs = Number(configs?.get('retention.ms') ?? defaultRetentionMs);
  const isDeleting = retentionMs >= 0 && (configs?.get('cleanup.policy') ?? 'delete').includes('delete');
  if (!isDeleting || nowMs - timestamp < retentionMs - Math.min(maxMarginMs, retentionMs / 10)) return unitWarning;
  if (unitWarning !== null) return `${unitWarning}. Otherwise, retention can delete such records from ${topic} within minutes`;
  const time = new Date(timestamp).toISOString();
  const remedy = "To keep them, raise the topic's retention.ms first (-1 is unlimited)";
  return configs === null
    ? `retention may soon delete records from ${time}: the configs of ${topic} cannot be read (default: 7 days). ${remedy}`
    : `retention will soon delete records from ${time}, because ${topic} has retention.ms=${retentionMs}. ${remedy}`;
}

/** Returns a warning for a number that is used as milliseconds since 1970, but looks like another unit or like a date. */
export function timestampUnitWarning(timestamp: number): string | null {
  const digits = String(timestamp);
  const problem = (unit: string, spelling: string): string => {
    const meaning = new Date(timestamp).toJSON()?.split('T', 1)[0] ?? 'the far future';
    return `the timestamp ${digits} counts milliseconds, so it means ${meaning}; if it is ${unit}, write ${spelling}`;
  };
  if (/^[1-4]\d{9}$/.test(digits)) return problem('in seconds', `${digits}000`);
  if (/^[1-4]\d{15}$/.test(digits)) return problem('in microseconds', digits.slice(0, 13));
  if (/^[1-4]\d{18}$/.test(digits)) return problem('in nanoseconds', digits.slice(0, 13));
  const date = /^(20\d\d)(0[1-9]|1[0-2])([0-3]\d)$/.exec(digits);
  return date === null ? null : problem('a date', date.slice(1).join('-'));
}

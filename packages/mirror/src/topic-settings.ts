/**
 * Selects the topic configs to copy from the source. Configs for the minimum ISR, leader election and replication throttles are
 * not copied, because they depend on the cluster.
 */
import type { ConfigEntry } from '@jackdaw/client';

const clusterSpecific =
  /^(mirror|remote|local|confluent|leader|follower)\.|^(min\.insync\.replicas|unclean\.leader\.election\.enable)$/;

/** Configs that are copied even if the source topic inherits them from its brokers, because the local default may differ. */
const always: ReadonlySet<string> = new Set([
  'cleanup.policy',
  'max.message.bytes',
  'message.timestamp.type',
  'retention.bytes',
  'retention.ms',
]);

export function settingsToCopy(
  entries: readonly ConfigEntry[],
  isSetting: (name: string, value: string) => boolean,
): Map<string, string> {
  const settings = new Map<string, string>();
  for (const { name, value, source } of entries) {
    const isMeant = source === 'topic' || (always.has(name) && source !== 'default');
    if (value !== null && isMeant && !clusterSpecific.test(name) && isSetting(name, value)) settings.set(name, value);
  }
  return settings;
}

/** Returns the changes that give a topic the desired configs. Cluster-specific configs are left alone. */
export function settingChanges(
  before: ReadonlyMap<string, string>,
  desired: ReadonlyMap<string, string>,
): Map<string, string | null> {
  const changes = new Map<string, string | null>();
  for (const [name, value] of desired) if (before.get(name) !== value) changes.set(name, value);
  for (const name of before.keys()) if (!desired.has(name) && !clusterSpecific.test(name)) changes.set(name, null);
  return changes;
}

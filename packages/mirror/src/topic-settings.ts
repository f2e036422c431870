/**
 * Selects the topic configs to copy from the source. Configs for the minimum ISR, leader election, replication throttles, tiered
 * storage and mirroring are not copied, because they depend on the cluster. Neither are those that this cluster does not accept.
 */
import type { ConfigEntry } from '@jackdaw/client';

const clusterSpecific = /^(mirror|remote|local|leader|follower)\.|^(min\.insync\.replicas|unclean\.leader\.election\.enable)$/;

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
    if (value !== null && isChosen(name, source) && !isClusterSpecific(name) && isSetting(name, value)) settings.set(name, value);
  }
  return settings;
}

/** Returns the names of the source topic's configs that are not among the `copied` ones. */
export function skippedSettings(entries: readonly ConfigEntry[], copied: ReadonlyMap<string, string>): string[] {
  return entries.filter(({ name, source }) => isChosen(name, source) && !copied.has(name)).map(({ name }) => name);
}

export function isClusterSpecific(name: string): boolean {
  return clusterSpecific.test(name);
}

/** Whether an operator chose the value, on the topic or as a broker default that matters. */
function isChosen(name: string, source: ConfigEntry['source']): boolean {
  return source === 'topic' || (always.has(name) && source !== 'default');
}

/** Returns the changes that give a topic the desired configs. Cluster-specific configs are left alone. */
export function settingChanges(
  before: ReadonlyMap<string, string>,
  desired: ReadonlyMap<string, string>,
): Map<string, string | null> {
  const changes = new Map<string, string | null>();
  for (const [name, value] of desired) if (before.get(name) !== value) changes.set(name, value);
  for (const name of before.keys()) if (!desired.has(name) && !isClusterSpecific(name)) changes.set(name, null);
  return changes;
}

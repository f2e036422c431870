/**
 * Selects the topic configs to copy from the source. Configs for the minimum ISR, leader election, replication throttles, tiered
 * storage and mirroring are not copied, because they depend on the cluster. Neither are those that this cluster does not accept.
 * Protection is not copied with the others, because it applies only from the promotion on.
 */
import type { ConfigEntry } from '@jackdaw/client';
import { sourceProtectedKey } from '@jackdaw/protocol';

export const protectedKey = 'jackdaw.protected';

const clusterSpecific =
  /^(mirror|remote|local|leader|follower)\.|^(min\.insync\.replicas|unclean\.leader\.election\.enable|jackdaw\.protected)$/;

/** Configs that get an override if the source's brokers set them, so that a later change of the local default has no effect. */
const pinned: ReadonlySet<string> = new Set(['max.message.bytes', 'message.timestamp.type', 'retention.bytes', 'retention.ms']);

/**
 * Configs that decide what compaction removes. A compacted copy always gets overrides for them, so that a later change of the
 * local defaults has no effect.
 */
const compactionConfigs: ReadonlySet<string> = new Set(['delete.retention.ms', 'min.compaction.lag.ms']);

/** The target cluster's topic configs. */
export interface LocalConfigs {
  /** Whether a topic may have this config and value. */
  accepts(name: string, value: string): boolean;
  /** Returns the effective value of a topic without overrides, or null if the config is unknown. */
  defaultOf(name: string): string | null;
}

/** Returns the overrides that give a local topic the source topic's effective configs. */
export function settingsToCopy(entries: readonly ConfigEntry[], local: LocalConfigs): Map<string, string> {
  const settings = new Map<string, string>();
  const isCompacted = entries.some(({ name, value }) => name === 'cleanup.policy' && value?.includes('compact') === true);
  for (const entry of entries) {
    const { name, value } = entry;
    // Always override `cleanup.policy`. If the copy inherited it, a change of the local default could compact away records that
    // the source keeps.
    const isRequired = name === 'cleanup.policy' || (isCompacted && compactionConfigs.has(name));
    if (value !== null && (isRequired || needsOverride(entry, local)) && isCopied(name, value, local)) settings.set(name, value);
  }
  return settings;
}

/** Returns the names of the configs that would need an override, but are not copied. */
export function skippedSettings(entries: readonly ConfigEntry[], local: LocalConfigs): string[] {
  return entries
    .filter((entry) => (isClusterSpecific(entry.name) ? entry.source === 'topic' : needsOverride(entry, local)))
    .filter(({ name, value }) => value === null || !isCopied(name, value, local))
    .map(({ name }) => name)
    .filter((name) => name !== protectedKey);
}

/** Whether a topic with these effective configs is protected, or will be once it is promoted. */
export function isProtected(entries: readonly Pick<ConfigEntry, 'name' | 'value'>[]): boolean {
  return entries.some(
    ({ name, value }) => (name === protectedKey || name === sourceProtectedKey) && value?.trim().toLowerCase() === 'true',
  );
}

function isCopied(name: string, value: string, local: LocalConfigs): boolean {
  return !isClusterSpecific(name) && local.accepts(name, value);
}

export function isClusterSpecific(name: string): boolean {
  return clusterSpecific.test(name);
}

/**
 * Compares values, because an entry's source does not tell whether an operator chose it: Kafka reports the `retention.ms` that
 * follows from a broker's `log.retention.hours` as a default.
 */
function needsOverride({ name, value, source }: ConfigEntry, local: LocalConfigs): boolean {
  if (source === 'topic' || (pinned.has(name) && source !== 'default')) return true;
  const localDefault = local.defaultOf(name);
  return value !== null && localDefault !== null && value !== localDefault;
}

/** Returns the changes that give a topic the desired configs. Cluster-specific configs are left alone. */
export function settingChanges(
  before: ReadonlyMap<string, string>,
  desired: ReadonlyMap<string, string>,
): Map<string, string | null> {
  const changes = new Map<string, string | null>();
  for (const [name, value] of desired) if (before.get(name) !== value) changes.set(name, value);
  for (const name of before.keys()) {
    if (!desired.has(name) && (!isClusterSpecific(name) || name === sourceProtectedKey)) changes.set(name, null);
  }
  return changes;
}

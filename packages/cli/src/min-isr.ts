/** Reads `min.insync.replicas` from the described configs of topics. */
import { describeConfigs, type Cluster, type ConfigEntry } from '@jackdaw/client';
import { minIsrFor, minIsrKey, type MinIsrSetting } from '@jackdaw/protocol';

/** Returns each topic's `min.insync.replicas`. Omits the topics whose configs the user may not describe. */
export async function minIsrByTopic(cluster: Cluster, names: readonly string[]): Promise<Map<string, MinIsrSetting>> {
  if (names.length === 0) return new Map();
  const resources = names.map((name) => ({ type: 'topic' as const, name }));
  const described = await describeConfigs(cluster.probing(), resources, { keys: [minIsrKey], mayBeDeleted: true });
  const allowed = described.filter(({ error }) => error?.codeName !== 'TOPIC_AUTHORIZATION_FAILED');
  return new Map(allowed.map(({ name, entries }) => [name, minIsrIn(entries)]));
}

/** Kafka's built-in default is 1. A higher one is Jackdaw's, which is lower for the topic's partitions with fewer replicas. */
export function minIsrIn(entries: readonly ConfigEntry[]): MinIsrSetting {
  const entry = entries.find(({ name }) => name === minIsrKey);
  const value = Number(entry?.value ?? 1);
  return entry?.source === 'default' && value > 1 ? 'unset' : value;
}

/** Returns the value as Kafka's tools compare it with the ISR: one that is set is not capped at the replica count. */
export function describedMinIsr(setting: MinIsrSetting, replicaCount: number): number {
  return setting === 'unset' ? minIsrFor(setting, replicaCount) : setting;
}

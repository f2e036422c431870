/** Says how level 8 of `jackdaw.version` changes `min.insync.replicas` (metadata/src/controller/store-min-isr.ts). */
import { abridged } from '@jackdaw/base';
import { describeCluster, describeConfigs, describeQuorum, listTopics, type Cluster, type ConfigEntry } from '@jackdaw/client';
import { allCoordinatorTopics } from '@jackdaw/metadata';
import { minIsrFor, minIsrKey, schemasTopic, type MinIsrSetting } from '@jackdaw/protocol';

export const unsetMinIsrLevel = 8;

const shownNames = 10;

/** Returns a sentence for each change that raising the level would make. Call it before the level is raised. */
export async function describeMinIsrUpgrade(cluster: Cluster): Promise<string[]> {
  const [defaults] = await describeConfigs(cluster, [{ type: 'broker', name: '' }], { keys: [minIsrKey] });
  if (defaults?.error !== undefined) throw defaults.error;
  const clusterValue = Number(defaults?.entries[0]?.value ?? 1);
  const staticConfig = await readControllerFile(cluster);
  const fileValue = staticConfig?.get(minIsrKey);
  const newDefault: MinIsrSetting = clusterValue === 1 ? (fileValue ?? 'unset') : clusterValue;
  const topics = await listTopics(cluster);
  const resources = topics.map(({ name }) => ({ type: 'topic' as const, name }));
  const described = await describeConfigs(cluster, resources, { keys: [minIsrKey], mayBeDeleted: true });
  const entries = new Map(described.map(({ name, entries: [entry] }) => [name, entry]));
  const internalTopics = allCoordinatorTopics
    .filter(({ settings: { minIsr } }) => minIsr !== undefined && staticConfig?.get(minIsr) !== 1)
    .map(({ name }) => name);
  const reset = [...internalTopics, schemasTopic].filter((name) => isOverriddenWithOne(entries.get(name)));
  const waitsFor = topics
    .filter(({ name }) => reset.includes(name) || (clusterValue === 1 && entries.get(name)?.source !== 'topic'))
    .flatMap(({ name, partitions }) =>
      partitions
        .filter(({ leaderId, isr, replicas }) => leaderId >= 0 && isr.length < minIsrFor(newDefault, replicas.length))
        .map(({ partition }) => `${name}-${partition}`),
    );
  const changes = [
    ...(clusterValue === 1 ? [clusterChangeText(fileValue, staticConfig !== null)] : []),
    ...(reset.length > 0 ? [`the ${minIsrKey}=1 that the brokers set on ${reset.join(', ')} is removed`] : []),
  ];
  if (waitsFor.length === 0) return changes;
  const partitions = abridged(waitsFor, shownNames);
  return [
    ...changes,
    `the higher minimum waits until these partitions have enough in-sync replicas to stay writable: ${partitions}`,
  ];
}

function clusterChangeText(fileValue: number | undefined, isFileKnown: boolean): string {
  if (fileValue !== undefined)
    return `the cluster-wide ${minIsrKey}=1 gives way to the ${fileValue} in the controller's config file`;
  const exception = isFileKnown ? '' : ", unless the controller's config file sets it";
  return (
    `the cluster-wide ${minIsrKey}=1 becomes unset${exception}: a partition with three or more replicas then accepts ` +
    `writes only while two are in sync. To keep 1, run \`jackdaw broker config set default ${minIsrKey}=1\` after the upgrade`
  );
}

function isOverriddenWithOne(entry: ConfigEntry | undefined): boolean {
  return entry?.source === 'topic' && entry.value === '1';
}

/** Returns the minimum ISR sizes in the active controller's config file, or null if that node is no broker. */
async function readControllerFile(cluster: Cluster): Promise<Map<string, number> | null> {
  const [{ brokers }, { leaderId: controllerId }] = await Promise.all([describeCluster(cluster), describeQuorum(cluster)]);
  if (!brokers.some(({ nodeId, isFenced }) => nodeId === controllerId && !isFenced)) return null;
  const keys = [minIsrKey, ...allCoordinatorTopics.flatMap(({ settings }) => settings.minIsr ?? [])];
  const [config] = await describeConfigs(cluster, [{ type: 'broker', name: String(controllerId) }], { keys, withSynonyms: true });
  if (config === undefined || config.error !== undefined) return null;
  const synonyms = config.entries.flatMap((entry) => entry.synonyms).filter(({ source }) => source === 'static');
  return new Map(synonyms.map(({ name, value }) => [name, Number(value)]));
}

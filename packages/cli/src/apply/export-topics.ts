/** Writes the cluster's topics and queues as the items of a file. */
import { abridged } from '@jackdaw/base';
import { hasHiddenTopics, listGroups, type Cluster } from '@jackdaw/client';
import { hasStreamsSuffix, possibleOwners } from '@jackdaw/mirror';
import { exactValue } from '../input/config-values.ts';
import { readQueues, type ClusterQueue } from './cluster-queues.ts';
import { findGrowingTopics, readTopics, type ClusterTopic } from './cluster-topics.ts';
import { chosenOptionsOf, findExtraConfigs, queueValuesOf } from './queue-values.ts';
import { typedValue } from './shapes.ts';
import { isDeclarableConfig, isManagedConfig } from './topic-format.ts';
import { describeTransfer, isInternal } from './topic-owners.ts';

/** Reports something that the export lacks, as a phrase that follows "left out". */
export type LeaveOut = (what: string) => void;

export async function exportTopics(cluster: Cluster, leaveOut: LeaveOut): Promise<{ topics: object[]; queues: object[] }> {
  const all = await readTopics(cluster, (name) => !isInternal(name));
  const queues = await readQueues(cluster, all);
  const ofQueues = new Set(queues.values().flatMap(({ topics }) => topics.map(({ name }) => name)));
  const ofStreams = await findStreamsTopics(cluster, [...all.keys()]);
  const growing = await findGrowingTopics(cluster, [...all.values()]);
  const omitted = new Map<string, string[]>();
  const isExported = (kind: string, name: string, error: Error | undefined, role: string | null): boolean => {
    const reason = error === undefined ? role && `each is ${role}` : `their configs cannot be read: ${error.message}`;
    if (reason !== null) omitted.getOrInsert(`${kind}s, because ${reason}`, []).push(name);
    return reason === null;
  };
  const roleOf = (topic: ClusterTopic) =>
    ofStreams.has(topic.name) ? 'an internal topic of Kafka Streams' : describeTransfer(topic);
  const exported = {
    topics: [...all.values()]
      .filter((topic) => !ofQueues.has(topic.name) && isExported('topic', topic.name, topic.error, roleOf(topic)))
      .map((topic) => topicItem(topic, growing.has(topic.name), leaveOut)),
    queues: [...queues.values()]
      .filter(({ name, error, topics }) => isExported('queue', name, error, topics.map(describeTransfer).find(Boolean) ?? null))
      .map((queue) => queueItem(queue, growing.has(queue.name), leaveOut)),
  };
  for (const [what, names] of omitted) leaveOut(`these ${what} (${abridged(names, 10)})`);
  if (await hasHiddenTopics(cluster)) leaveOut('the topics that this user may not describe');
  return exported;
}

function topicItem(topic: ClusterTopic, isGrowing: boolean, leaveOut: LeaveOut): object {
  const { name, partitions, replicationFactor, overrides } = topic;
  const unknown = [...overrides.keys()].filter((key) => !isDeclarableConfig(key) && !isManagedConfig(key));
  if (unknown.length > 0) leaveOut(`the unknown configs of topic ${name}: ${unknown.join(', ')}`);
  const configs = [...overrides]
    .filter(([key]) => isDeclarableConfig(key))
    .map(([key, value]) => [key, typedValue(exactValue(key, value))]);
  return {
    name,
    partitions,
    ...(!isGrowing && { 'replication-factor': replicationFactor }),
    ...(configs.length > 0 && { configs: Object.fromEntries(configs) as object }),
  };
}

function queueItem(queue: ClusterQueue, isGrowing: boolean, leaveOut: LeaveOut): object {
  const extra = findExtraConfigs(queue);
  if (extra.length > 0) leaveOut(`the configs that are not options of queue ${queue.name}: ${extra.join(', ')}`);
  const options = { ...chosenOptionsOf(queue), ...(isGrowing && { replicationFactor: undefined }) };
  return { name: queue.name, ...Object.fromEntries(queueValuesOf(options)) };
}

/** Returns the topics that are named like the internal topics of an existing group. If that is unknown, they are exported. */
async function findStreamsTopics(cluster: Cluster, names: readonly string[]): Promise<Set<string>> {
  const candidates = names.filter(hasStreamsSuffix);
  const groups = candidates.length === 0 ? [] : await listGroups(cluster.probing()).catch(() => []);
  const types = new Map(groups.map(({ groupId, type }) => [groupId, type.toLowerCase()]));
  return new Set(candidates.filter((name) => possibleOwners(name, types).length > 0));
}

/**
 * The admin client's describe requests, and consistency checks of their responses.
 */
import {
  apis,
  describeCluster,
  describeConfigs,
  describeGroup,
  describeQuorum,
  describeTopics,
  KafkaError,
  listGroups,
  type Cluster,
  type Outcome,
  type TopicMetadata,
} from '@jackdaw/client';
import { noValue } from '../history/register.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pick, type WorkloadContext } from './context.ts';
import { groupName } from './group.ts';

const topicResource = 2;
const setOperation = 0;

/** Sends one randomly chosen describe request and records any inconsistency in the response. */
export async function checkRandomView(context: WorkloadContext, client: SimClient, cluster: Cluster): Promise<void> {
  const views = [expectSaneTopics, expectSaneBrokers, expectSaneQuorum, expectSaneGroups];
  for (const problem of await pick(client.prng, views)(context, cluster)) {
    context.recorder.add({ op: 'unexpected', process: client.name, error: problem });
  }
}

async function expectSaneTopics(context: WorkloadContext, cluster: Cluster): Promise<string[]> {
  const names = context.topics.map(({ name }) => name);
  const described = await describeTopics(cluster, names);
  const problems = described.flatMap(({ topic }) => (topic === undefined ? [] : problemsOf(topic)));
  for (const { name, partitions } of context.topics) {
    const count = described.find((one) => one.name === name)?.topic?.partitions.length;
    if (count !== undefined && count !== partitions) problems.push(`${name} has ${count} partitions and not ${partitions}`);
  }
  return problems;
}

function problemsOf({ name, partitions }: TopicMetadata): string[] {
  return partitions.flatMap(({ partition, leaderId, replicas, isr, elr }, i) => {
    const problems: string[] = [];
    const sets = `replicas ${replicas.join()}, ISR ${isr.join()}, ELR ${elr?.join() ?? ''}`;
    const about = `${name}-${partition}: leader ${leaderId}, ${sets}`;
    if (partition !== i) problems.push(`${about} is number ${i} of its topic`);
    if (new Set(replicas).size !== replicas.length || new Set(isr).size !== isr.length) problems.push(`${about}: repeated`);
    if (isr.some((id) => !replicas.includes(id))) problems.push(`${about}: the ISR is not of the replicas`);
    if (leaderId >= 0 && !isr.includes(leaderId)) problems.push(`${about}: the leader is not in the ISR`);
    if (elr?.some((id) => isr.includes(id) || !replicas.includes(id)) === true) problems.push(`${about}: the ELR is wrong`);
    return problems;
  });
}

async function expectSaneBrokers(context: WorkloadContext, cluster: Cluster): Promise<string[]> {
  const { brokers } = await describeCluster(cluster);
  const known = new Set(context.plan.nodes.map(({ id }) => id));
  const unknownBrokers = brokers.filter(({ nodeId }) => !known.has(nodeId));
  return unknownBrokers.map(({ nodeId }) => `broker ${nodeId} is said to be there`);
}

async function expectSaneQuorum(context: WorkloadContext, cluster: Cluster): Promise<string[]> {
  const { leaderId, voters } = await describeQuorum(cluster);
  const ids = voters.map(({ replicaId }) => replicaId);
  const problems = ids.filter((id) => !context.plan.nodes.some((node) => node.id === id)).map((id) => `a stranger votes: ${id}`);
  if (leaderId >= 0 && !ids.includes(leaderId)) problems.push(`node ${leaderId} leads a quorum of ${ids.join()}`);
  return problems;
}

async function expectSaneGroups(context: WorkloadContext, cluster: Cluster): Promise<string[]> {
  const listed = await listGroups(cluster);
  const problems = listed
    .filter(({ type }) => type !== 'classic')
    .map(({ groupId, type }) => `group ${groupId} is of type ${type}`);
  if (context.plan.workload.groupMembers === 0) return problems;
  const { group } = await describeGroup(cluster, groupName);
  const owned = (group?.members ?? []).flatMap(({ partitions }) =>
    partitions.map(({ topic, partition }) => `${topic}-${partition}`),
  );
  if (new Set(owned).size !== owned.length)
    problems.push(`${groupName} in state ${group?.state}: ${owned.join()} have one owner each`);
  return problems;
}

/** Sets a topic config with a single request, without retries. */
export async function setTopicConfig(
  cluster: Cluster,
  { topic, key, value }: { readonly topic: string; readonly key: string; readonly value: string },
): Promise<Outcome> {
  const body = await cluster.callNode(await cluster.controllerNode(), apis.incrementalAlterConfigs, {
    resources: [
      { resourceType: topicResource, resourceName: topic, configs: [{ name: key, configOperation: setOperation, value }] },
    ],
    validateOnly: false,
  });
  const code = body.responses[0]?.errorCode ?? -1;
  return { name: topic, error: code === 0 ? undefined : new KafkaError(code, body.responses[0]?.errorMessage ?? '') };
}

/**
 * Reads the named settings from a broker. Each name has one of these forms:
 * - `topic <topicName>` reads the topic's id.
 * - `partitions of <topicName>` reads the topic's partition count.
 * - `<configName> of <topicName>` reads a topic config.
 *
 * If a topic does not exist, its partition count and configs are omitted from the result.
 */
export async function readSettings(cluster: Cluster, names: readonly string[]): Promise<Map<string, string>> {
  const metadata = await cluster.fetchMetadata(null);
  const topics = new Map(metadata.topics.filter(({ errorCode }) => errorCode === 0).map((topic) => [topic.name, topic]));
  const requested = names.filter((name) => !name.startsWith('topic ')).map((name) => name.split(' of ')[1] as string);
  const present = [...new Set(requested)].filter((name) => topics.has(name));
  const described = await describeConfigs(
    cluster,
    present.map((name) => ({ type: 'topic' as const, name })),
  );
  const found = new Map<string, string>();
  for (const name of names) {
    const [key, topic] = name.startsWith('topic ') ? ['', name.slice('topic '.length)] : (name.split(' of ') as [string, string]);
    if (key === '') found.set(name, topics.get(topic)?.topicId ?? noValue);
    else if (key === 'partitions' && topics.has(topic)) found.set(name, String(topics.get(topic)?.partitions.length));
    else if (topics.has(topic)) {
      const configs = described.find((one) => one.name === topic);
      if (configs?.error !== undefined) throw configs.error;
      const entry = configs?.entries.find((one) => one.name === key);
      found.set(name, entry?.source === 'topic' ? (entry.value ?? '') : noValue);
    }
  }
  return found;
}

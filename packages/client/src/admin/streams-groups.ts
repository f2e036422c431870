/**
 * Admin functions to describe streams groups (KIP-1071): their topology, their tasks and the processors of their application.
 */
import { maxOf } from '@jackdaw/base';
import { apis, ErrorCode, TopologyNodeType, type StreamsGroupDescribeResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError, UnsupportedError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { atCoordinator } from './group-coordinator.ts';
import type { GroupDescription, GroupMember, StreamsSubtopology, StreamsTask } from './group-description.ts';

/** An application's processing graph, as `Topology.describe()` has it. */
export interface ProcessorGraph {
  readonly subtopologies: readonly { readonly id: string; readonly nodes: readonly ProcessorNode[] }[];
  /** Each global store is a source and a processor. It runs in every process, and has no tasks. */
  readonly globalStores: readonly { readonly nodes: readonly ProcessorNode[] }[];
}

export interface ProcessorNode {
  readonly name: string;
  readonly type: 'source' | 'processor' | 'sink';
  /** The topics that a source reads or a sink writes. It is empty if they are chosen at run time. */
  readonly topics: readonly string[];
  readonly stores: readonly string[];
  readonly successors: readonly string[];
}

type WireGroup = StreamsGroupDescribeResponse['groups'][number] & { readonly coordinatorId: number };
type WireMember = WireGroup['members'][number];
type WireTasks = WireMember['assignment']['activeTasks'];
type WireNode = NonNullable<WireGroup['topologyDescription']>['globalStores'][number]['source'];

/** Returns null if there is no such streams group, or if the broker does not support them. */
export async function describeStreamsGroup(cluster: Cluster, groupId: string): Promise<GroupDescription | null> {
  const group = await requestGroup(cluster, groupId, { includeTopologyDescription: false });
  if (group === null) return null;
  const subtopologies = subtopologiesOf(group);
  const tasks = await tasksOf(cluster, subtopologies);
  const tasksById = new Map(tasks.map((task) => [task.id, task]));
  for (const { memberId, assignment } of group.members) {
    for (const id of taskIdsOf(assignment.standbyTasks, assignment.warmupTasks))
      tasksById.get(id)?.standbyMemberIds.push(memberId);
    for (const task of taskIdsOf(assignment.activeTasks).flatMap((id) => tasksById.get(id) ?? [])) task.activeMemberId = memberId;
  }
  const partitionsOf = (list: WireTasks): TopicPartition[] =>
    taskIdsOf(list).flatMap((id) => tasksById.get(id)?.partitions ?? []);
  const subscribedTopics = subtopologies.flatMap(inputsOf);
  return {
    groupId,
    type: 'streams',
    state: group.groupState,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    protocolType: 'streams',
    protocol: group.assignorName ?? '',
    coordinatorId: group.coordinatorId,
    members: group.members.map((member) => toMember(member, subscribedTopics, partitionsOf)),
    streams: { notReadyReason: group.notReadyReason, subtopologies, tasks },
  };
}

/** Returns the processors of a streams group's application, or null if the coordinator does not have them (KIP-1331). */
export async function describeProcessors(cluster: Cluster, groupId: string): Promise<ProcessorGraph | null> {
  const description = (await requestGroup(cluster, groupId, { includeTopologyDescription: true }))?.topologyDescription ?? null;
  if (description === null) return null;
  return {
    subtopologies: description.subtopologies.map(({ subtopologyId, nodes }) => ({
      id: subtopologyId,
      nodes: inFlowOrder(nodes).map(toNode),
    })),
    globalStores: description.globalStores.map(({ source, processor }) => ({ nodes: [toNode(source), toNode(processor)] })),
  };
}

/** Returns the sum of the lags of a task's partitions, or null if one of them is unknown. */
export function lagOfTask({ partitions }: StreamsTask, lagOf: (partition: TopicPartition) => number | null): number | null {
  let total = 0;
  for (const partition of partitions) {
    const lag = lagOf(partition);
    if (lag === null) return null;
    total += lag;
  }
  return total;
}

async function requestGroup(
  cluster: Cluster,
  groupId: string,
  { includeTopologyDescription }: { readonly includeTopologyDescription: boolean },
): Promise<WireGroup | null> {
  const draft = {
    groupIds: [groupId],
    includeAuthorizedOperations: false,
    includeTopologyDescription,
    includeNotReadyReason: true,
  };
  try {
    return await atCoordinator(cluster, groupId, async (coordinatorId) => {
      const [group] = (await cluster.callNode(coordinatorId, apis.streamsGroupDescribe, draft)).groups;
      const errorCode = group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
      if (group === undefined || errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode, group?.errorMessage ?? undefined);
      return { ...group, coordinatorId };
    });
  } catch (error) {
    if (error instanceof UnsupportedError) return null;
    throw error;
  }
}

function subtopologiesOf({ topology }: WireGroup): StreamsSubtopology[] {
  const subtopologies = (topology?.subtopologies ?? []).map((one) => ({
    id: one.subtopologyId,
    sourceTopics: one.sourceTopics,
    repartitionSourceTopics: one.repartitionSourceTopics.map(({ name }) => name),
    repartitionSinkTopics: one.repartitionSinkTopics,
    changelogTopics: one.stateChangelogTopics.map(({ name }) => name),
  }));
  // The ids are numbers that arrive sorted as text. A stable sort by length puts them in numeric order.
  return subtopologies.sort((a, b) => a.id.length - b.id.length);
}

function inputsOf({ sourceTopics, repartitionSourceTopics }: StreamsSubtopology): string[] {
  return [...new Set([...sourceTopics, ...repartitionSourceTopics])];
}

interface MutableTask extends StreamsTask {
  readonly partitions: TopicPartition[];
  activeMemberId: string | null;
  readonly standbyMemberIds: string[];
}

/** Returns a task for each partition number of a subtopology's existing input topics, without its members. */
async function tasksOf(cluster: Cluster, subtopologies: readonly StreamsSubtopology[]): Promise<MutableTask[]> {
  const { topics } = await cluster.fetchMetadata(subtopologies.flatMap(inputsOf));
  const counts = new Map(topics.map(({ name, partitions }) => [name, partitions.length]));
  return subtopologies.flatMap((subtopology) => {
    const inputs = inputsOf(subtopology).map((topic) => ({ topic, count: counts.get(topic) ?? 0 }));
    const length = maxOf(inputs.map(({ count }) => count));
    const tasks = Array.from({ length }, (_, partition): MutableTask => {
      const id = `${subtopology.id}_${partition}`;
      return { id, subtopologyId: subtopology.id, partitions: [], activeMemberId: null, standbyMemberIds: [] };
    });
    for (const { topic, count } of inputs) {
      for (let partition = 0; partition < count; partition++) tasks[partition]?.partitions.push({ topic, partition });
    }
    return tasks;
  });
}

function taskIdsOf(...lists: readonly WireTasks[]): string[] {
  return lists.flat().flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`));
}

function toMember(
  member: WireMember,
  subscribedTopics: readonly string[],
  partitionsOf: (tasks: WireTasks) => TopicPartition[],
): GroupMember {
  const { memberId, clientId, memberEpoch, rackId, processId, userEndpoint, assignment, targetAssignment } = member;
  const targetPartitions = partitionsOf(targetAssignment.activeTasks);
  return {
    memberId,
    groupInstanceId: member.instanceId,
    clientId,
    host: member.clientHost,
    partitions: partitionsOf(assignment.activeTasks),
    assigned: { memberEpoch, rackId, subscribedTopics, subscribedRegex: null, targetPartitions },
    streams: {
      processId,
      endpoint: userEndpoint && `${userEndpoint.host}:${userEndpoint.port}`,
      activeTasks: taskIdsOf(assignment.activeTasks),
      standbyTasks: taskIdsOf(assignment.standbyTasks, assignment.warmupTasks),
    },
  };
}

/** Puts each node after its predecessors. Nodes in a cycle, which no real application has, come last. */
function inFlowOrder(nodes: readonly WireNode[]): WireNode[] {
  const byName = new Map(nodes.map((node) => [node.name, node]));
  const predecessors = new Map<string, number>();
  for (const name of nodes.flatMap(({ successors }) => successors)) predecessors.set(name, (predecessors.get(name) ?? 0) + 1);
  const ready = nodes.filter(({ name }) => !predecessors.has(name)).toReversed();
  const ordered = new Set<WireNode>();
  for (let node; (node = ready.pop()) !== undefined;) {
    ordered.add(node);
    for (const name of node.successors.toReversed()) {
      const left = (predecessors.get(name) ?? 0) - 1;
      predecessors.set(name, left);
      const successor = byName.get(name);
      if (left === 0 && successor !== undefined) ready.push(successor);
    }
  }
  return [...ordered, ...nodes.filter((node) => !ordered.has(node))];
}

function toNode({ name, nodeType, sourceTopics, sinkTopic, stores, successors }: WireNode): ProcessorNode {
  const type = nodeType === TopologyNodeType.SOURCE ? 'source' : nodeType === TopologyNodeType.SINK ? 'sink' : 'processor';
  return { name, type, topics: sinkTopic === null ? sourceTopics : [sinkTopic], stores, successors };
}

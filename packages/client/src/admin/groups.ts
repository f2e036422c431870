/**
 * Admin functions to list, describe and delete consumer groups, and to read and alter their offsets.
 */
import {
  apis,
  ElementBudget,
  ErrorCode,
  isRetriable as isRetriableCode,
  maxElementsPerMessage,
  type ConsumerGroupDescribeResponse,
} from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError, expectSuccess, UnsupportedError } from '../errors.ts';
import { readAssignment } from '../group-protocol.ts';
import type { TopicPartition } from '../records.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';
import { atCoordinator } from './group-coordinator.ts';
import type { GroupDescription } from './group-description.ts';
import { outcomeOf, type Outcome } from './outcome.ts';
import { describeStreamsGroup } from './streams-groups.ts';

export interface ListedGroup {
  readonly groupId: string;
  readonly protocolType: string;
  readonly state: string;
  /** "classic", "consumer", "share" or "streams". Empty if the broker is too old to report it. */
  readonly type: string;
  readonly coordinatorId: number;
}

export interface GroupFilter {
  readonly states?: readonly string[];
  readonly types?: readonly string[];
  /**
   * Called for each unreachable broker, whose groups are then missing from the list. Without it, such a broker fails the call.
   */
  readonly onSilent?: OnUnreachable;
}

/** Lists the groups of all coordinators, sorted by group id. */
export async function listGroups(cluster: Cluster, filter: GroupFilter = {}): Promise<ListedGroup[]> {
  await cluster.fetchMetadata([]);
  const draft = { statesFilter: [...(filter.states ?? [])], typesFilter: [...(filter.types ?? [])] };
  const ask = async (nodeId: number): Promise<ListedGroup[]> => {
    const body = await cluster.callNode(nodeId, apis.listGroups, draft);
    expectSuccess(body.errorCode);
    return body.groups.map((group) => ({
      groupId: group.groupId,
      protocolType: group.protocolType,
      state: group.groupState,
      type: group.groupType,
      coordinatorId: nodeId,
    }));
  };
  const lists = await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'list groups', onSilent: filter.onSilent });
  const all = [...lists.values()].flat();
  return all.sort((a, b) => (a.groupId < b.groupId ? -1 : a.groupId > b.groupId ? 1 : 0));
}

export interface DescribedGroup extends Outcome {
  readonly group: GroupDescription | undefined;
}

/**
 * Describes a classic, KIP-848 or streams group. An unknown group yields an error or the state "Dead", depending on the broker's
 * version. `maxElements` limits the decoded assignments of all members together, because a classic group's leader can make them
 * arbitrarily large.
 */
export async function describeGroup(
  cluster: Cluster,
  groupId: string,
  maxElements = maxElementsPerMessage,
): Promise<DescribedGroup> {
  const classic = await describeClassicGroup(cluster, groupId, maxElements);
  const isFound = classic.error === undefined && classic.group?.state !== 'Dead';
  if (isFound || (classic.error !== undefined && classic.error.codeName !== 'GROUP_ID_NOT_FOUND')) return classic;
  return (await describeConsumerGroup(cluster, groupId)) ?? (await describeAsStreamsGroup(cluster, groupId)) ?? classic;
}

async function describeAsStreamsGroup(cluster: Cluster, groupId: string): Promise<DescribedGroup | null> {
  try {
    const group = await describeStreamsGroup(cluster, groupId);
    return group && { name: groupId, error: undefined, group };
  } catch (error) {
    if (error instanceof KafkaError && !isRetriableCode(error.code)) return { name: groupId, error, group: undefined };
    throw error;
  }
}

/** Returns null if the group does not exist or the broker does not support KIP-848. */
async function describeConsumerGroup(cluster: Cluster, groupId: string): Promise<DescribedGroup | null> {
  try {
    return await atCoordinator(cluster, groupId, async (nodeId) => {
      const body = await cluster.callNode(nodeId, apis.consumerGroupDescribe, {
        groupIds: [groupId],
        includeAuthorizedOperations: false,
      });
      const group = body.groups[0];
      if (group === undefined) throw new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR);
      throwIfRetriable(group.errorCode);
      if (group.errorCode === ErrorCode.GROUP_ID_NOT_FOUND || group.errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
      if (group.errorCode !== 0) return { ...outcomeOf(groupId, group.errorCode, group.errorMessage), group: undefined };
      return { name: groupId, error: undefined, group: assignedGroup(group, nodeId) };
    });
  } catch (error) {
    if (error instanceof UnsupportedError) return null;
    throw error;
  }
}

const classicMemberType = 0;

type WireGroup = ConsumerGroupDescribeResponse['groups'][number];

function assignedGroup(group: WireGroup, coordinatorId: number): GroupDescription {
  return {
    groupId: group.groupId,
    type: 'consumer',
    state: group.groupState,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    protocolType: 'consumer',
    protocol: group.assignorName,
    coordinatorId,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      partitions: partitionsIn(member.assignment),
      assigned: {
        memberEpoch: member.memberEpoch,
        rackId: member.rackId,
        subscribedTopics: member.subscribedTopicNames,
        subscribedRegex: member.subscribedTopicRegex === '' ? null : member.subscribedTopicRegex,
        targetPartitions: partitionsIn(member.targetAssignment),
        ...(member.memberType === classicMemberType && { isClassic: true as const }),
      },
    })),
  };
}

function partitionsIn({ topicPartitions }: WireGroup['members'][number]['assignment']): TopicPartition[] {
  return topicPartitions.flatMap(({ topicName: topic, partitions }) => partitions.map((partition) => ({ topic, partition })));
}

function describeClassicGroup(cluster: Cluster, groupId: string, maxElements: number): Promise<DescribedGroup> {
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const body = await cluster.callNode(nodeId, apis.describeGroups, { groups: [groupId] });
    const group = body.groups[0];
    if (group === undefined) throw new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR);
    throwIfRetriable(group.errorCode);
    if (group.errorCode !== 0) return { ...outcomeOf(groupId, group.errorCode, group.errorMessage), group: undefined };
    const budget = new ElementBudget(maxElements);
    const members = group.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      partitions: group.protocolType === 'consumer' ? readAssignment(member.memberAssignment, budget) : [],
      assigned: null,
    }));
    const { groupState: state, protocolType, protocolData: protocol } = group;
    const epochs = { groupEpoch: null, assignmentEpoch: null };
    return {
      name: groupId,
      error: undefined,
      group: { groupId, type: 'classic', state, ...epochs, protocolType, protocol, coordinatorId: nodeId, members },
    };
  });
}

export interface CommittedOffset extends TopicPartition {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
}

/**
 * Fetches a group's committed offsets for the given partitions, or for all. Partitions without a committed offset are omitted.
 */
export function fetchOffsets(
  cluster: Cluster,
  groupId: string,
  partitions?: readonly TopicPartition[],
): Promise<CommittedOffset[]> {
  return fetchCommitted(cluster, { groupId, partitions, requireStable: false });
}

/**
 * Like `fetchOffsets`, but waits for open transactions that may change the offsets (KIP-447). Use it before resuming
 * consumption.
 */
export function fetchStableOffsets(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<CommittedOffset[]> {
  return fetchCommitted(cluster, { groupId, partitions, requireStable: true });
}

/** Like `fetchStableOffsets`, but also returns the partitions with offset -1, which can be committed to store only metadata. */
export function fetchStableMetadata(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<CommittedOffset[]> {
  return fetchCommitted(cluster, { groupId, partitions, requireStable: true, includesUnset: true });
}

/** Returns the partitions whose committed offset an open transaction may still change. Brokers before Kafka 2.5 report none. */
export function partitionsWithPendingOffsets(cluster: Cluster, groupId: string): Promise<TopicPartition[]> {
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const draft = { groupId, topics: null, groups: [{ groupId, topics: null }], requireStable: true };
    const body = await cluster.callNode(nodeId, apis.offsetFetch, draft, { maxVersion: 9 });
    const group = body.groups[0] ?? body;
    expectSuccess(group.errorCode);
    return group.topics.flatMap(({ name: topic, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT)
        .map(({ partitionIndex: partition }) => ({ topic, partition })),
    );
  });
}

interface OffsetsQuery {
  readonly groupId: string;
  readonly partitions: readonly TopicPartition[] | undefined;
  readonly requireStable: boolean;
  readonly includesUnset?: true;
}

function fetchCommitted(cluster: Cluster, query: OffsetsQuery): Promise<CommittedOffset[]> {
  const { groupId, partitions, requireStable, includesUnset = false } = query;
  const topics =
    partitions === undefined
      ? null
      : byTopic(partitions).map(([name, list]) => ({ name, partitionIndexes: list.map((one) => one.partition) }));
  return atCoordinator(cluster, groupId, async (nodeId) => {
    // Use at most version 9 of OffsetFetch. Version 10 identifies topics only by id, which cannot be looked up for a deleted
    // topic.
    const draft = { groupId, topics, groups: [{ groupId, topics }], requireStable };
    const body = await cluster.callNode(nodeId, apis.offsetFetch, draft, { maxVersion: 9 });
    const group = body.groups[0] ?? body;
    expectSuccess(group.errorCode);
    const offsets: CommittedOffset[] = [];
    for (const topic of group.topics) {
      for (const part of topic.partitions) {
        expectSuccess(part.errorCode);
        if (part.committedOffset < 0 && !includesUnset) continue;
        const { partitionIndex: partition, committedOffset: offset, committedLeaderEpoch: leaderEpoch } = part;
        offsets.push({ topic: topic.name, partition, offset, leaderEpoch, metadata: part.metadata ?? '' });
      }
    }
    return offsets;
  });
}

export interface OffsetToCommit extends TopicPartition {
  readonly offset: number;
  readonly leaderEpoch?: number;
  readonly metadata?: string;
}

/** The member that commits offsets. Omitted when an admin tool resets the offsets of an empty group. */
export interface CommitMember {
  readonly memberId: string;
  readonly generationId: number;
  readonly groupInstanceId: string | null;
}

/** Commits offsets and returns one outcome per partition, named "topic-partition". REBALANCE_IN_PROGRESS is not retried. */
export async function commitOffsets(
  cluster: Cluster,
  groupId: string,
  commit: { readonly offsets: readonly OffsetToCommit[]; readonly member?: CommitMember; readonly lane?: string },
): Promise<Outcome[]> {
  const draft = {
    groupId,
    generationIdOrMemberEpoch: commit.member?.generationId ?? -1,
    memberId: commit.member?.memberId ?? '',
    groupInstanceId: commit.member?.groupInstanceId ?? null,
    topics: byTopic(commit.offsets).map(([name, offsets]) => ({
      name,
      partitions: offsets.map((one) => ({
        partitionIndex: one.partition,
        committedOffset: one.offset,
        committedLeaderEpoch: one.leaderEpoch ?? -1,
        committedMetadata: one.metadata ?? '',
      })),
    })),
  };
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const body = await cluster.callNode(nodeId, apis.offsetCommit, draft, {
      maxVersion: 9,
      ...(commit.lane === undefined ? {} : { lane: commit.lane }),
    });
    const parts = body.topics.flatMap((topic) =>
      topic.partitions.map((part) => ({ name: `${topic.name}-${part.partitionIndex}`, errorCode: part.errorCode })),
    );
    for (const part of parts)
      if (isRetriableCode(part.errorCode) && part.errorCode !== ErrorCode.REBALANCE_IN_PROGRESS) throwIfRetriable(part.errorCode);
    return parts.map((part) => outcomeOf(part.name, part.errorCode));
  });
}

/** Deletes a group's committed offsets for these partitions. */
export async function deleteOffsets(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<Outcome[]> {
  const topics = byTopic(partitions).map(([name, list]) => ({
    name,
    partitions: list.map((one) => ({ partitionIndex: one.partition })),
  }));
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const body = await cluster.callNode(nodeId, apis.offsetDelete, { groupId, topics });
    expectSuccess(body.errorCode);
    return body.topics.flatMap((topic) =>
      topic.partitions.map((part) => outcomeOf(`${topic.name}-${part.partitionIndex}`, part.errorCode)),
    );
  });
}

export async function deleteGroups(cluster: Cluster, groupIds: readonly string[]): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const groupId of groupIds) {
    outcomes.push(
      await atCoordinator(cluster, groupId, async (nodeId) => {
        const body = await cluster.callNode(nodeId, apis.deleteGroups, { groupsNames: [groupId] });
        const errorCode = body.results[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
        throwIfRetriable(errorCode);
        return outcomeOf(groupId, errorCode, body.results[0]?.errorMessage);
      }),
    );
  }
  return outcomes;
}

/** Throws retriable error codes so that the request is retried. Other codes are results for the caller. */
function throwIfRetriable(errorCode: number): void {
  if (errorCode !== 0 && isRetriableCode(errorCode)) throw new KafkaError(errorCode);
}

export function byTopic<T extends TopicPartition>(items: readonly T[]): [string, T[]][] {
  const topics = new Map<string, T[]>();
  for (const item of items) {
    const list = topics.get(item.topic);
    if (list === undefined) topics.set(item.topic, [item]);
    else list.push(item);
  }
  return [...topics];
}

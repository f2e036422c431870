/**
 * Admin functions to describe share groups, and to read and alter their start offsets.
 */
import { apis, ErrorCode, isRetriable, type ShareGroupDescribeResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError, UnsupportedError, expectSuccess } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { atCoordinator } from './group-coordinator.ts';
import type { GroupDescription, GroupMember } from './group-description.ts';
import { byTopic, fetchOffsets } from './groups.ts';
import { outcomeOf, type Outcome } from './outcome.ts';

export interface ShareGroupDescription extends Omit<GroupDescription, 'type'> {
  readonly type: 'share';
}

export interface ShareOffset extends TopicPartition {
  /** The share-partition start offset: all earlier records are finished. Null until the group has fetched from the partition. */
  readonly startOffset: number | null;
  readonly leaderEpoch: number;
  /** The number of unfinished records, or null if unknown. */
  readonly lag: number | null;
}

/** Returns null if the group does not exist or the broker does not support share groups. */
export async function describeShareGroup(cluster: Cluster, groupId: string): Promise<ShareGroupDescription | null> {
  try {
    return await atCoordinator(cluster, groupId, async (coordinatorId) => {
      const draft = { groupIds: [groupId], includeAuthorizedOperations: false };
      const { groups } = await cluster.callNode(coordinatorId, apis.shareGroupDescribe, draft);
      const group = groups[0];
      const errorCode = group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
      if (group === undefined || errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode, group?.errorMessage ?? undefined);
      return {
        groupId,
        type: 'share',
        protocolType: 'share',
        coordinatorId,
        state: group.groupState,
        groupEpoch: group.groupEpoch,
        assignmentEpoch: group.assignmentEpoch,
        protocol: group.assignorName,
        members: group.members.map(toMember),
      };
    });
  } catch (error) {
    if (error instanceof UnsupportedError) return null;
    throw error;
  }
}

function toMember(member: ShareGroupDescribeResponse['groups'][number]['members'][number]): GroupMember {
  const { memberId, clientId, clientHost: host, memberEpoch, rackId, subscribedTopicNames: subscribedTopics } = member;
  const partitions = member.assignment.topicPartitions.flatMap(({ topicName: topic, partitions: numbers }) =>
    numbers.map((partition) => ({ topic, partition })),
  );
  const assigned = { memberEpoch, rackId, subscribedTopics, subscribedRegex: null, targetPartitions: partitions };
  return { memberId, clientId, host, groupInstanceId: null, partitions, assigned };
}

/**
 * Fetches the group's start offsets. {@link alterShareOffsets} can change them while the group is empty. A partition whose state
 * cannot be read has a null offset, unless `isStrict` makes that an error.
 */
export function fetchShareOffsets(cluster: Cluster, groupId: string, { isStrict = false } = {}): Promise<ShareOffset[]> {
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const { groups } = await cluster.callNode(nodeId, apis.describeShareGroupOffsets, { groups: [{ groupId, topics: null }] });
    const group = groups[0];
    if (group !== undefined && isRetriable(group.errorCode)) throw new KafkaError(group.errorCode);
    expectSuccess(group?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
    for (const { errorCode, startOffset } of isStrict ? (group?.topics ?? []).flatMap(({ partitions }) => partitions) : []) {
      if (startOffset < 0 && errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) expectSuccess(errorCode);
    }
    return (group?.topics ?? []).flatMap(({ topicName: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, startOffset, leaderEpoch, lag }) => ({
        topic,
        partition,
        leaderEpoch,
        startOffset: startOffset < 0 ? null : startOffset,
        lag: lag < 0 ? null : lag,
      })),
    );
  });
}

/** Returns where a group resumes: a consumer group's committed offsets, or a share group's start offsets. */
export async function fetchGroupPositions(
  cluster: Cluster,
  groupId: string,
): Promise<(TopicPartition & { readonly offset: number })[]> {
  const committed = await fetchOffsets(cluster, groupId);
  if (committed.length > 0 || (await describeShareGroup(cluster, groupId)) === null) return committed;
  return (await fetchShareOffsets(cluster, groupId)).flatMap(({ topic, partition, startOffset: offset }) =>
    offset === null ? [] : [{ topic, partition, offset }],
  );
}

/** Sets start offsets and returns one outcome per partition, named "topic-partition". The group must be empty. */
export function alterShareOffsets(
  cluster: Cluster,
  groupId: string,
  offsets: readonly (TopicPartition & { readonly offset: number })[],
): Promise<Outcome[]> {
  const topics = byTopic(offsets).map(([topicName, list]) => ({
    topicName,
    partitions: list.map(({ partition: partitionIndex, offset: startOffset }) => ({ partitionIndex, startOffset })),
  }));
  return atCoordinator(cluster, groupId, async (nodeId) => {
    const body = await cluster.callNode(nodeId, apis.alterShareGroupOffsets, { groupId, topics });
    expectSuccess(body.errorCode, body.errorMessage);
    return body.responses.flatMap(({ topicName, partitions }) =>
      partitions.map((part) => outcomeOf(`${topicName}-${part.partitionIndex}`, part.errorCode, part.errorMessage)),
    );
  });
}

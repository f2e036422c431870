/**
 * ConsumerGroupDescribe: returns the committed state of consumer groups (KIP-848).
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { DescribedConsumerGroup, DescribedConsumerMember } from '../messages.ts';
import { namedPartitions } from '../partition-lists.ts';
import type { ShardState } from '../shard-state.ts';
import type { TopicResolver } from '../types.ts';
import { ConsumerGroup } from './group.ts';
import { type GroupError, groupError } from './heartbeat-request.ts';
import type { ConsumerMember } from './member.ts';

/** Kafka's sentinel for authorized operations that were not requested. */
const noAuthorizedOperations = -0x8000_0000;
const classicMember = 0;
const consumerMember = 1;

export function describeConsumerGroup(state: ShardState, groupId: string): DescribedConsumerGroup {
  const group = state.groups.get(groupId);
  if (group === undefined || !group.isCommitted) {
    return consumerGroupError(groupId, groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`));
  }
  if (group instanceof ConsumerGroup) return describe(state, group.committed());
  return consumerGroupError(groupId, groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a consumer group.`));
}

export function consumerGroupError(groupId: string, { errorCode, errorMessage }: GroupError): DescribedConsumerGroup {
  return {
    errorCode,
    errorMessage: errorMessage === '' ? null : errorMessage,
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
    authorizedOperations: noAuthorizedOperations,
  };
}

function describe(state: ShardState, group: ConsumerGroup): DescribedConsumerGroup {
  return {
    ...consumerGroupError(group.groupId, groupError(ErrorCode.NONE, '')),
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: group.preferredAssignor(state.consumerConfigOf(group.groupId).assignors),
    members: Array.from(group.members.values(), (member) => describeMember(state.topics, member)),
  };
}

function describeMember(topics: TopicResolver, { memberId, profile, progress, target }: ConsumerMember): DescribedConsumerMember {
  const { instanceId, rackId, clientId, clientHost, topicNames, topicPattern } = profile;
  return {
    memberId,
    instanceId,
    rackId,
    clientId,
    clientHost,
    memberEpoch: progress.memberEpoch,
    subscribedTopicNames: [...topicNames],
    subscribedTopicRegex: topicPattern ?? '',
    // Include partitions pending revocation, which the member may still be using.
    assignment: { topicPartitions: namedPartitions(topics, progress.assigned, progress.revoking) },
    targetAssignment: { topicPartitions: namedPartitions(topics, target) },
    memberType: profile.classic === null ? consumerMember : classicMember,
  };
}

/**
 * ConsumerGroupDescribe: returns the committed state of consumer groups (KIP-848).
 */
import type { DescribedConsumerGroup, DescribedConsumerMember } from '../messages.ts';
import { describeGroupError, findCommittedGroup, summarizeGroup } from '../modern/describe.ts';
import { namedPartitions } from '../partition-lists.ts';
import type { ShardState } from '../shard-state.ts';
import type { TopicResolver } from '../types.ts';
import { consumerGroupDefinition } from './definition.ts';
import type { ConsumerMember } from './group.ts';

const classicMember = 0;
const consumerMember = 1;

export function describeConsumerGroup(state: ShardState, groupId: string): DescribedConsumerGroup {
  const group = findCommittedGroup(state, groupId, consumerGroupDefinition);
  if ('errorCode' in group) return describeGroupError(groupId, group);
  return {
    ...summarizeGroup(group),
    assignorName: group.extension.preferredAssignor(state.consumerConfigOf(groupId).assignors),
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

/**
 * ShareGroupDescribe: returns the committed state of share groups.
 */
import type { DescribedShareGroup } from '../messages.ts';
import { describeGroupError, findCommittedGroup, summarizeGroup } from '../modern/describe.ts';
import { namedPartitions } from '../partition-lists.ts';
import type { ShardState } from '../shard-state.ts';
import { shareGroupDefinition } from './definition.ts';

const assignorName = 'simple';

export function describeShareGroup(state: ShardState, groupId: string): DescribedShareGroup {
  const group = findCommittedGroup(state, groupId, shareGroupDefinition);
  if ('errorCode' in group) return describeGroupError(groupId, group);
  return {
    ...summarizeGroup(group),
    assignorName,
    members: Array.from(group.members.values(), ({ memberId, profile, progress }) => ({
      memberId,
      rackId: profile.rackId,
      memberEpoch: progress.memberEpoch,
      clientId: profile.clientId,
      clientHost: profile.clientHost,
      subscribedTopicNames: [...profile.topicNames],
      assignment: { topicPartitions: namedPartitions(state.topics, progress.assigned) },
    })),
  };
}

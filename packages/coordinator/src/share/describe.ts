/**
 * ShareGroupDescribe: returns the committed state of share groups.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../consumer/heartbeat-request.ts';
import type { DescribedShareGroup } from '../messages.ts';
import { namedPartitions } from '../partition-lists.ts';
import type { ShardState } from '../shard-state.ts';
import { ShareGroup } from './group.ts';

/** Kafka's sentinel for authorized operations that were not requested. */
const noAuthorizedOperations = -0x8000_0000;
const assignorName = 'simple';

export function describeShareGroup({ groups, topics }: ShardState, groupId: string): DescribedShareGroup {
  const known = groups.get(groupId);
  if (known === undefined || !known.isCommitted) {
    return shareGroupError(groupId, groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`));
  }
  if (!(known instanceof ShareGroup)) {
    return shareGroupError(groupId, groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a share group.`));
  }
  const group = known.committed();
  return {
    ...shareGroupError(groupId, groupError(ErrorCode.NONE, '')),
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName,
    members: Array.from(group.members.values(), ({ memberId, profile, progress }) => ({
      memberId,
      rackId: profile.rackId,
      memberEpoch: progress.memberEpoch,
      clientId: profile.clientId,
      clientHost: profile.clientHost,
      subscribedTopicNames: [...profile.topicNames],
      assignment: { topicPartitions: namedPartitions(topics, progress.assigned) },
    })),
  };
}

export function shareGroupError(groupId: string, { errorCode, errorMessage }: GroupError): DescribedShareGroup {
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

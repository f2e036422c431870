/**
 * ShareGroupHeartbeat: a member joins, renews its session and receives its assignment.
 *
 * As in a KIP-848 consumer group, each heartbeat advances the group by one step, written as one batch, and the response waits
 * for it to commit. Partitions with no share state are then initialized, and are assigned in a later heartbeat.
 */
import { expectDefined, type ValidationError } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { isSamePartitions, noPartitions } from '../consumer/member.ts';
import { type GroupError, groupError, wrongGroupType } from '../group-error.ts';
import type { ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse } from '../messages.ts';
import { GroupChange, GroupLimitError, submitChange } from '../modern/change.ts';
import {
  joinEpoch,
  leaveEpoch,
  checkPendingAppends,
  checkGroupSize,
  completeLeave,
  heartbeatError,
  nextHeartbeatMs,
  openNewGroup,
  unknownMember,
  heartbeatSuccess,
} from '../modern/heartbeat.ts';
import { restartSession } from '../modern/sessions.ts';
import { listOfPartitions } from '../partition-lists.ts';
import type { Call, ShardState } from '../shard-state.ts';
import { shareGroupDefinition } from './definition.ts';
import { type ShareGroup, type ShareChange, isShareGroup } from './group.ts';
import { applyNewPartitions, endInitialization, initializePartitions } from './state-partitions.ts';
import { applyShareStep } from './step.ts';

export type ShareHeartbeatCall = Call<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>;

/** The maximum length of a member id, which is that of a UUID string. The ids that Kafka's clients generate are never longer. */
const maxShareMemberIdLength = 36;

export function shareGroupHeartbeat(state: ShardState, call: ShareHeartbeatCall): void {
  const { request, reply } = call;
  const change = validateRequest(request) ?? checkPendingAppends(state, request) ?? openGroup(state, request);
  if (!(change instanceof GroupChange)) return reply(heartbeatError(change));
  const { group } = change;
  if (request.memberEpoch === leaveEpoch) return leave(state, group, call);
  const error = checkGroupSize(state, group, request) ?? validateMember(group, request);
  if (error === null) handleActiveMember(state, change, call);
  else reply(heartbeatError(error));
}

/** Returns the request's validation error, or null. Does not check any group state. */
function validateRequest(request: ShareGroupHeartbeatRequest): GroupError | null {
  const message = validateFields(request);
  return message === null ? null : groupError(ErrorCode.INVALID_REQUEST, message);
}

function validateFields({ groupId, memberId, memberEpoch, rackId, ...rest }: ShareGroupHeartbeatRequest): ValidationError | null {
  if (memberId === '') return 'The member id is empty.';
  if (memberId.length > maxShareMemberIdLength) return `The member id has more than ${maxShareMemberIdLength} characters.`;
  if (groupId === '') return 'The group id is empty.';
  if (rackId === '') return 'The rack id must not be empty. A member without a rack must send null.';
  if (memberEpoch < leaveEpoch) return `Invalid member epoch ${memberEpoch}; the minimum is ${leaveEpoch}.`;
  if (memberEpoch !== joinEpoch || (rest.subscribedTopicNames ?? []).length > 0) return null;
  return 'A joining member must provide its subscribed topics.';
}

/** Starts a change on the request's group, creating it for a joining member. A group of another type is never replaced. */
function openGroup(state: ShardState, request: ShareGroupHeartbeatRequest): ShareChange | GroupError {
  const group = state.groups.get(request.groupId);
  if (group === undefined) return openNewGroup(shareGroupDefinition, request);
  if (!isShareGroup(group)) return wrongGroupType(request.groupId, 'share');
  return group.isDead ? groupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, '') : new GroupChange(group);
}

function validateMember(group: ShareGroup, request: ShareGroupHeartbeatRequest): GroupError | null {
  const { memberId, memberEpoch } = request;
  if (memberEpoch === joinEpoch) return null;
  const member = group.members.get(memberId);
  if (member === undefined) return unknownMember(request);
  const { memberEpoch: known, previousMemberEpoch } = member.progress;
  const isBehind = memberEpoch < known && memberEpoch === previousMemberEpoch;
  if (memberEpoch === known || isBehind) return null;
  return groupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `Expected member epoch ${known}, but got ${memberEpoch}. The member must rejoin.`,
  );
}

function handleActiveMember(state: ShardState, change: ShareChange, { request, context, reply }: ShareHeartbeatCall): void {
  const { group } = change;
  const { memberId } = request;
  const before = group.members.get(memberId)?.progress.assigned ?? noPartitions;
  const created = change.applyWithinLimits(() => {
    applyShareStep(state, change, { request, context });
    return applyNewPartitions(state, change, context.tryGrow);
  });
  if (created instanceof GroupLimitError) return reply(heartbeatError(groupError(created.errorCode, created.message)));
  const member = expectDefined(group.members.get(memberId), 'a heartbeat adds its member to the group');
  const { memberEpoch, assigned } = member.progress;
  const isWaiting = created.length > 0 || group.extension.initializingTopicIds.size > 0;
  const isFullRequest = request.memberEpoch === joinEpoch || request.subscribedTopicNames !== null;
  const response: ShareGroupHeartbeatResponse = {
    ...heartbeatSuccess(memberId, memberEpoch),
    heartbeatIntervalMs: nextHeartbeatMs(state, group, { isWaiting }),
    assignment: isFullRequest || !isSamePartitions(before, assigned) ? { topicPartitions: listOfPartitions(assigned) } : null,
  };
  submitChange(state, change, {
    onAccepted: () => {
      restartSession(state, group, member);
      for (const { topicId } of created) group.extension.initializingTopicIds.add(topicId);
    },
    onDone: (errorCode) => {
      if (errorCode === ErrorCode.NONE) initializePartitions(state, group, { partitions: created });
      else endInitialization(group, created);
      reply(errorCode === ErrorCode.NONE ? response : heartbeatError(groupError(errorCode, '')));
    },
  });
}

function leave(state: ShardState, group: ShareGroup, call: ShareHeartbeatCall): void {
  const member = group.members.get(call.request.memberId);
  if (member === undefined) return call.reply(heartbeatError(unknownMember(call.request)));
  const onDone = (errorCode: ErrorCode): void => completeLeave(state, call, errorCode);
  group.definition.removeMembers(state, group, { members: [member], onDone });
}

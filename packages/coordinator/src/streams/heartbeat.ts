/**
 * StreamsGroupHeartbeat: a stream thread joins with its topology, renews its session, reports its tasks and receives new ones.
 *
 * As in a consumer group, each heartbeat advances the group by one step, written as one batch, and the response waits for it to
 * commit. Missing internal topics are created in the background, and a later heartbeat finds them.
 */
import { expectDefined } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { ClassicGroup } from '../classic/group.ts';
import { type GroupError, groupError, wrongGroupType } from '../group-error.ts';
import type { StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse } from '../messages.ts';
import { GroupChange, GroupLimitError, submitChange } from '../modern/change.ts';
import { ModernGroup } from '../modern/group.ts';
import { checkPendingAppends, completeLeave, joinEpoch, leaveEpoch, openNewGroup } from '../modern/heartbeat.ts';
import { staticLeaveEpoch } from '../modern/heartbeat.ts';
import { startRebalanceTimeout } from '../modern/rebalance-timeout.ts';
import { removeMembers, restartSession } from '../modern/sessions.ts';
import type { Call, ShardState } from '../shard-state.ts';
import { streamsGroupDefinition } from './definition.ts';
import { isStreamsGroup, type StreamsChange, type StreamsGroup } from './group.ts';
import { validateHeartbeatRequest } from './heartbeat-request.ts';
import { buildResponse, emptyStreamsResponse, streamsHeartbeatError } from './heartbeat-response.ts';
import { maybeCreateInternalTopics } from './internal-topics.ts';
import { noTasks, type StreamsProgress, type TaskRoles } from './member.ts';
import { applyStreamsStep, type Heartbeat } from './step.ts';
import { tasksOfLists } from './tasks.ts';
import { validateMember } from './validate-member.ts';

type HeartbeatCall = Call<StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse>;

export function streamsGroupHeartbeat(state: ShardState, call: HeartbeatCall): void {
  const { request, reply } = call;
  const change = validateHeartbeatRequest(request) ?? checkPendingAppends(state, request) ?? openGroup(state, request);
  if (!(change instanceof GroupChange)) return reply(streamsHeartbeatError(change));
  const heartbeat = { ...call, owned: ownedIn(request) };
  const error = validateMember(state, change.group, heartbeat);
  if (error !== null) reply(streamsHeartbeatError(error));
  else if (request.memberEpoch >= joinEpoch) handleActiveMember(state, change, heartbeat);
  else leave(state, change.group, call);
}

/** Starts a change on the request's group. A joining member may create the group, or convert an empty classic group. */
function openGroup(state: ShardState, request: StreamsGroupHeartbeatRequest): StreamsChange | GroupError {
  const { groupId, memberEpoch } = request;
  const group = state.groups.get(groupId);
  if (group === undefined) return openNewGroup(streamsGroupDefinition, request);
  if (group.state === 'Dead') return groupError(ErrorCode.COORDINATOR_NOT_AVAILABLE, '');
  if (isStreamsGroup(group)) return new GroupChange(group);
  if (memberEpoch !== joinEpoch || !(group instanceof ClassicGroup)) return wrongGroupType(groupId, 'streams');
  if (group.isEmpty()) return new GroupChange(new ModernGroup(groupId, streamsGroupDefinition), group);
  const { errorCode, errorMessage } = wrongGroupType(groupId, 'streams');
  return groupError(errorCode, `${errorMessage} Stop its members that use group.protocol=classic, and wait until it is empty.`);
}

function ownedIn({ activeTasks, standbyTasks, warmupTasks }: StreamsGroupHeartbeatRequest): TaskRoles | null {
  return activeTasks && { active: tasksOfLists(activeTasks), standby: tasksOfLists(standbyTasks ?? [], warmupTasks ?? []) };
}

function handleActiveMember(state: ShardState, change: StreamsChange, heartbeat: HeartbeatCall & Heartbeat): void {
  const { group } = change;
  const { request, context, reply } = heartbeat;
  const before = change.applyWithinLimits(() => applyStreamsStep(state, change, heartbeat));
  if (before instanceof GroupLimitError) {
    return reply(streamsHeartbeatError(groupError(before.errorCode, before.message)));
  }
  const member = expectDefined(group.members.get(request.memberId), 'a heartbeat adds its member to the group');
  if (request.shutdownApplication) group.extension.shutdownRequester ??= request.memberId;
  maybeCreateInternalTopics(state, group, context.topicCreator);
  const response = buildResponse(state, group, { heartbeat, member, before });
  submitChange(state, change, {
    onAccepted: () => {
      restartSession(state, group, member);
      if (member.progress.state !== 'unrevoked') member.rebalanceDeadline?.cancel();
      else if (member.progress !== before) startRebalanceTimeout(state, group, member);
    },
    onDone: (errorCode) => reply(errorCode === ErrorCode.NONE ? response : streamsHeartbeatError(groupError(errorCode, ''))),
  });
}

/** Handles a leave. A static member may leave temporarily and keeps its tasks until its session expires. */
function leave(state: ShardState, group: StreamsGroup, { request, reply }: HeartbeatCall): void {
  const { memberId, memberEpoch } = request;
  const member = expectDefined(group.members.get(memberId), 'a leaving member has been validated');
  if (request.shutdownApplication) group.extension.shutdownRequester ??= memberId;
  const onDone = (errorCode: ErrorCode): void =>
    completeLeave(state, { request, reply: (response) => reply(emptyStreamsResponse(response)) }, errorCode);
  if (memberEpoch === leaveEpoch) return removeMembers(state, group, { members: [member], onDone });

  const { progress } = member;
  // Reset each task's assignment epoch to 0. The restarted member that takes over this instance id can then commit offsets for
  // the tasks with any member epoch.
  const active = new Map(
    Array.from(progress.assigned.active, ([id, epochs]) => [
      id,
      new Map(Array.from(epochs.keys(), (partition) => [partition, 0])),
    ]),
  );
  const value: StreamsProgress = {
    ...progress,
    memberEpoch: staticLeaveEpoch,
    state: progress.state === 'unrevoked' ? 'unreleased' : progress.state,
    assigned: { ...progress.assigned, active },
    revoking: noTasks,
  };
  const change = new GroupChange(group);
  change.apply({ kind: 'progress', memberId, value });
  submitChange(state, change, { onAccepted: () => member.rebalanceDeadline?.cancel(), onDone });
}

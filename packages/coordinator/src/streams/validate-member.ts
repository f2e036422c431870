/**
 * Validates a streams group heartbeat against its group: the member's identity, epoch, topology and reported tasks.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import { checkGroupSize, joinEpoch } from '../modern/heartbeat.ts';
import { validateIdentity } from '../modern/identity.ts';
import type { ShardState } from '../shard-state.ts';
import type { StreamsGroup } from './group.ts';
import type { OwnedTasks, TaskRoles } from './member.ts';
import type { Heartbeat } from './step.ts';
import { eachTask, hasTask, someTask } from './tasks.ts';
import { findDifference, topicsOfSubtopologies } from './topology.ts';

/** Returns the error for a member that may not join, stay or leave, or null. */
export function validateMember(state: ShardState, group: StreamsGroup, heartbeat: Heartbeat): GroupError | null {
  const { request } = heartbeat;
  if (request.memberEpoch === joinEpoch) {
    return checkGroupSize(state, group, request) ?? validateIdentity(group, request) ?? validateTopologyMatch(group, heartbeat);
  }
  const error = validateIdentity(group, request);
  if (error !== null || request.memberEpoch < joinEpoch) return error;
  return validateEpoch(group, heartbeat) ?? validateOwnedTasks(state, group, heartbeat.owned);
}

/**
 * Checks a joining member's topology. A member with a lower topology epoch than the group's may join, and is notified that its
 * topology is stale. Any other member must have exactly the group's topology.
 */
function validateTopologyMatch({ groupId, extension }: StreamsGroup, { request, context }: Heartbeat): GroupError | null {
  const { topology } = extension;
  if (topology === null || request.topology === null) return null;
  const { epoch, subtopologies } = topology.spec;
  if (request.topology.epoch < epoch) {
    // Check that the member may describe the group's topics, because responses name them. The broker has authorized only the
    // topics in the member's own topology.
    const isAuthorized = topicsOfSubtopologies(subtopologies).every((topic) => context.mayRead?.(topic) !== false);
    return isAuthorized ? null : groupError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, '');
  }
  const subtopologyId = findDifference(topology, request.topology);
  if (subtopologyId === null && request.topology.epoch === epoch) return null;
  const difference = subtopologyId === null ? 'its epoch' : `subtopology ${subtopologyId}`;
  return groupError(
    ErrorCode.INVALID_REQUEST,
    `Topology updates are not supported, and this topology differs from that of group ${groupId} in ${difference}. ` +
      'Use a new application.id, or stop the application and delete its group, which deletes its offsets.',
  );
}

/**
 * Validates the member epoch. The previous epoch is accepted too, in case a response was lost, provided that the member owns
 * only tasks assigned to it.
 */
function validateEpoch({ members, extension }: StreamsGroup, { request, owned }: Heartbeat): GroupError | null {
  const { memberId, memberEpoch } = request;
  const progress = members.get(memberId)?.progress;
  // If the stored state is incomplete or from a newer release, the member must give up its tasks and rejoin.
  if (progress !== undefined && progress.state !== 'unknown' && extension.topology !== null) {
    if (memberEpoch === progress.memberEpoch) return null;
    const isBehind = memberEpoch < progress.memberEpoch && memberEpoch === progress.previousMemberEpoch;
    if (isBehind && owned !== null && isPartOf(owned, progress.assigned)) return null;
  }
  return groupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `Expected member epoch ${progress?.memberEpoch}, but got ${memberEpoch}. The member must abandon its tasks and rejoin.`,
  );
}

function isPartOf(owned: TaskRoles, { active, standby }: OwnedTasks): boolean {
  // A standby task that is now active counts as assigned, because the response that the member missed may have promoted it.
  const hasOtherStandby = someTask(owned.standby, (...task) => !hasTask(standby, ...task) && !hasTask(active, ...task));
  return !hasOtherStandby && !someTask(owned.active, (...task) => !hasTask(active, ...task));
}

function validateOwnedTasks({ topics }: ShardState, { extension }: StreamsGroup, owned: TaskRoles | null): GroupError | null {
  const configured = extension.configuredFor(topics);
  if (owned === null || configured === null || configured.problem !== null) return null;
  for (const [subtopologyId, partition] of [...eachTask(owned.active), ...eachTask(owned.standby)]) {
    const tasks = configured.taskCounts.get(subtopologyId);
    if (tasks !== undefined && partition >= 0 && partition < tasks) continue;
    const reason = tasks === undefined ? 'does not exist' : `has ${tasks} tasks`;
    const message = `The member reports task ${subtopologyId}_${partition}, but subtopology ${subtopologyId} ${reason}.`;
    return groupError(ErrorCode.INVALID_REQUEST, message);
  }
  return null;
}

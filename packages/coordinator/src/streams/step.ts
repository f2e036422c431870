/**
 * Advances a streams group in response to a heartbeat: stores the topology and the member's metadata, bumps the group epoch if an
 * input of the assignor changed, recomputes the target assignment if needed, and reconciles the member.
 */
import { expectDefined } from '@jackdaw/base';
import type { StreamsGroupHeartbeatRequest } from '../messages.ts';
import { applyTargets, isAssignmentDue, maybeBumpEpoch } from '../modern/epochs.ts';
import type { AssignmentInputs } from '../modern/group-record.ts';
import { joinEpoch } from '../modern/heartbeat.ts';
import { maybeReplace } from '../modern/identity.ts';
import type { ShardState } from '../shard-state.ts';
import type { RequestContext } from '../types.ts';
import type { ConfiguredTopology } from './configure-topology.ts';
import { reserveTasks, sizeOfReportedOffsets } from './group-size.ts';
import type { StreamsChange, StreamsGroup, TaskOffsets } from './group.ts';
import { blankProfile, noTasks, type StreamsProfile, type StreamsProgress, type TaskRoles } from './member.ts';
import { nextProgress } from './reconcile.ts';
import { assignSticky } from './sticky-assignor.ts';
import { topologyOf } from './topology.ts';

export interface Heartbeat {
  readonly request: StreamsGroupHeartbeatRequest;
  readonly context: RequestContext;
  /** The tasks that the member reports as owned, or null if it did not report them. */
  readonly owned: TaskRoles | null;
}

/** Advances the group by one step. Returns the member's previous assignment state, or throws a `GroupLimitError`. */
export function applyStreamsStep(state: ShardState, change: StreamsChange, heartbeat: Heartbeat): StreamsProgress {
  const { group } = change;
  const { extension, epoch } = group;
  const { request, context } = heartbeat;
  if (group.members.size === 0) startApplication(state, group);
  if (request.memberEpoch === joinEpoch) maybeReplace(change, request.memberId, request.instanceId);
  const hasNewPlacement = applyProfile(change, heartbeat);
  if (extension.topology === null && request.topology !== null) {
    change.apply({ kind: 'topology', value: topologyOf(request.topology) });
  }
  rememberOffsets(group, heartbeat);

  const configured = expectDefined(extension.configuredFor(state.topics), 'a group with members has a topology');
  const inputs = inputsOf(state, group, configured);
  maybeBumpEpoch(state, change, { isForced: hasNewPlacement || !isSameValue(inputs, group.inputs), inputs });
  const isDue = state.deadlines.nowMs >= extension.initialDelayEndMs && isAssignmentDue(state, group);
  if (group.epoch > epoch || isDue) reserveTasks(state, group, context.tryGrow);
  if (isDue) applyTargets(state, change, configured.problem === null ? assignTasks(state, group, configured) : new Map());
  return reconcile(change, heartbeat);
}

/** Resets what applied only to the previous run of the application. */
function startApplication(state: ShardState, group: StreamsGroup): void {
  const { extension } = group;
  group.reservedBytes = 0;
  extension.shutdownRequester = null;
  extension.initialDelayEndMs = state.deadlines.nowMs + state.streamsConfigOf(group.groupId).initialRebalanceDelayMs;
  extension.nextDescriptionRequestMs = Number.NEGATIVE_INFINITY;
}

/** Updates the member's metadata. Returns whether the member is new, or has changed in a way that affects task placement. */
function applyProfile(change: StreamsChange, { request, context }: Heartbeat): boolean {
  const { memberId } = request;
  const member = change.group.members.get(memberId);
  const before = member?.profile ?? blankProfile;
  const isJoining = request.memberEpoch === joinEpoch;
  const profile: StreamsProfile = {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? before.topologyEpoch,
    processId: request.processId ?? before.processId,
    userEndpoint: request.userEndpoint ?? (isJoining ? null : before.userEndpoint),
    clientTags: request.clientTags ?? before.clientTags,
  };
  const changed = profileFields.filter((field) => !isSameValue(profile[field], before[field]));
  if (member === undefined || changed.length > 0) change.apply({ kind: 'member', memberId, value: profile });
  if (member !== undefined && isJoining && changed.includes('processId')) {
    // The member has rejoined from a different process. Another thread of that process may already hold one of its tasks, so
    // clear its assignment and let it acquire the tasks again.
    const value: StreamsProgress = { ...member.progress, state: 'unreleased', assigned: noTasks, revoking: noTasks };
    change.apply({ kind: 'progress', memberId, value });
  }
  return member === undefined || changed.some((field) => placementFields.has(field));
}

const profileFields = Object.keys(blankProfile) as (keyof StreamsProfile)[];
const placementFields: ReadonlySet<keyof StreamsProfile> = new Set(['processId', 'rackId', 'clientTags', 'topologyEpoch']);

function isSameValue<Value>(a: Value, b: Value): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

/**
 * Stores the changelog offsets that the member reports. They are only a hint for the assignor, so if memory is short, the
 * previous offsets are kept and the heartbeat still succeeds.
 */
function rememberOffsets({ extension }: StreamsGroup, { request, context }: Heartbeat): void {
  const { memberId, taskOffsets, taskEndOffsets } = request;
  if (taskOffsets === null && taskEndOffsets === null) return;
  // Ignore offsets of unknown subtopologies, which an earlier topology may have left in the member's state directory.
  const ofTopology = (offsets: TaskOffsets | null): TaskOffsets | undefined =>
    offsets?.filter(({ subtopologyId }) => extension.topology?.subtopologies.has(subtopologyId));
  const before = extension.reportedOffsets.get(memberId) ?? { offsets: [], endOffsets: [] };
  const after = {
    offsets: ofTopology(taskOffsets) ?? before.offsets,
    endOffsets: ofTopology(taskEndOffsets) ?? before.endOffsets,
  };
  const growth = sizeOfReportedOffsets(after) - sizeOfReportedOffsets(before);
  if (growth <= 0 || (context.tryGrow?.(growth) ?? null) === null) extension.reportedOffsets.set(memberId, after);
}

function inputsOf(state: ShardState, { groupId, extension }: StreamsGroup, { problem }: ConfiguredTopology): AssignmentInputs {
  const { standbyReplicas } = state.streamsConfigOf(groupId);
  return {
    validatedTopologyEpoch: problem === null ? (extension.topology?.spec.epoch ?? -1) : -1,
    assignmentConfigs: [{ key: 'num.standby.replicas', value: String(standbyReplicas) }],
  };
}

function assignTasks(state: ShardState, group: StreamsGroup, { taskCounts }: ConfiguredTopology): Map<string, TaskRoles> {
  const { topology, reportedOffsets } = group.extension;
  return assignSticky({
    members: Array.from(group.members.values(), ({ memberId, profile, target }) => ({
      memberId,
      processId: profile.processId,
      previous: target,
      offsets: reportedOffsets.get(memberId)?.offsets ?? [],
    })),
    subtopologies: Array.from(topology?.subtopologies.values() ?? [], ({ subtopologyId, stateChangelogTopics }) => ({
      subtopologyId,
      tasks: expectDefined(taskCounts.get(subtopologyId), 'a ready topology has all its task counts'),
      isStateful: stateChangelogTopics.length > 0,
    })),
    standbyReplicas: state.streamsConfigOf(group.groupId).standbyReplicas,
  });
}

function reconcile(change: StreamsChange, { request: { memberId }, owned }: Heartbeat): StreamsProgress {
  const { members, extension, targetEpoch } = change.group;
  const { profile, target, progress } = expectDefined(members.get(memberId), 'a member is added before it is reconciled');
  const otherHolders = (subtopologyId: string, partition: number) =>
    extension.holders.of(subtopologyId, partition).filter((holder) => holder.memberId !== memberId);
  const next = nextProgress(progress, {
    epoch: targetEpoch,
    target,
    isActiveElsewhere: (...task) => otherHolders(...task).some(({ isActive }) => isActive),
    isHeldInProcess: (...task) =>
      otherHolders(...task).some((holder) => members.get(holder.memberId)?.profile.processId === profile.processId),
    owned,
  });
  if (next !== progress) change.apply({ kind: 'progress', memberId, value: next });
  return progress;
}

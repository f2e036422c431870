/**
 * The rebalance state machine of a classic group.
 *
 * prepareRebalance → (all members have joined, or the timeout) → completeJoin → CompletingRebalance, which lasts until the
 * leader's SyncGroup (`sync-group.ts`) or the sync timeout. As in Kafka, an empty group waits
 * `group.initial.rebalance.delay.ms` for more members, and extends the delay whenever one joins, up to the rebalance timeout.
 */
import { sometimes, expectDefined } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { writeGroup } from '../group-writes.ts';
import { minRejoinWaitMs } from '../limits.ts';
import { groupMetadataRecord } from '../records.ts';
import { syncGroupError } from '../responses.ts';
import type { ShardState } from '../shard-state.ts';
import type { ClassicGroup } from './group.ts';
import { emptyBytes, hasSatisfiedHeartbeat, restartSession } from './member.ts';

/** Starts a rebalance, or completes the current join phase if all members have joined. */
export function rebalanceOrCompleteJoin(state: ShardState, group: ClassicGroup, reason: string): void {
  if (group.state === 'Stable' || group.state === 'CompletingRebalance' || group.state === 'Empty') {
    prepareRebalance(state, group, reason);
  } else {
    maybeCompleteJoin(state, group);
  }
}

/** Completes the join phase if all members have joined. A group's first rebalance always waits for the initial delay. */
export function maybeCompleteJoin(state: ShardState, group: ClassicGroup): void {
  if (group.state !== 'PreparingRebalance' || group.previousState === 'Empty') return;
  if (group.hasAllMembersJoined()) completeJoin(state, group);
}

export function prepareRebalance(state: ShardState, group: ClassicGroup, reason: string): void {
  // Members that are waiting for the old generation's assignment must rejoin.
  if (group.state === 'CompletingRebalance') sometimes('groups: rebalance begins while an assignment is awaited');
  if (group.state === 'CompletingRebalance') propagateError(group, ErrorCode.REBALANCE_IN_PROGRESS);
  group.pendingSync.clear();
  group.syncDeadline.cancel();
  const isInitial = group.state === 'Empty';
  group.transitionTo('PreparingRebalance', state.wallMs);
  state.onEvent({ kind: 'rebalance-started', groupId: group.groupId, generationId: group.generationId, reason });
  if (isInitial) {
    const delayMs = state.config.initialRebalanceDelayMs;
    const remainingMs = Math.max(group.rebalanceTimeoutMs() - delayMs, 0);
    // With no initial delay, complete immediately instead of on the next tick.
    if (delayMs === 0) completeJoin(state, group);
    else armJoin(group, delayMs, () => onInitialDelay(state, group, { delayMs, remainingMs }));
  } else if (group.hasAllMembersJoined()) {
    completeJoin(state, group);
  } else {
    armJoin(group, group.rebalanceTimeoutMs(), () => completeJoin(state, group));
  }
}

function armJoin(group: ClassicGroup, delayMs: number, action: () => void): void {
  group.onJoinDeadline = action;
  group.joinDeadline.arm(delayMs);
}

function onInitialDelay(state: ShardState, group: ClassicGroup, time: { delayMs: number; remainingMs: number }): void {
  if (!group.isNewMemberAdded || time.remainingMs === 0) {
    completeJoin(state, group);
    return;
  }
  group.isNewMemberAdded = false;
  const delayMs = Math.min(state.config.initialRebalanceDelayMs, time.remainingMs);
  const remainingMs = Math.max(time.remainingMs - time.delayMs, 0);
  armJoin(group, delayMs, () => onInitialDelay(state, group, { delayMs, remainingMs }));
}

/** Ends the join phase. Dynamic members that have not rejoined are removed, and the rest form the next generation. */
export function completeJoin(state: ShardState, group: ClassicGroup): void {
  group.joinDeadline.cancel();
  if (group.state === 'Dead') return;
  for (const member of group.members.values()) {
    if (member.awaitingJoin !== null || member.groupInstanceId !== null) continue;
    sometimes('groups: member did not join in time');
    group.remove(member.memberId);
    state.onEvent({ kind: 'member-expired', groupId: group.groupId, memberId: member.memberId, reason: 'did not join in time' });
  }
  if (!group.maybeElectNewLeader() && group.members.size > 0) {
    sometimes('groups: none of the static members has joined');
    // Only static members remain and none has rejoined. Wait until one does or their sessions expire.
    armJoin(group, Math.max(group.rebalanceTimeoutMs(), minRejoinWaitMs), () => completeJoin(state, group));
    return;
  }
  group.initNextGeneration(state.wallMs);
  group.isNewMemberAdded = false;
  if (group.state === 'Empty') writeEmptyGeneration(state, group);
  else respondToJoins(state, group);
}

/**
 * Writes the group's record after its last member has gone. A failed write needs no rollback: the next coordinator loads the
 * previous generation, whose members then time out.
 */
function writeEmptyGeneration(state: ShardState, group: ClassicGroup): void {
  sometimes('groups: last member is gone');
  state.onEvent({ kind: 'group-empty', groupId: group.groupId, generationId: group.generationId });
  writeGroup(state, { group, record: groupMetadataRecord(group, new Map()), onDone: () => {} });
}

function respondToJoins(state: ShardState, group: ClassicGroup): void {
  const { groupId, generationId, members } = group;
  state.onEvent({ kind: 'generation-formed', groupId, generationId, members: members.size });
  const forLeader = group.generationMembers();
  for (const member of members.values()) {
    group.respondToJoin(member, {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      generationId,
      protocolType: group.protocolType,
      protocolName: group.protocolName,
      leader: expectDefined(group.leaderId, 'a new generation with members has a leader'),
      skipAssignment: false,
      memberId: member.memberId,
      members: group.isLeader(member.memberId) ? forLeader : [],
    });
    restartSession(member);
    member.isNew = false;
    group.pendingSync.add(member.memberId);
  }
  group.onSyncDeadline = () => onSyncDeadline(state, group, generationId);
  group.syncDeadline.arm(group.rebalanceTimeoutMs());
}

/** Removes the members that did not send SyncGroup in time. */
function onSyncDeadline(state: ShardState, group: ClassicGroup, generationId: number): void {
  if (generationId !== group.generationId || group.pendingSync.size === 0) return;
  if (group.state !== 'CompletingRebalance' && group.state !== 'Stable') return;
  for (const memberId of group.pendingSync) {
    group.remove(memberId);
    sometimes('groups: member did not sync in time');
    state.onEvent({ kind: 'member-expired', groupId: group.groupId, memberId, reason: 'did not sync in time' });
  }
  prepareRebalance(state, group, 'members did not sync in time');
}

/** Records a member's SyncGroup, and cancels the sync timeout once all members have sent one. */
export function onSynced(group: ClassicGroup, memberId: string): void {
  group.pendingSync.delete(memberId);
  if (group.pendingSync.size === 0) group.syncDeadline.cancel();
}

/** Discards this generation's assignments and fails all parked SyncGroup requests. */
export function propagateError(group: ClassicGroup, errorCode: ErrorCode): void {
  for (const member of group.members.values()) {
    member.assignment = emptyBytes;
    if (group.respondToSync(member, syncGroupError(errorCode))) restartSession(member);
  }
}

/** Removes a member whose session has timed out. */
export function onSessionExpired(state: ShardState, group: ClassicGroup, memberId: string): void {
  const member = group.members.get(memberId);
  if (group.state === 'Dead' || member === undefined || hasSatisfiedHeartbeat(member)) return;
  sometimes('groups: session of a member ended');
  group.remove(memberId);
  state.onEvent({ kind: 'member-expired', groupId: group.groupId, memberId, reason: 'session expired' });
  onMemberGone(state, group, `member ${memberId} expired`);
}

/** Removes a pending member id that was not used within the session timeout. */
export function onPendingMemberExpired(state: ShardState, group: ClassicGroup, memberId: string): void {
  sometimes('groups: id that was given out was not used');
  group.removePendingMember(memberId);
  state.onEvent({ kind: 'member-expired', groupId: group.groupId, memberId, reason: 'did not join with its new id' });
  if (group.state === 'PreparingRebalance' && group.hasAllMembersJoined()) completeJoin(state, group);
}

function onMemberGone(state: ShardState, group: ClassicGroup, reason: string): void {
  if (group.state === 'Stable' || group.state === 'CompletingRebalance') prepareRebalance(state, group, reason);
  else if (group.state === 'PreparingRebalance' && group.hasAllMembersJoined()) completeJoin(state, group);
}

/**
 * Loads a shard's state from a partition of `__consumer_offsets`.
 *
 * A group with members is loaded as Stable with its assignments, so a coordinator move costs members only a retry (D3, D8).
 */
import { sometimes } from '@jackdaw/base';
import type { GroupMetadataValue } from '@jackdaw/protocol';
import { ClassicGroup } from './classic/group.ts';
import { newMember } from './classic/joining.ts';
import { restartSession } from './classic/member.ts';
import { prepareRebalance } from './classic/rebalance.ts';
import { consumerGroupDefinition } from './consumer/definition.ts';
import { rememberSubscription } from './last-subscription.ts';
import { ModernGroup, isGroupOf, type GroupDefinition } from './modern/group.ts';
import type { DecodedGroupRecord } from './modern/record-codec.ts';
import type { GroupSchema, RecordOf } from './modern/schema.ts';
import { startMemberTimers } from './modern/sessions.ts';
import type { CommittedOffset, OffsetKey } from './offsets/offset-store.ts';
import { decodeRecord } from './records.ts';
import { classicGroup, createGroup, maxMembersOf, type ShardState } from './shard-state.ts';
import { shareGroupDefinition } from './share/definition.ts';
import { streamsGroupDefinition } from './streams/definition.ts';
import type { CoordinatorRecord, TransactionOfRecord } from './types.ts';

/**
 * Replays one record, in log order. `transaction` is null for a non-transactional record. Retained bytes are copied, so that
 * the read buffer can be freed.
 */
export function replayRecord(
  state: ShardState,
  { key, value }: CoordinatorRecord,
  transaction: TransactionOfRecord | null,
): void {
  const decoded = decodeRecord(key, value === null ? null : new Uint8Array(value));
  switch (decoded.kind) {
    case 'offset':
      if (decoded.value !== null && !state.groups.has(decoded.key.groupId)) loadSimpleGroup(state, decoded.key.groupId);
      // OffsetDelete also removes the topic from the last subscription.
      if (decoded.value === null) state.groups.active(decoded.key.groupId)?.lastSubscribedTopics?.delete(decoded.key.topic);
      if (transaction === null || decoded.value === null) loadOffset(state, decoded.key, decoded.value);
      else {
        const offset = {
          key: decoded.key,
          value: decoded.value,
          order: state.offsets.nextOrder(),
          isInLog: true,
          replaced: null,
        };
        sometimes('transactions: pending offset loaded');
        state.transactions.add(transaction, offset);
      }
      return;
    case 'group':
      if (decoded.value === null) removeClassicGroup(state, decoded.groupId);
      else
        loadGroup(state, {
          groupId: decoded.groupId,
          value: decoded.value,
          record: { key: new Uint8Array(key), value: value === null ? null : new Uint8Array(value) },
        });
      return;
    case 'consumer':
      groupOfRecord(state, decoded, consumerGroupDefinition)?.set(decoded.record);
      return;
    case 'share':
      groupOfRecord(state, decoded, shareGroupDefinition)?.set(decoded.record);
      return;
    case 'streams':
      groupOfRecord(state, decoded, streamsGroupDefinition)?.set(decoded.record);
      return;
    case 'unknown':
      state.onEvent({ kind: 'record-skipped', recordType: decoded.recordType });
  }
}

function loadOffset(state: ShardState, key: OffsetKey, value: CommittedOffset | null): void {
  const order = state.offsets.nextOrder();
  state.offsets.load(key, value, order);
  if (value === null) state.transactions.forget({ key, value, order });
}

/**
 * Replays a transaction marker. A commit applies the transaction's offsets unless newer ones exist, and an abort discards them
 * (C12).
 */
export function replayMarker(state: ShardState, producerId: number, isCommit: boolean): void {
  const transaction = state.transactions.beginEnd(producerId);
  if (transaction === null) return;
  state.transactions.finishEnd(transaction, { isInLog: true });
  if (!isCommit) return;
  for (const { key, value, order } of transaction.offsets.values()) state.offsets.load(key, value, order);
}

/** Creates a simple group for offsets that were committed without group membership. */
function loadSimpleGroup(state: ShardState, groupId: string): void {
  createGroup(state, groupId).isCommitted = true;
}

/** Removes the group unless a group of another type has already replaced it. */
function removeClassicGroup(state: ShardState, groupId: string): void {
  if (classicGroup(state, groupId) !== undefined) state.groups.delete(groupId);
}

/**
 * Returns the modern group that a record belongs to, creating it if necessary. Returns null for a group tombstone,
 * which deletes the group, and for a tombstone whose group is no longer in the log.
 */
function groupOfRecord<S extends GroupSchema>(
  state: ShardState,
  { groupId, record }: DecodedGroupRecord<RecordOf<S>>,
  definition: GroupDefinition<S>,
): ModernGroup<S> | null {
  const existing = state.groups.get(groupId);
  let group = isGroupOf(existing, definition) ? existing : null;
  if (record.value === null && (group === null || record.kind === 'group')) {
    if (group !== null) state.groups.delete(groupId);
    return null;
  }
  if (group === null) state.groups.set(groupId, (group = new ModernGroup(groupId, definition)));
  return group;
}

interface LoadedGroup {
  readonly groupId: string;
  readonly value: GroupMetadataValue;
  readonly record: CoordinatorRecord;
}

function loadGroup(state: ShardState, { groupId, value, record }: LoadedGroup): void {
  const wallMs = value.currentStateTimestamp === -1 ? null : value.currentStateTimestamp;
  const group = new ClassicGroup({ groupId, wallMs, deadlines: state.deadlines });
  const previous = value.members.length === 0 ? classicGroup(state, groupId) : undefined;
  if (previous !== undefined)
    group.lastSubscribedTopics = rememberSubscription(previous.subscribedTopics) ?? previous.lastSubscribedTopics;
  state.groups.set(groupId, group);
  for (const member of value.members) {
    const { memberId, groupInstanceId, clientId, clientHost, sessionTimeout, rebalanceTimeout, subscription } = member;
    const joining = {
      rebalanceTimeoutMs: rebalanceTimeout === -1 ? sessionTimeout : rebalanceTimeout,
      sessionTimeoutMs: sessionTimeout,
      protocolType: value.protocolType,
      // Only the selected protocol is stored. The member's next JoinGroup supplies the others.
      protocols: [{ name: value.protocol ?? '', metadata: subscription }],
    };
    const loaded = newMember(state, group, { identity: { memberId, groupInstanceId, clientId, clientHost }, joining });
    group.add({ ...loaded, assignment: member.assignment });
  }
  group.onLoaded({
    generationId: value.generation,
    protocolType: value.protocolType === '' ? null : value.protocolType,
    protocolName: value.protocol,
    leaderId: value.leader,
    record,
  });
}

/** Called when loading is complete. Gives every member a full session timeout. */
export function onGroupsLoaded(state: ShardState): void {
  for (const group of state.groups.activeGroups()) {
    if (group.members.size > 0) sometimes('groups: group with members loaded');
    if (group instanceof ClassicGroup) onClassicGroupLoaded(state, group);
    else if (group instanceof ModernGroup) {
      group.onLoaded();
      startMemberTimers(state, group);
    }
  }
}

function onClassicGroupLoaded(state: ShardState, group: ClassicGroup): void {
  const limit = maxMembersOf(state, state.config.maxSize);
  for (const member of group.members.values()) restartSession(member);
  if (group.needsRebalance) prepareRebalance(state, group, 'the previous coordinator did not complete the rebalance');
  // The size limit was lowered, so rebalance to remove the excess members.
  else if (group.members.size > limit)
    prepareRebalance(state, group, `the group has ${group.members.size} members, which exceeds the limit of ${limit}`);
}

/**
 * From records to state, and back: loading a partition of `__consumer_offsets`, and rewriting it.
 *
 * A group with members is loaded as Stable, with their assignments, so that members notice a move of the coordinator by
 * nothing but a request that had to be repeated (D3, D8).
 */
import { sometimes } from '@jackdaw/base';
import type { GroupMetadataValue } from '@jackdaw/protocol';
import { ClassicGroup } from './classic/group.ts';
import { newMember } from './classic/joining.ts';
import { restartSession } from './classic/member.ts';
import { prepareRebalance } from './classic/rebalance.ts';
import type { Fact } from './consumer/fact.ts';
import { ConsumerGroup } from './consumer/group.ts';
import { watchMembers } from './consumer/sessions.ts';
import { maxMembersPerGroup } from './limits.ts';
import type { CommittedOffset, OffsetKey } from './offsets/offset-store.ts';
import { decodeRecord, offsetCommitRecord } from './records.ts';
import { classicGroup, createGroup, type ShardState } from './shard-state.ts';
import type { ShareFact } from './share/fact.ts';
import { ShareGroup } from './share/group.ts';
import { watchShareMembers } from './share/sessions.ts';
import type { CoordinatorRecord, OpenRecords, TransactionOfRecord } from './types.ts';

/**
 * Takes one record in log order; `transaction` says whose it is part of, or is null. Bytes are copied where they are kept, so
 * that the log's buffer can go.
 */
export function replayRecord(
  state: ShardState,
  { key, value }: CoordinatorRecord,
  transaction: TransactionOfRecord | null,
): void {
  const record = decodeRecord(key, value === null ? null : new Uint8Array(value));
  switch (record.kind) {
    case 'offset':
      if (record.value !== null && !state.groups.has(record.key.groupId)) loadSimpleGroup(state, record.key.groupId);
      if (transaction === null || record.value === null) loadOffset(state, record.key, record.value);
      else {
        const offset = { key: record.key, value: record.value, order: state.offsets.nextOrder(), isInLog: true };
        sometimes('transactions: pending offset loaded');
        state.transactions.add(transaction, offset);
      }
      return;
    case 'group':
      if (record.value === null) removeClassicGroup(state, record.groupId);
      else
        loadGroup(state, {
          groupId: record.groupId,
          value: record.value,
          record: { key: new Uint8Array(key), value: value === null ? null : new Uint8Array(value) },
        });
      return;
    case 'consumer':
      groupOfFact(state, record, ConsumerGroup)?.set(record.fact);
      return;
    case 'share':
      groupOfFact(state, record, ShareGroup)?.set(record.fact);
      return;
    case 'unknown':
      state.onEvent({ kind: 'record-skipped', recordType: record.recordType });
  }
}

function loadOffset(state: ShardState, key: OffsetKey, value: CommittedOffset | null): void {
  const order = state.offsets.nextOrder();
  state.offsets.load(key, value, order);
  if (value === null) state.transactions.forget({ key, value, order });
}

/** The marker of a transaction: what it wrote counts from here on, unless there is something newer, or is gone (C12). */
export function replayMarker(state: ShardState, producerId: number, isCommit: boolean): void {
  const transaction = state.transactions.beginEnd(producerId);
  if (transaction === null) return;
  state.transactions.finishEnd(transaction, { isInLog: true });
  if (!isCommit) return;
  for (const { key, value, order } of transaction.offsets.values()) state.offsets.load(key, value, order);
}

/** Offsets without a group: somebody commits without being a member. */
function loadSimpleGroup(state: ShardState, groupId: string): void {
  createGroup(state, groupId).isCommitted = true;
}

/** A consumer group may have taken its place already. */
function removeClassicGroup(state: ShardState, groupId: string): void {
  if (classicGroup(state, groupId) !== undefined) state.groups.delete(groupId);
}

interface LoadedFact {
  readonly groupId: string;
  readonly fact: Fact | ShareFact;
}

/**
 * The first record of a consumer group or a share group makes it. A tombstone may come without what it removes, which is gone
 * from the log: null for that, and for the end of a group.
 */
function groupOfFact<G extends ConsumerGroup | ShareGroup>(
  state: ShardState,
  { groupId, fact }: LoadedFact,
  Kind: new (groupId: string) => G,
): G | null {
  const existing = state.groups.get(groupId);
  let group = existing instanceof Kind ? existing : null;
  if (fact.value === null && (group === null || fact.kind === 'group')) {
    if (group !== null) state.groups.delete(groupId);
    return null;
  }
  if (group === null) state.groups.set(groupId, (group = new Kind(groupId)));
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
  state.groups.set(groupId, group);
  for (const member of value.members) {
    const { memberId, groupInstanceId, clientId, clientHost, sessionTimeout, rebalanceTimeout, subscription } = member;
    const joining = {
      rebalanceTimeoutMs: rebalanceTimeout === -1 ? sessionTimeout : rebalanceTimeout,
      sessionTimeoutMs: sessionTimeout,
      protocolType: value.protocolType,
      // The others that it may support come with its next JoinGroup.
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

/** The log is read to its end: members have a whole session to show up. */
export function onGroupsLoaded(state: ShardState): void {
  for (const group of state.groups.values()) {
    if (group.members.size > 0) sometimes('groups: group with members loaded');
    if (group instanceof ClassicGroup) onClassicGroupLoaded(state, group);
    if (group instanceof ConsumerGroup) {
      group.onLoaded();
      watchMembers(state, group);
    }
    if (group instanceof ShareGroup) {
      group.onLoaded();
      watchShareMembers(state, group);
    }
  }
}

function onClassicGroupLoaded(state: ShardState, group: ClassicGroup): void {
  const limit = Math.min(state.config.maxSize, maxMembersPerGroup);
  for (const member of group.members.values()) restartSession(member);
  if (group.owesRebalance) prepareRebalance(state, group, 'the coordinator before has not come to it');
  // The limit was reduced: a rebalance turns the last ones away.
  else if (group.members.size > limit) prepareRebalance(state, group, `${group.members.size} members are more than ${limit}`);
}

/**
 * Records that say everything: the groups as last written, and all offsets. They hold once
 * everything submitted before them is committed, which it is when they are.
 */
export function snapshotRecords(state: ShardState): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  for (const group of state.groups.values()) records.push(...group.snapshotRecords());
  for (const groupId of state.offsets.groupIds()) {
    for (const [topic, partitions] of state.offsets.topicsOf(groupId) ?? []) {
      for (const [partition, { latest }] of partitions) {
        if (latest !== null) records.push(offsetCommitRecord({ groupId, topic, partition }, latest));
      }
    }
  }
  return records;
}

/**
 * The rest of what there is: offsets of open transactions. They come behind the other records, and those for which there is a
 * newer offset would never count.
 */
export function openRecords(state: ShardState): OpenRecords[] {
  const open: OpenRecords[] = [];
  for (const { producerId, producerEpoch, offsets } of state.transactions.openTransactions()) {
    const live = [...offsets.values()].filter(({ key, order }) => order > (state.offsets.entry(key)?.latestOrder ?? 0));
    const records = live.map(({ key, value }) => offsetCommitRecord(key, value));
    if (records.length > 0) open.push({ transaction: { producerId, producerEpoch }, records });
  }
  return open;
}

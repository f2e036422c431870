/**
 * Writes tombstones for offsets and groups: on request (OffsetDelete, DeleteGroups), after topic deletion, on expiry, and when
 * memory is short.
 *
 * A group becomes Dead as soon as its tombstones are submitted, so that no join or commit can follow them in the log. Clients
 * get a retriable error meanwhile, and find no group once the tombstones are committed.
 */
import { pushAll } from '@jackdaw/base';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import { workPerStep, type Task } from '../background-tasks.ts';
import { sizeOfGroup } from '../group-size.ts';
import type { Group } from '../group.ts';
import { maxPendingTombstones, maxRecordsPerAppend } from '../limits.ts';
import type { DeletableGroupResult, OffsetDeleteRequest, OffsetDeleteResponse } from '../messages.ts';
import { offsetCommitRecord } from '../records.ts';
import { type Call, createGroup, dropGroup, type ShardState } from '../shard-state.ts';
import type { DeletedTopic } from '../types.ts';
import { planRemoval, type RemovedOffset } from './added-partitions.ts';
import { offsetWeight, type OffsetKey } from './offset-store.ts';
import { isKept, offsetsOf, outdatedOffsetsOf, pastRetentionTest, updateDormancy, type StoredOffset } from './retention.ts';

interface Removal {
  readonly offsets: readonly RemovedOffset[];
  readonly groups: readonly Group[];
}

/** Appends the tombstones in batches, with the groups in the last. `onDone` receives 0 or the first error. */
function submitRemoval(state: ShardState, { offsets, groups }: Removal, onDone: (errorCode: ErrorCode) => void): void {
  for (const group of groups) group.close(ErrorCode.COORDINATOR_NOT_AVAILABLE, state.wallMs);
  let error: ErrorCode = ErrorCode.NONE;
  let from = 0;
  let weight = 0;
  for (const [index, { groupId }] of offsets.entries()) {
    weight += offsetWeight(groupId);
    if (weight <= maxRecordsPerAppend) continue;
    submitBatch(state, { offsets: offsets.slice(from, index), groups: [] }, (appendError) => {
      if (error === ErrorCode.NONE) error = appendError;
    });
    [from, weight] = [index, offsetWeight(groupId)];
  }
  submitBatch(state, { offsets: offsets.slice(from), groups }, (appendError) => {
    onDone(coordinatorErrorOf(error === ErrorCode.NONE ? appendError : error));
  });
}

function submitBatch(state: ShardState, { offsets, groups }: Removal, onDone: (appendError: ErrorCode) => void): void {
  const tombstones = offsets.map((key) => offsetCommitRecord(key, key.placeholder ?? null));
  // Encode first, so that an encoding error leaves no write pending.
  const records = [...tombstones, ...groups.flatMap((group) => group.tombstones())];
  const writes = offsets.map((key) => state.offsets.beginWrite(key, key.placeholder ?? null));
  state.appends.submit({
    records,
    onCommitted: () => {
      for (const write of writes) {
        state.offsets.endWrite(write, { isCommitted: true });
        if (write.value === null) state.transactions.forget(write);
      }
      for (const group of groups) onGroupRemoved(state, group);
    },
    onFailed: () => {
      for (const write of writes) state.offsets.endWrite(write, { isCommitted: false });
      for (const group of groups) {
        group.reopen(state.wallMs);
        state.groups.markChanged(group.groupId);
      }
    },
    onDone,
  });
}

function onGroupRemoved(state: ShardState, group: Group): void {
  dropGroup(state, group, ErrorCode.COORDINATOR_NOT_AVAILABLE);
  state.onEvent({ kind: 'group-removed', groupId: group.groupId });
  // If an earlier batch of tombstones failed, some offsets outlive the group. Create an empty group for them, as loading would.
  if (state.offsets.has(group.groupId)) createGroup(state, group.groupId).isCommitted = true;
}

export type DeleteOffsetsCall = Call<OffsetDeleteRequest, OffsetDeleteResponse>;

export function offsetDelete(state: ShardState, { request, reply }: DeleteOffsetsCall): void {
  const group = state.groups.get(request.groupId);
  const error = validateOffsetDelete(request.groupId, group);
  if (error !== ErrorCode.NONE || group === undefined) {
    reply({ errorCode: error, throttleTimeMs: 0, topics: [] });
    return;
  }
  const response: OffsetDeleteResponse = { errorCode: ErrorCode.NONE, throttleTimeMs: 0, topics: [] };
  const keys: OffsetKey[] = [];
  for (const { name, partitions } of request.topics) {
    const results = partitions.map(({ partitionIndex }) => {
      const key = { groupId: request.groupId, topic: name, partition: partitionIndex };
      const errorCode = offsetDeleteError(state, group, key);
      if (errorCode === ErrorCode.NONE) keys.push(key);
      return { partitionIndex, errorCode };
    });
    response.topics.push({ name, partitions: results });
    // Remove the topic from the group's remembered subscription. With its offsets deleted, all its records would otherwise count
    // as the group's lag.
    if (results.some(({ errorCode }) => errorCode === ErrorCode.NONE)) group.lastSubscribedTopics?.delete(name);
  }
  const offsets = planRemoval(state, request.groupId, keys);
  if (offsets.length === 0) {
    reply(response);
    return;
  }
  submitRemoval(state, { offsets, groups: [] }, (appendError) => {
    if (appendError !== ErrorCode.NONE) {
      reply({ errorCode: appendError, throttleTimeMs: 0, topics: [] });
      return;
    }
    state.onEvent({ kind: 'offsets-deleted', groupId: request.groupId, count: offsets.length });
    reply(response);
  });
}

function validateOffsetDelete(groupId: string, group: Group | undefined): ErrorCode {
  if (groupId === '') return ErrorCode.INVALID_GROUP_ID;
  if (group === undefined || group.state === 'Dead') return ErrorCode.GROUP_ID_NOT_FOUND;
  return group.offsetDeleteError();
}

function offsetDeleteError(state: ShardState, group: Group, { topic, partition }: OffsetKey): ErrorCode {
  if (!state.topics.hasPartition(topic, partition)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return group.isSubscribedTo(topic) ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE;
}

function hasOffset(state: ShardState, key: OffsetKey): boolean {
  return (state.offsets.entry(key)?.latest ?? null) !== null;
}

/**
 * The maximum number of tombstones that one DeleteGroups call writes. Idle groups are compact, so their tombstones can take far
 * more memory than the groups themselves.
 */
const maxTombstonesPerCall = 20_000;

export type DeleteGroupsCall = Call<readonly string[], DeletableGroupResult[]>;

export function deleteGroups(state: ShardState, { request: groupIds, reply }: DeleteGroupsCall): void {
  const offsets: OffsetKey[] = [];
  const groups: Group[] = [];
  const results = [...new Set(groupIds)].map((groupId): DeletableGroupResult => {
    const group = state.groups.peek(groupId);
    if (group === undefined || group.state === 'Dead') return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND };
    if (!group.isEmpty()) return { groupId, errorCode: ErrorCode.NON_EMPTY_GROUP };
    // Once this call has enough tombstones, fail the remaining groups with a retriable error. The admin client then sends them
    // again.
    if (offsets.length + groups.length >= maxTombstonesPerCall)
      return { groupId, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS };
    state.groups.set(groupId, group);
    pushAll(
      offsets,
      offsetsOf(state, groupId).map(({ key }) => key),
    );
    pushAll(offsets, onlyInTransactions(state, groupId));
    groups.push(group);
    return { groupId, errorCode: ErrorCode.NONE };
  });
  if (groups.length === 0) {
    reply(results);
    return;
  }
  submitRemoval(state, { offsets, groups }, (error) => {
    reply(error === ErrorCode.NONE ? results : results.map(({ groupId }) => ({ groupId, errorCode: error })));
  });
}

/** Returns the keys of offsets that exist only in open transactions. */
function onlyInTransactions(state: ShardState, groupId: string): OffsetKey[] {
  return state.transactions.keysOf(groupId).filter((key) => !hasOffset(state, key));
}

/** Removes the offsets of deleted topics, but not those of a new topic with the same name. Empties `deleted`. */
export function* removeDeletedTopics(state: ShardState, deleted: DeletedTopic[]): Task {
  const cleanup = new Cleanup(state);
  // Topics that are deleted during a pass over the groups are handled together in the next pass.
  while (deleted.length > 0) {
    const topics = deleted.splice(0);
    const names = new Set(topics.map(({ name }) => name));
    const topicIds = new Set(topics.map(({ topicId }) => topicId).concat(zeroUuid));
    let offsets: OffsetKey[] = [];
    let work = 0;
    for (const groupId of state.offsets.groupIds()) {
      const all = offsetsOf(state, groupId);
      for (const { key, value } of all) if (names.has(key.topic) && topicIds.has(value.topicId)) offsets.push(key);
      work += 1 + all.length / 8;
      if (work + offsets.length < workPerStep) continue;
      cleanup.submit({ offsets, groups: [] });
      [offsets, work] = [[], 0];
      yield* cleanup.pause(workPerStep);
    }
    for (const key of state.transactions.keys()) if (names.has(key.topic) && !hasOffset(state, key)) offsets.push(key);
    cleanup.submit({ offsets, groups: [] });
  }
}

/** Runs one round of offset expiry (KIP-211), which also removes empty groups that have no offsets left. */
export function* expireOffsets(state: ShardState): Task {
  const cleanup = new Cleanup(state);
  // Visit only as many groups as exist now. Removing a group can reinsert it at the end of the table, where this loop would find
  // it again.
  let left = state.groups.size;
  for (const groupId of state.groups.ids()) {
    if (left-- === 0) return;
    const work = 1 + state.offsets.entryCount(groupId) / 8;
    yield* cleanup.pause(work + expireOffsetsOf(state, groupId, cleanup));
  }
}

/** Expires one group's offsets, and returns their number. */
function expireOffsetsOf(state: ShardState, groupId: string, cleanup: Cleanup): number {
  const group = state.groups.peek(groupId);
  if (group === undefined || group.state === 'Dead' || !group.isCommitted) return 0;
  updateDormancy(state, groupId);
  const isPastRetention = pastRetentionTest(state, group);
  const expired = offsetsOf(state, groupId).filter((stored) => isPastRetention(stored) && !isKept(state, stored));
  const removal = removalOf(state, group, expired);
  cleanup.submit(removal);
  const count = removal.offsets.length;
  if (count > 0) state.onEvent({ kind: 'offsets-expired', count });
  return count;
}

/** Plans the removal of these offsets, and of the group itself if it is empty and has no others. */
function removalOf(state: ShardState, group: Group, removed: readonly StoredOffset[]): Removal {
  const { groupId } = group;
  const isUnused =
    group.isUnused() && removed.length === offsetsOf(state, groupId).length && !state.transactions.hasGroup(groupId);
  // For an idle group, `group` is a temporary copy. Store it in the table, so that the table's entry is the one that is marked
  // Dead during the removal.
  if (isUnused) state.groups.set(groupId, group);
  const keys = removed.map(({ key }) => key);
  return { offsets: planRemoval(state, groupId, keys), groups: isUnused ? [group] : [] };
}

export interface Eviction {
  readonly groupIds: readonly string[];
  /** No further group's offsets are removed once this much memory is freed. */
  readonly bytes: number;
  /** False if the groups have read all records at these offsets. */
  readonly mayHaveUnread: boolean;
}

/** Removes the outdated offsets of the groups. `onDone` receives the estimated bytes, or null if the append has failed. */
export function evictOffsets(state: ShardState, eviction: Eviction, onDone: (freedBytes: number | null) => void): void {
  const offsets: RemovedOffset[] = [];
  const groups: Group[] = [];
  const groupIds: string[] = [];
  let freedBytes = 0;
  for (const groupId of eviction.groupIds) {
    if (freedBytes >= eviction.bytes) break;
    const outdated = outdatedOffsetsOf(state, groupId);
    const group = state.groups.peek(groupId);
    if (group === undefined || outdated.length === 0) continue;
    const groupBytes = sizeOfGroup(state, groupId);
    const offsetBytes = (state.offsets.sizeOf(groupId) * outdated.length) / state.offsets.entryCount(groupId);
    const removal = removalOf(state, group, outdated);
    if (removal.offsets.length === 0) continue;
    freedBytes += removal.groups.length > 0 ? groupBytes : offsetBytes;
    pushAll(offsets, removal.offsets);
    pushAll(groups, removal.groups);
    groupIds.push(groupId);
  }
  if (offsets.length === 0) return onDone(0);
  submitRemoval(state, { offsets, groups }, (error) => {
    if (error !== ErrorCode.NONE) return onDone(null);
    state.onEvent({ kind: 'offsets-evicted', groupIds, count: offsets.length, mayHaveUnread: eviction.mayHaveUnread });
    onDone(freedBytes);
  });
}

/** Submits the tombstones of a background task, and bounds those in flight. */
class Cleanup {
  readonly #state: ShardState;
  #pendingTombstones = 0;

  constructor(state: ShardState) {
    this.#state = state;
  }

  submit(removal: Removal): void {
    const count = removal.offsets.reduce((sum, { groupId }) => sum + offsetWeight(groupId), removal.groups.length);
    if (count === 0) return;
    this.#pendingTombstones += count;
    submitRemoval(this.#state, removal, () => (this.#pendingTombstones -= count));
  }

  *pause(work: number): Task {
    yield work;
    while (this.#pendingTombstones >= maxPendingTombstones) yield 'wait';
  }
}

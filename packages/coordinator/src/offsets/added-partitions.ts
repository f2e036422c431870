/**
 * Makes a group read the partitions that are added to a topic from their start, whatever its `auto.offset.reset` (D20).
 *
 * Every offset stores how many partitions its topic had at the group's first commit for it. A later partition has an implied
 * offset of 0 until the group commits one. Nothing is written when a topic grows, so the rule depends neither on clocks nor on
 * which coordinator was running at the time.
 *
 * When an added partition's offset is deleted or expires, a placeholder replaces it, so that the partition is not read from its
 * start again. Clients see no offset there. Placeholders are removed with the last of the topic's other offsets.
 */
import { ElementBudget, zeroUuid } from '@jackdaw/protocol';
import type { Task } from '../background-tasks.ts';
import { assignmentOf, maxEmbeddedElements } from '../consumer-protocol.ts';
import { offsetCommitRecord } from '../records.ts';
import type { ShardState } from '../shard-state.ts';
import type { CommittedOffset, OffsetKey, PartitionOffsets } from './offset-store.ts';

/** An offset as clients see it. */
export type VisibleOffset = Pick<CommittedOffset, 'offset' | 'leaderEpoch' | 'metadata' | 'skippedBelow' | 'fence'>;
/** A topic's offsets by partition. `committed` is null while the partition's first commit is being written. */
export type VisibleOffsets = ReadonlyMap<number, { readonly committed: VisibleOffset | null }>;

/** An offset to remove. It gets a tombstone unless it has a placeholder. */
export interface RemovedOffset extends OffsetKey {
  readonly placeholder?: CommittedOffset;
}

export const impliedOffset: VisibleOffset = { offset: 0, leaderEpoch: -1, metadata: '' };
const impliedEntry = { committed: impliedOffset };
/** A client's commit never has the timestamp −1, which identifies a placeholder. */
const placeholderFields = { offset: -1, leaderEpoch: -1, metadata: '', commitTimestampMs: -1, expireTimestampMs: -1 };
/** The backfill pauses while the shard has this many appends in flight. */
const maxBackfillAppends = 256;

export function isPlaceholder(value: CommittedOffset | null): boolean {
  return value?.offset === placeholderFields.offset && value.commitTimestampMs === placeholderFields.commitTimestampMs;
}

/** Returns a function that gives the `initialPartitionCount` for each offset of one commit request. */
export function initialPartitionCounts(state: ShardState): (key: OffsetKey, topicId: string) => number {
  const counts = new Map<string, number>();
  return (key, topicId) => {
    const previous = state.offsets.entry(key)?.latest;
    if (previous?.topicId === topicId && previous.initialPartitionCount > 0) return previous.initialPartitionCount;
    let count = counts.get(topicId);
    if (count === undefined) {
      const offsets = state.offsets.topicsOf(key.groupId)?.get(key.topic);
      count = Math.min(firstAddedPartition(offsets, topicId), state.topics.partitionCountOf(topicId));
      counts.set(topicId, count);
    }
    return count;
  };
}

/** Returns a function that tests whether a partition without a stored offset has an implied one. It is valid for one request. */
export function impliedOffsetTest(state: ShardState, groupId: string): (topic: string, partition: number) => boolean {
  if (state.addedPartitions() !== 'from-start') return () => false;
  const firstAdded = new Map<string, number>();
  let assignedCounts: ReadonlyMap<string, number> | undefined;
  return (topic, partition) => {
    const offsets = state.offsets.topicsOf(groupId)?.get(topic);
    if (offsets === undefined) return false;
    const first = firstAdded.get(topic) ?? firstAddedPartition(offsets, state.topics.topicIdOf(topic));
    firstAdded.set(topic, first);
    if (partition < first) return false;
    if (state.topics.hasPartition(topic, partition)) return true;
    // A classic group's leader may have learned of the partition from a broker whose metadata is newer than this one's.
    assignedCounts ??= assignedPartitionCounts(state, groupId);
    return partition < (assignedCounts.get(topic) ?? 0);
  };
}

/** Yields a group's offsets by topic, with implied offsets and without placeholders. */
export function* visibleOffsets(state: ShardState, groupId: string): Generator<[topic: string, offsets: VisibleOffsets]> {
  for (const [topic, offsets] of state.offsets.topicsOf(groupId) ?? []) {
    const topicId = state.topics.topicIdOf(topic);
    const first = firstAddedPartition(offsets, topicId);
    const count = topicId === null ? 0 : state.topics.partitionCountOf(topicId);
    if (first >= count) {
      yield [topic, offsets];
      continue;
    }
    const visible = new Map<number, { readonly committed: VisibleOffset | null }>(offsets);
    const listsImplied = state.addedPartitions() === 'from-start' && readsWholeTopic(state, groupId, offsets, first);
    for (let partition = first; partition < count; partition++) {
      const committed = offsets.get(partition)?.committed ?? null;
      if (isPlaceholder(committed)) visible.delete(partition);
      else if (committed === null && listsImplied) visible.set(partition, impliedEntry);
    }
    yield [topic, visible];
  }
}

/** Returns the writes that leave one group without a stored or implied offset for these keys. */
export function planRemoval(state: ShardState, groupId: string, keys: readonly OffsetKey[]): RemovedOffset[] {
  const byTopic = new Map<string, Set<number>>();
  for (const { topic, partition } of keys) byTopic.set(topic, (byTopic.get(topic) ?? new Set<number>()).add(partition));
  const removed: RemovedOffset[] = [];
  for (const [topic, partitions] of byTopic) {
    const offsets: PartitionOffsets = state.offsets.topicsOf(groupId)?.get(topic) ?? new Map();
    const topicId = state.topics.topicIdOf(topic) ?? zeroUuid;
    const others = [...offsets].filter(([partition, { latest }]) => latest !== null && !partitions.has(partition));
    const keepsTopic = others.some(([, { latest }]) => !isPlaceholder(latest));
    if (!keepsTopic) for (const [partition] of others) partitions.add(partition);
    const first = keepsTopic ? firstAddedPartition(offsets, topicId) : Infinity;
    for (const partition of partitions) {
      const key = { groupId, topic, partition };
      const latest = offsets.get(partition)?.latest ?? null;
      const isOpen = state.transactions.isOpen(key);
      if (partition < first) {
        if (latest !== null || isOpen) removed.push(key);
      } else if (!isPlaceholder(latest) || isOpen) {
        removed.push({ ...key, placeholder: { ...placeholderFields, topicId, initialPartitionCount: first } });
      }
    }
  }
  return removed;
}

/**
 * Stores the current partition count for the topics whose offsets were all committed without one, so that a group that has been
 * idle since an upgrade is covered too. One offset of each topic is rewritten, and keeps its commit time. `onIncomplete` is
 * called if a topic needs another attempt.
 */
export function* backfillPartitionCounts(state: ShardState, onIncomplete: () => void): Task {
  for (const groupId of state.offsets.groupIds()) {
    for (const topic of Array.from(state.offsets.topicsOf(groupId)?.keys() ?? [])) {
      while (state.appends.size >= maxBackfillAppends) yield 'wait';
      const offsets = state.offsets.topicsOf(groupId)?.get(topic);
      if (offsets !== undefined) backfillTopic(state, { groupId, topic }, offsets, onIncomplete);
      yield 1 + (offsets?.size ?? 0) / 8;
    }
  }
}

function backfillTopic(
  state: ShardState,
  { groupId, topic }: Omit<OffsetKey, 'partition'>,
  offsets: PartitionOffsets,
  onIncomplete: () => void,
): void {
  const topicId = state.topics.topicIdOf(topic);
  if (topicId === null || firstAddedPartition(offsets, topicId) !== Infinity) return;
  for (const [partition, { committed, pendingWrites }] of offsets) {
    const key = { groupId, topic, partition };
    // The rewritten offset would supersede one that is in flight or in an open transaction.
    if (committed === null || pendingWrites > 0 || state.transactions.isOpen(key)) {
      onIncomplete();
      continue;
    }
    if (committed.topicId !== topicId && committed.topicId !== zeroUuid) continue;
    const value = { ...committed, topicId, initialPartitionCount: state.topics.partitionCountOf(topicId) };
    const records = [offsetCommitRecord(key, value)];
    const write = state.offsets.beginWrite(key, value);
    state.appends.submit({
      records,
      onCommitted: () => state.offsets.endWrite(write, { isCommitted: true }),
      onFailed: () => {
        state.offsets.endWrite(write, { isCommitted: false });
        onIncomplete();
      },
      onDone: () => {},
    });
    return;
  }
}

/** Returns Infinity if no offset has a partition count. Those of a deleted topic with the same name are ignored. */
function firstAddedPartition(offsets: PartitionOffsets | undefined, topicId: string | null): number {
  let first = Infinity;
  for (const { committed, latest } of offsets?.values() ?? []) {
    const value = latest ?? committed;
    if (value?.topicId === topicId && value.initialPartitionCount > 0) first = Math.min(first, value.initialPartitionCount);
  }
  return first;
}

/** False if the group's consumers assign themselves only some partitions. The added ones must not count as their lag. */
function readsWholeTopic(state: ShardState, groupId: string, offsets: PartitionOffsets, initialCount: number): boolean {
  if ((state.groups.outline(groupId)?.protocolType ?? null) !== null) return true;
  for (let partition = 0; partition < initialCount; partition++) if (!offsets.has(partition)) return false;
  return true;
}

/** Returns each topic's partition count according to the assignments of a classic group. */
function assignedPartitionCounts(state: ShardState, groupId: string): Map<string, number> {
  const counts = new Map<string, number>();
  const group = state.groups.active(groupId);
  if (group?.type !== 'classic') return counts;
  const budget = new ElementBudget(maxEmbeddedElements);
  for (const { assignment } of group.members.values()) {
    for (const { topic, partitions } of assignmentOf(assignment, budget)?.assignedPartitions ?? []) {
      for (const partition of partitions) counts.set(topic, Math.max(counts.get(topic) ?? 0, partition + 1));
    }
  }
  return counts;
}

/**
 * Converts a group shard's state back to records, so that the log before them can be deleted.
 *
 * A large snapshot is written in parts, with other appends in between. Each part holds the latest state of its keys, including
 * uncommitted changes, which is safe because it commits only after everything submitted before it.
 */
import { pushAll } from '@jackdaw/base';
import { offsetCommitRecord } from './records.ts';
import type { ShardState } from './shard-state.ts';
import type { CoordinatorRecord, OpenRecords, SnapshotPart } from './types.ts';

/** Yields the groups and then their offsets. A part ends with the group that takes it beyond `maxBytes`. */
export function* snapshotParts(state: ShardState, maxBytes: number): Generator<SnapshotPart, void> {
  let records: CoordinatorRecord[] = [];
  let sizeBytes = 0;
  let groupsWithOffsets = new Set<string>();
  function* add(added: readonly CoordinatorRecord[]): Generator<SnapshotPart, void> {
    pushAll(records, added);
    for (const { key, value } of added) sizeBytes += key.length + (value?.length ?? 0);
    if (sizeBytes < maxBytes) return;
    // Write these groups' transactional offsets again right after this part. The snapshot's copy of an offset comes later in the
    // log than the open transactions' offsets for the same key, and would otherwise supersede them.
    yield { records, open: openRecords(state, groupsWithOffsets) };
    [records, sizeBytes, groupsWithOffsets] = [[], 0, new Set()];
  }
  for (const groupId of state.groups.ids()) yield* add(state.groups.peek(groupId)?.snapshotRecords() ?? []);
  for (const groupId of state.offsets.groupIds()) {
    groupsWithOffsets.add(groupId);
    yield* add(offsetRecords(state, groupId));
  }
  yield { records, open: openRecords(state) };
}

function offsetRecords(state: ShardState, groupId: string): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  for (const [topic, partitions] of state.offsets.topicsOf(groupId) ?? []) {
    for (const [partition, { latest }] of partitions) {
      if (latest !== null) records.push(offsetCommitRecord({ groupId, topic, partition }, latest));
    }
  }
  return records;
}

/** Returns the offsets of open transactions, for the given groups or for all. Omits those that a newer offset has superseded. */
export function openRecords(state: ShardState, groupIds?: ReadonlySet<string>): OpenRecords[] {
  const open: OpenRecords[] = [];
  for (const { producerId, producerEpoch, offsets } of state.transactions.openTransactions()) {
    const live = [...offsets.values()].filter(
      ({ key, order }) => (groupIds?.has(key.groupId) ?? true) && order > (state.offsets.entry(key)?.latestOrder ?? 0),
    );
    const records = live.map(({ key, value }) => offsetCommitRecord(key, value));
    if (records.length > 0) open.push({ transaction: { producerId, producerEpoch }, records });
  }
  return open;
}

/**
 * Returns a node's view of the voter set: the latest one in its log, or the configured voters if there is none.
 */
import { votingIds, type MemoryStorage } from '@jackdaw/raft';
import type { LiveNode } from './watch.ts';

export function votersOf({ services, cluster }: LiveNode): readonly number[] {
  const voters = services.quorum.voters ?? null;
  return voters === null ? cluster.plan.voters : votingIds(voters);
}

/** Yields every voter set that may have committed the entry at `index`: the set in effect at that index, and all later sets. */
export function* setsAround({ services, cluster }: LiveNode, index: number): Iterable<readonly number[]> {
  const { storage } = services.quorum;
  const known = setsIn(storage);
  const before = known.findLast((set) => set.index <= index);
  yield before?.ids ?? cluster.plan.voters;
  for (const set of known) if (set.index > index) yield set.ids;
}

function setsIn(storage: MemoryStorage): { readonly index: number; readonly ids: readonly number[] }[] {
  const { index, voters } = storage.snapshotMetadata();
  const sets = voters === null ? [] : [{ index, ids: votingIds(voters) }];
  const first = storage.firstIndex();
  if (storage.lastIndex() < first) return sets;
  for (const entry of storage.entries(first, storage.lastIndex() + 1, Number.POSITIVE_INFINITY)) {
    if (entry.kind === 'voters') sets.push({ index: entry.index, ids: votingIds(entry.voters) });
  }
  return sets;
}

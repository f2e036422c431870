/**
 * The uniform assignment for members that all have the same subscription.
 *
 * Each member's quota is the partition count divided by the member count. The remainder goes to members that already have an
 * extra partition, then to the last members. Members keep their partitions up to the quota, and the excess and unowned
 * partitions fill the remaining quotas.
 */
import { topicsById, type MemberEntry } from './group-order.ts';
import type { AssignorTopic, Partitions } from './input.ts';
import { keepUnchanged } from './unchanged.ts';

type MutablePartitions = Map<string, Set<number>>;

export function assignEvenly(
  entries: readonly MemberEntry[],
  topics: ReadonlyMap<string, AssignorTopic>,
): Map<string, Partitions> {
  const topicIds = entries[0]?.[1].topicIds ?? new Set<string>();
  let total = 0;
  for (const topicId of topicIds) total += topics.get(topicId)?.partitions ?? 0;
  const least = Math.floor(total / entries.length);
  let withOneMore = total % entries.length;

  const free = unownedPartitions(entries, { topicIds, topics });
  const missing: number[] = [];
  const assigned = entries.map(([, { assignment }], index): Partitions => {
    const kept = keepUpTo(withOneMore > 0 ? least + 1 : least, { assignment, topicIds, free });
    const getsOneMore = kept.size > least || entries.length - index <= withOneMore;
    if (getsOneMore) withOneMore -= 1;
    missing.push((getsOneMore ? least + 1 : least) - kept.size);
    return kept.partitions;
  });
  let next = 0;
  missing.forEach((count, index) => {
    if (count === 0 || next === free.length) return;
    const partitions = copyOf(assigned[index] as Partitions);
    for (const end = Math.min(next + count, free.length); next < end; next++) add(partitions, free[next] as FreePartition);
    assigned[index] = partitions;
  });
  return keepUnchanged(entries, assigned);
}

type FreePartition = readonly [topicId: string, partition: number];

interface Subscription {
  readonly topicIds: ReadonlySet<string>;
  readonly topics: ReadonlyMap<string, AssignorTopic>;
}

/** Returns the unowned partitions, sorted by topic id and partition. */
function unownedPartitions(entries: readonly MemberEntry[], { topicIds, topics }: Subscription): FreePartition[] {
  const owned = new Map<string, Uint8Array>();
  const counts = new Map<string, number>();
  for (const topicId of topicIds) owned.set(topicId, new Uint8Array(topics.get(topicId)?.partitions ?? 0));
  for (const [, { assignment }] of entries) {
    for (const [topicId, partitions] of assignment) {
      const flags = owned.get(topicId);
      if (flags === undefined) continue;
      for (const partition of partitions) flags[partition] = 1;
      counts.set(topicId, (counts.get(topicId) ?? 0) + partitions.size);
    }
  }
  const withFree = [...owned].filter(([topicId, flags]) => (counts.get(topicId) ?? 0) < flags.length);
  const free: FreePartition[] = [];
  for (const [topicId, flags] of topicsById(withFree)) {
    flags.forEach((isOwned, partition) => {
      if (isOwned === 0) free.push([topicId, partition]);
    });
  }
  return free;
}

interface Owned {
  readonly assignment: Partitions;
  readonly topicIds: ReadonlySet<string>;
  /** An output list, to which the partitions that exceed the member's quota are added. */
  readonly free: FreePartition[];
}

/** Returns the partitions that a member keeps. Reuses its existing map if it keeps them all. */
function keepUpTo(quota: number, { assignment, topicIds, free }: Owned): { partitions: Partitions; size: number } {
  let size = 0;
  let isWhole = true;
  for (const [topicId, partitions] of assignment) {
    if (topicIds.has(topicId)) size += partitions.size;
    else isWhole = false;
  }
  if (isWhole && size <= quota) return { partitions: assignment, size };
  const kept: MutablePartitions = new Map();
  size = 0;
  for (const [topicId, partitions] of topicsById(assignment)) {
    if (!topicIds.has(topicId)) continue;
    for (const partition of [...partitions].toSorted((one, other) => one - other)) {
      if (size < quota) {
        add(kept, [topicId, partition]);
        size += 1;
      } else free.push([topicId, partition]);
    }
  }
  return { partitions: kept, size };
}

function copyOf(assignment: Partitions): MutablePartitions {
  return new Map(Array.from(assignment, ([topicId, partitions]) => [topicId, new Set(partitions)]));
}

function add(assignment: MutablePartitions, [topicId, partition]: FreePartition): void {
  const partitions = assignment.get(topicId);
  if (partitions === undefined) assignment.set(topicId, new Set([partition]));
  else partitions.add(partition);
}

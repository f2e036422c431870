/**
 * Preserves the identity of unchanged assignments, so that the coordinator can cheaply see which members need a new record.
 */
import type { MemberEntry } from './group-order.ts';
import type { Partitions } from './input.ts';

/**
 * Returns the new assignments by member id, reusing a member's existing map if its partitions are unchanged. `assigned` holds
 * each entry's new partitions, in the same order as `entries`.
 */
export function keepUnchanged(entries: readonly MemberEntry[], assigned: readonly Partitions[]): Map<string, Partitions> {
  return new Map(
    entries.map(([memberId, { assignment }], index) => {
      const now = assigned[index] ?? new Map();
      return [memberId, isSame(assignment, now) ? assignment : now];
    }),
  );
}

function isSame(one: Partitions, other: Partitions): boolean {
  if (one === other) return true;
  if (one.size !== other.size) return false;
  for (const [topicId, partitions] of one) {
    const others = other.get(topicId);
    if (others === undefined || others.size !== partitions.size) return false;
    for (const partition of partitions) if (!others.has(partition)) return false;
  }
  return true;
}

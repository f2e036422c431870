/**
 * The `range` assignor: splits each topic's partitions into one contiguous range per subscriber.
 *
 * Members are sorted by identity, so topics with the same subscribers and partition count are co-partitioned, as joins require.
 * The first members get any extra partitions. Previous assignments are ignored, but a static member keeps its position and
 * therefore its partitions.
 */
import { membersByIdentity } from './group-order.ts';
import type { AssignorInput, Partitions } from './input.ts';
import { subscribersByTopic } from './subscriptions.ts';
import { keepUnchanged } from './unchanged.ts';

export function assignRanges(input: AssignorInput): ReadonlyMap<string, Partitions> {
  const entries = membersByIdentity(input);
  const assigned = entries.map(() => new Map<string, ReadonlySet<number>>());
  for (const [topicId, subscribers] of subscribersByTopic(entries.map(([, member]) => member))) {
    const partitions = input.topics.get(topicId)?.partitions ?? 0;
    const least = Math.floor(partitions / subscribers.length);
    const withOneMore = partitions % subscribers.length;
    for (let position = 0, next = 0; next < partitions; position++) {
      const end = next + least + (position < withOneMore ? 1 : 0);
      assigned[subscribers[position] as number]?.set(topicId, rangeOf(next, end));
      next = end;
    }
  }
  return keepUnchanged(entries, assigned);
}

function rangeOf(first: number, end: number): ReadonlySet<number> {
  const partitions = new Set<number>();
  for (let partition = first; partition < end; partition++) partitions.add(partition);
  return partitions;
}

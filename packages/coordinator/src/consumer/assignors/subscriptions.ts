/**
 * Computes each topic's subscribers.
 *
 * Most groups have only a few distinct subscriptions. Members are grouped by subscription, so each topic's subscribers are
 * merged from a few lists, and topics with the same subscribers share one array.
 */
import type { AssignorMember } from './input.ts';

/** Indices into a list of members, ascending. */
export type Subscribers = readonly number[];

/**
 * The maximum number of distinct subscriptions for which members are grouped by subscription. With more, topics rarely have the
 * same subscribers, and grouping does not pay off.
 */
const maxShared = 16;

/** Returns the subscribers of every subscribed topic, by topic id. */
export function subscribersByTopic(members: readonly AssignorMember[]): Map<string, Subscribers> {
  const bySubscription = new Map<ReadonlySet<string>, number[]>();
  members.forEach(({ topicIds }, member) => append(bySubscription, topicIds, member));
  if (bySubscription.size > maxShared) return subscribersOneByOne(members);

  const lists = [...bySubscription.values()];
  const listsOfTopic = new Map<string, number[]>();
  [...bySubscription.keys()].forEach((topicIds, list) => {
    for (const topicId of topicIds) append(listsOfTopic, topicId, list);
  });
  const merged = new Map<string, Subscribers>();
  const result = new Map<string, Subscribers>();
  for (const [topicId, itsLists] of listsOfTopic) {
    const key = itsLists.join();
    const subscribers = merged.get(key) ?? itsLists.flatMap((list) => lists[list] ?? []).toSorted((one, other) => one - other);
    merged.set(key, subscribers);
    result.set(topicId, subscribers);
  }
  return result;
}

function subscribersOneByOne(members: readonly AssignorMember[]): Map<string, Subscribers> {
  const result = new Map<string, number[]>();
  members.forEach(({ topicIds }, member) => {
    for (const topicId of topicIds) append(result, topicId, member);
  });
  return result;
}

function append<Key>(lists: Map<Key, number[]>, key: Key, value: number): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}

/** Whether all members subscribe to the same topics. */
export function isHomogeneous(members: readonly AssignorMember[]): boolean {
  const first = members[0]?.topicIds ?? new Set();
  return members.every(({ topicIds }) => topicIds === first || isSame(topicIds, first));
}

function isSame(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  if (one.size !== other.size) return false;
  for (const topicId of one) if (!other.has(topicId)) return false;
  return true;
}

/**
 * The uniform assignment for members with different subscriptions.
 *
 * Members keep the partitions of topics that they still subscribe to. Unowned partitions go to the least loaded subscribers,
 * starting with the most constrained topics. Partitions then move from the most to the least loaded subscribers, topic by
 * topic, until no move helps. With partly overlapping subscriptions, the result is nearly but not always exactly even.
 */
import { topicsById, type MemberEntry } from './group-order.ts';
import type { AssignorTopic, Partitions } from './input.ts';
import { LoadOrder, loadRange, type Loads } from './load-order.ts';
import { subscribersByTopic, type Subscribers } from './subscriptions.ts';
import { keepUnchanged } from './unchanged.ts';

/** The maximum number of balancing passes over the topics. Each pass roughly halves the imbalance. */
const maxPasses = 16;
const noOwner = -1;

interface SubscribedTopic {
  readonly topicId: string;
  readonly subscribers: Subscribers;
  /** The index of the member that owns each partition. */
  readonly owners: Int32Array;
}

export function assignBalanced(
  entries: readonly MemberEntry[],
  topics: ReadonlyMap<string, AssignorTopic>,
): Map<string, Partitions> {
  const loads = new Int32Array(entries.length);
  const subscribed = subscribedTopics(entries, topics);
  keepSubscribed(entries, { loads, subscribed });
  for (const topic of subscribed) assignUnowned(topic, loads);
  evenOut(
    subscribed.filter(({ subscribers }) => subscribers.length > 1),
    loads,
  );
  return keepUnchanged(entries, partitionsOf(entries.length, subscribed));
}

/** Sorts topics by partitions per subscriber (descending), then by subscriber count, then by id. */
function subscribedTopics(entries: readonly MemberEntry[], topics: ReadonlyMap<string, AssignorTopic>): SubscribedTopic[] {
  return topicsById(subscribersByTopic(entries.map(([, member]) => member)))
    .map(([topicId, subscribers]) => {
      const owners = new Int32Array(topics.get(topicId)?.partitions ?? 0).fill(noOwner);
      return { topicId, subscribers, owners, share: owners.length / subscribers.length };
    })
    .toSorted((one, other) => other.share - one.share || one.subscribers.length - other.subscribers.length);
}

interface Assignment {
  readonly loads: Loads;
  readonly subscribed: readonly SubscribedTopic[];
}

function keepSubscribed(entries: readonly MemberEntry[], { loads, subscribed }: Assignment): void {
  const ownersOf = new Map(subscribed.map(({ topicId, owners }) => [topicId, owners]));
  entries.forEach(([, { assignment, topicIds }], member) => {
    for (const [topicId, partitions] of assignment) {
      const owners = topicIds.has(topicId) ? ownersOf.get(topicId) : undefined;
      if (owners === undefined) continue;
      for (const partition of partitions) {
        if (owners[partition] !== noOwner) continue;
        owners[partition] = member;
        (loads[member] as number) += 1;
      }
    }
  });
}

function assignUnowned({ subscribers, owners }: SubscribedTopic, loads: Loads): void {
  let order: LoadOrder | null = null;
  for (let partition = owners.indexOf(noOwner); partition !== -1; partition = owners.indexOf(noOwner, partition + 1)) {
    order ??= new LoadOrder(subscribers, loads);
    const member = order.receiver();
    owners[partition] = member;
    (loads[member] as number) += 1;
  }
}

/** Cycles through the topics until a full pass moves nothing. */
function evenOut(topics: readonly SubscribedTopic[], loads: Loads): void {
  /** Subscriber lists known to be balanced. They need no recheck until a partition moves. */
  const even = new Set<Subscribers>();
  let last: SubscribedTopic | null = null;
  for (let pass = 0; pass < maxPasses; pass++) {
    for (const topic of topics) {
      if (topic === last) return;
      last ??= topic;
      if (even.has(topic.subscribers)) continue;
      if (isEven(topic.subscribers, loads)) even.add(topic.subscribers);
      else if (movePartitions(topic, loads) > 0) {
        even.clear();
        last = topic;
      }
    }
  }
}

function isEven(subscribers: Subscribers, loads: Loads): boolean {
  const [least, greatest] = loadRange(subscribers, loads);
  return greatest - least <= 1;
}

/** Moves a topic's partitions from the most to the least loaded subscribers. Returns the number moved. */
function movePartitions({ subscribers, owners }: SubscribedTopic, loads: Loads): number {
  const owned = new Map<number, number[]>();
  owners.forEach((member, partition) => {
    const partitions = owned.get(member);
    if (partitions === undefined) owned.set(member, [partition]);
    else partitions.push(partition);
  });
  const order = new LoadOrder(subscribers, loads);
  const canGive = (member: number): boolean => (owned.get(member)?.length ?? 0) > 0;
  for (let moved = 0; ; moved++) {
    const giver = order.giver(canGive);
    if (giver === null) return moved;
    const partition = owned.get(giver)?.pop() as number;
    const receiver = order.receiver();
    if (order.isEven) return moved;
    owners[partition] = receiver;
    (loads[giver] as number) -= 1;
    (loads[receiver] as number) += 1;
  }
}

function partitionsOf(members: number, subscribed: readonly SubscribedTopic[]): Partitions[] {
  const assigned = Array.from({ length: members }, () => new Map<string, Set<number>>());
  for (const { topicId, owners } of subscribed) {
    owners.forEach((member, partition) => {
      const partitions = assigned[member]?.get(topicId);
      if (partitions === undefined) assigned[member]?.set(topicId, new Set([partition]));
      else partitions.add(partition);
    });
  }
  return assigned;
}

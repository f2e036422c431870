/**
 * The `simple` assignor for share groups. It assigns every partition, and shares partitions only as much as is needed to
 * balance the members.
 *
 * Members keep their partitions as far as balance allows. The number of partitions per member and of members per partition
 * matches Kafka 4.4's `SimpleAssignor`. The exact pairing may differ, because Kafka's depends on hash order and ours on member
 * and partition order.
 */
import { expectDefined } from '@jackdaw/base';
import type { AssignorMember, Partitions } from '../consumer/assignors/input.ts';
import { isSameSet } from '../consumer/profile.ts';

export interface SimpleAssignorInput {
  /** Keyed by member id. Unknown topic ids are ignored. */
  readonly members: ReadonlyMap<string, Pick<AssignorMember, 'topicIds' | 'assignment'>>;
  /** The partitions that may be assigned. */
  readonly partitions: Partitions;
}

interface TopicPartition {
  readonly topicId: string;
  readonly partition: number;
}

/** Computes the assignment, by member id. */
export function assignSimply({ members, partitions }: SimpleAssignorInput): ReadonlyMap<string, Partitions> {
  const assigned = new Map(Array.from(members.keys(), (memberId) => [memberId, new Map<string, Set<number>>()]));
  const give = (memberId: string, { topicId, partition }: TopicPartition): void => {
    const ofMember = expectDefined(assigned.get(memberId), 'every subscriber is a member');
    const ofTopic = ofMember.get(topicId);
    if (ofTopic === undefined) ofMember.set(topicId, new Set([partition]));
    else ofTopic.add(partition);
  };
  for (const { topicIds, subscribers } of parts(members)) {
    const topicPartitions = Array.from(topicIds).flatMap((topicId) =>
      Array.from(partitions.get(topicId) ?? [], (partition) => ({ topicId, partition })),
    );
    const owned = subscribers.map((memberId) => {
      const before = members.get(memberId)?.assignment;
      return new Set(topicPartitions.filter(({ topicId, partition }) => before?.get(topicId)?.has(partition)));
    });
    for (const [i, share] of spread(topicPartitions, owned).entries())
      for (const topicPartition of share) give(ofMemberAt(subscribers, i), topicPartition);
  }
  return assigned;
}

interface Part {
  readonly topicIds: Iterable<string>;
  readonly subscribers: readonly string[];
}

/** If all members have the same subscription, their topics are balanced together. Otherwise each topic is balanced separately. */
function parts(members: SimpleAssignorInput['members']): Part[] {
  const [first] = members.values();
  if (first === undefined) return [];
  const isSame = [...members.values()].every(({ topicIds }) => isSameSet(topicIds, first.topicIds));
  if (isSame) return [{ topicIds: first.topicIds, subscribers: [...members.keys()] }];
  const byTopic = new Map<string, string[]>();
  for (const [memberId, { topicIds }] of members) {
    for (const topicId of topicIds) byTopic.set(topicId, [...(byTopic.get(topicId) ?? []), memberId]);
  }
  return Array.from(byTopic, ([topicId, subscribers]) => ({ topicIds: [topicId], subscribers }));
}

/** Distributes partitions among members. `owned` has each member's current partitions, and the result is in the same order. */
function spread(
  topicPartitions: readonly TopicPartition[],
  owned: readonly ReadonlySet<TopicPartition>[],
): ReadonlySet<TopicPartition>[] {
  if (topicPartitions.length === 0) return owned.map(() => new Set());
  const sharing = Math.ceil(owned.length / topicPartitions.length);
  const precise = (sharing * topicPartitions.length) / owned.length;
  const sizes = owned.map((_, i) => Math.ceil(precise * (i + 1)) - Math.ceil(precise * i));
  const readers = new Map(topicPartitions.map((topicPartition) => [topicPartition, new Set<number>()]));
  const shares = owned.map((before, i) => {
    const kept = new Set<TopicPartition>();
    for (const topicPartition of before) {
      const partitionReaders = expectDefined(readers.get(topicPartition), 'members own only assignable partitions');
      if (kept.size >= ofMemberAt(sizes, i) || partitionReaders.size >= sharing) continue;
      partitionReaders.add(i);
      kept.add(topicPartition);
    }
    return kept;
  });
  fill(shares, { sizes, readers, sharing });
  return shares;
}

interface Room {
  readonly sizes: readonly number[];
  readonly readers: ReadonlyMap<TopicPartition, Set<number>>;
  /** The number of members per partition. */
  readonly sharing: number;
}

/** Assigns partitions that have too few members round-robin to members with spare capacity. */
function fill(shares: readonly Set<TopicPartition>[], { sizes, readers, sharing }: Room): void {
  const hasRoom = (i: number): boolean => ofMemberAt(shares, i).size < ofMemberAt(sizes, i);
  const waiting = [...shares.keys()].filter(hasRoom);
  let next = 0;
  for (const [topicPartition, partitionReaders] of readers) {
    // Skip members that already have this partition, and give up after a full round.
    for (let passed = 0; partitionReaders.size < sharing && passed < waiting.length;) {
      if (next >= waiting.length) next = 0;
      const i = expectDefined(waiting[next], 'the round-robin index wraps around');
      if (partitionReaders.has(i)) {
        passed++;
        next++;
        continue;
      }
      partitionReaders.add(i);
      ofMemberAt(shares, i).add(topicPartition);
      passed = 0;
      if (hasRoom(i)) next++;
      else waiting.splice(next, 1);
    }
  }
}

function ofMemberAt<T>(perMember: readonly T[], index: number): T {
  return expectDefined(perMember[index], 'the list has an element for each subscriber');
}

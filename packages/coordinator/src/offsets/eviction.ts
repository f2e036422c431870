/**
 * Evicts the members that own the partitions of a live reset, from a classic group or a KIP-848 group.
 *
 * A rebalance would not be enough, because cooperative members keep their partitions and positions. An evicted member gets
 * UNKNOWN_MEMBER_ID, treats its partitions as lost, and fetches their offsets after it has rejoined.
 */
import { ElementBudget, type ErrorCode } from '@jackdaw/protocol';
import { ClassicGroup } from '../classic/group.ts';
import { metadataFor } from '../classic/member.ts';
import { completeJoin, prepareRebalance } from '../classic/rebalance.ts';
import { coordinatorErrorOf } from '../append-error.ts';
import { assignmentOf, maxEmbeddedElements, subscribedTopicsOf, subscriptionOf } from '../consumer-protocol.ts';
import { removeMembers } from '../consumer/fence.ts';
import { isConsumerGroup } from '../consumer/group.ts';
import { writeGroup } from '../group-writes.ts';
import type { CommittedPartition, Group } from '../group.ts';
import { groupMetadataRecord } from '../records.ts';
import type { ShardState } from '../shard-state.ts';
import { isStreamsApplication } from '../streams-applications.ts';

export interface Consumer {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** The consumer's `max.poll.interval.ms`. */
  readonly rebalanceTimeoutMs: number;
}

export function consumersOf(group: Group | undefined): Consumer[] {
  if (group instanceof ClassicGroup) return [...group.members.values()];
  if (!isConsumerGroup(group)) return [];
  return Array.from(group.members.values(), ({ memberId, groupInstanceId, profile }) => {
    const { clientId, clientHost, rebalanceTimeoutMs } = profile;
    return { memberId, groupInstanceId, clientId, clientHost, rebalanceTimeoutMs };
  });
}

/** Returns why the members of this non-empty group cannot follow a live reset, or null if they can. */
export function whyMembersMustStop(group: Group): string | null {
  if (isStreamsApplication(group)) {
    return 'it is a Kafka Streams application, whose state stores would no longer match its offsets';
  }
  if (!(group instanceof ClassicGroup)) return null;
  if (group.protocolType === 'connect') {
    return "its members are Kafka Connect workers, which consume nothing in it; a sink connector's group is connect-NAME";
  }
  if (!group.usesConsumerProtocol()) return 'its members are not consumers';
  return currentSubscription(group) === null ? 'the subscriptions of its members cannot be read' : null;
}

/**
 * Returns the topics that the members subscribe to, or null if a subscription is malformed. A classic group updates its own list
 * only at the end of a rebalance, and consumers that crash in a loop are often in the middle of one.
 */
export function currentSubscription(group: Group): ReadonlySet<string> | null {
  if (!(group instanceof ClassicGroup)) return group.subscribedTopics;
  const budget = new ElementBudget(maxEmbeddedElements);
  const lists = Array.from(
    group.members.values(),
    ({ protocols: [first] }) => first && subscribedTopicsOf(first.metadata, budget),
  );
  return lists.every((list) => Array.isArray(list)) ? new Set(lists.flat()) : null;
}

/** Whether nothing says which member has which partition, because a classic group is between two assignments. */
export function isBetweenAssignments(group: Group): boolean {
  return group instanceof ClassicGroup && group.state !== 'Stable';
}

/** Returns the members that may have a position in any of the partitions. */
export function ownersOf(group: Group, partitions: readonly CommittedPartition[]): Consumer[] {
  const consumers = consumersOf(group);
  if (partitions.length === 0) return [];
  if (isBetweenAssignments(group)) return consumers;
  if (isConsumerGroup(group)) {
    const owners = new Set(partitions.map(({ topicId, partition }) => group.extension.ownership.ownerOf(topicId, partition)));
    return consumers.filter(({ memberId }) => owners.has(memberId));
  }
  const names = new Set(partitions.map(({ topic, partition }) => `${topic}-${partition}`));
  const budget = new ElementBudget(maxEmbeddedElements);
  return consumers.filter(({ memberId }) => {
    const bytes = group.members.get(memberId)?.assignment;
    const assigned = bytes && assignmentOf(bytes, budget)?.assignedPartitions;
    return assigned?.some(({ topic, partitions: ids }) => ids.some((id) => names.has(`${topic}-${id}`))) ?? true;
  });
}

/**
 * Returns a test of whether a partition belongs to the member. A cooperative member commits a partition just after it has lost
 * the assignment, so the partitions that it owned when it last joined count too.
 */
export function ownershipTest(group: Group | undefined, memberId: string): (partition: CommittedPartition) => boolean {
  if (isConsumerGroup(group))
    return ({ topicId, partition }) => group.extension.ownership.ownerOf(topicId, partition) === memberId;
  const member = group instanceof ClassicGroup ? group.members.get(memberId) : undefined;
  const assigned = member && assignmentOf(member.assignment)?.assignedPartitions;
  if (!(group instanceof ClassicGroup) || member === undefined || assigned === undefined) return () => true;
  const metadata = metadataFor(member, group.protocolName ?? '');
  const owned = [...assigned, ...((metadata && subscriptionOf(metadata)?.subscription.ownedPartitions) ?? [])];
  const names = new Set(owned.flatMap(({ topic, partitions }) => partitions.map((id) => `${topic}-${id}`)));
  return ({ topic, partition }) => names.has(`${topic}-${partition}`);
}

/** `members` must come from `ownersOf`. Calls `onDone` once the eviction is committed. */
export function evict(state: ShardState, group: Group, members: readonly Consumer[], onDone: (error: ErrorCode) => void): void {
  const { groupId } = group;
  for (const { memberId } of members) state.onEvent({ kind: 'member-expired', groupId, memberId, reason: 'offsets were reset' });
  if (group instanceof ClassicGroup) evictClassicMembers(state, group, members, onDone);
  else if (isConsumerGroup(group)) {
    removeMembers(state, group, { members: members.flatMap(({ memberId }) => group.members.get(memberId) ?? []), onDone });
  }
}

function evictClassicMembers(
  state: ShardState,
  group: ClassicGroup,
  members: readonly Consumer[],
  onDone: (error: ErrorCode) => void,
): void {
  for (const { memberId } of members) group.remove(memberId);
  if (group.members.size > 0) {
    // Unlike a member that leaves, an evicted one does not know yet, and a new coordinator must not take it back. A record
    // without a leader also makes that coordinator rebalance.
    const assignments = new Map(Array.from(group.members.values(), ({ memberId, assignment }) => [memberId, assignment]));
    writeGroup(state, { group, record: groupMetadataRecord(group, assignments, null), onDone });
    prepareRebalance(state, group, 'offsets were reset');
    return;
  }
  // Without members and pending member ids, the join phase ends at once and writes the empty generation.
  for (const memberId of [...group.pendingMembers.keys()]) group.removePendingMember(memberId);
  if (group.state === 'PreparingRebalance') completeJoin(state, group);
  else prepareRebalance(state, group, 'offsets were reset');
  state.appends.afterPending((error) => onDone(coordinatorErrorOf(error)));
}

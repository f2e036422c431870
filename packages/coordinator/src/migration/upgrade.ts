/**
 * Converts a classic group to a consumer group when the first member of the new protocol joins (KIP-848).
 *
 * Existing members keep their assignments, and their generation becomes the first group epoch. They are asked to rejoin when
 * there is a new assignment for them.
 */
import { expectDefined } from '@jackdaw/base';
import { ElementBudget, ErrorCode } from '@jackdaw/protocol';
import type { ClassicGroup } from '../classic/group.ts';
import { type ClassicMember, metadataFor } from '../classic/member.ts';
import {
  assignmentOf,
  maxEmbeddedElements,
  subscribedTopicCountOf,
  type VersionedSubscription,
  subscriptionOf,
} from '../consumer-protocol.ts';
import type { Partitions } from '../consumer/assignors/input.ts';
import { consumerGroupDefinition } from '../consumer/definition.ts';
import type { ConsumerGroup, ConsumerChange } from '../consumer/group.ts';
import type { MemberProfile, OwnedPartitions } from '../consumer/member.ts';
import { type GroupError, groupError } from '../group-error.ts';
import { GroupChange } from '../modern/change.ts';
import { ModernGroup } from '../modern/group.ts';
import { metadataHashOf } from '../modern/metadata-hash.ts';
import type { ShardState } from '../shard-state.ts';
import type { TopicResolver } from '../types.ts';
import { byTopicId } from './topic-names.ts';

interface Upgraded {
  readonly memberId: string;
  readonly profile: MemberProfile;
  readonly partitions: Partitions;
  /** The partitions that the member reported as owned in its last JoinGroup. */
  readonly claims: Partitions;
}

/**
 * The size limit for upgrading a classic group to a consumer group. It applies to the group's partitions, and to the topic names
 * in its members' subscriptions.
 */
const maxConverted = maxEmbeddedElements / 5;

export function upgrade(state: ShardState, classic: ClassicGroup): ConsumerChange | GroupError {
  const { groupId, members } = classic;
  const { migrationPolicy, maxSize } = state.consumerConfigOf(groupId);
  const reject = (why: string): GroupError =>
    groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is a classic group, and ${why}.`);
  if (migrationPolicy !== 'upgrade' && migrationPolicy !== 'bidirectional') return reject('its migration is disabled');
  if (!classic.usesConsumerProtocol()) return reject(`its protocol type is ${classic.protocolType ?? 'none'}, not consumer`);
  if (members.size > maxSize) return reject(`has ${members.size} members; the limit of consumer groups is ${maxSize}`);
  let topicNames = 0;
  for (const member of members.values()) topicNames += subscribedTopicCountOf(subscriptionBytesOf(classic, member));
  if (topicNames > maxConverted) {
    return reject(
      `its subscriptions have ${topicNames} topic names, but at most ${maxConverted} can be converted; ` +
        'stop its classic members first',
    );
  }
  const upgraded: Upgraded[] = [];
  const budget = new ElementBudget(maxEmbeddedElements);
  for (const member of members.values()) {
    const conversion = upgradeMember(state.topics, member, classic, budget);
    if (budget.isExceeded) {
      return reject(
        `its subscriptions and assignments have at least ${budget.usedElements} elements, but at most ${maxEmbeddedElements} ` +
          'can be converted; stop its classic members first',
      );
    }
    if (conversion.kind === 'unsupported') return reject(`member ${member.memberId} ${conversion.reason}`);
    upgraded.push(conversion.member);
  }
  const count = Math.max(countOf(upgraded, 'partitions'), countOf(upgraded, 'claims'));
  if (count > maxConverted) {
    return reject(`has ${count} partitions, but at most ${maxConverted} can be converted; stop its classic members first`);
  }
  return applyUpgrade(state, classic, upgraded);
}

function countOf(members: readonly Upgraded[], kind: 'partitions' | 'claims'): number {
  let count = 0;
  for (const member of members) for (const ofTopic of member[kind].values()) count += ofTopic.size;
  return count;
}

function applyUpgrade(state: ShardState, classic: ClassicGroup, members: readonly Upgraded[]): ConsumerChange {
  const group = new ModernGroup(classic.groupId, consumerGroupDefinition);
  const change = new GroupChange(group, classic);
  // The epoch must be at least 1, because 0 means a request to join.
  const epoch = Math.max(1, classic.generationId);
  for (const { memberId, profile } of members) change.apply({ kind: 'member', memberId, value: profile });
  // Some partitions may be unassigned, during a rebalance or after a topic grew. Bump the epoch to get them assigned.
  const groupEpoch = isAssigned(state.topics, group, members) ? epoch : epoch + 1;
  change.apply({ kind: 'group', value: { epoch: groupEpoch, metadataHash: metadataHashOf(group, state) } });
  for (const { memberId, partitions } of members) change.apply({ kind: 'target', memberId, value: partitions });
  change.apply({ kind: 'target-epoch', value: { epoch, timestampMs: 0 } });
  for (const [memberId, assigned] of ownedAfterUpgrade(members, epoch)) {
    const value = { memberEpoch: epoch, previousMemberEpoch: epoch, state: 'stable', assigned, revoking: new Map() } as const;
    change.apply({ kind: 'progress', memberId, value });
  }
  return change;
}

function isAssigned(topics: TopicResolver, group: ConsumerGroup, members: readonly Upgraded[]): boolean {
  let missing = 0;
  for (const name of group.subscribedTopics) missing += topics.partitionCountOf(topics.topicIdOf(name) ?? '');
  for (const { partitions } of members) for (const ofTopic of partitions.values()) missing -= ofTopic.size;
  return missing <= 0;
}

type MemberConversion =
  | { readonly kind: 'converted'; readonly member: Upgraded }
  | { readonly kind: 'unsupported'; readonly reason: string };

function upgradeMember(
  topics: TopicResolver,
  member: ClassicMember,
  group: ClassicGroup,
  budget: ElementBudget,
): MemberConversion {
  const versioned = subscriptionOf(subscriptionBytesOf(group, member), budget);
  const assignment = assignmentOf(member.assignment, budget);
  if (versioned === null || assignment === null)
    return { kind: 'unsupported', reason: 'uses an unrecognized consumer protocol format' };
  // A custom assignor's user data would be lost in the upgrade.
  if ((assignment.userData?.length ?? 0) > 0) return { kind: 'unsupported', reason: 'uses a custom assignor' };
  const upgraded = {
    memberId: member.memberId,
    profile: profileOf(member, versioned),
    partitions: byTopicId(topics, assignment.assignedPartitions),
    claims: byTopicId(topics, versioned.subscription.ownedPartitions),
  };
  return { kind: 'converted', member: upgraded };
}

function subscriptionBytesOf(group: ClassicGroup, member: ClassicMember): Uint8Array {
  const metadata = group.protocolName === null ? null : metadataFor(member, group.protocolName);
  return metadata ?? member.protocols[0]?.metadata ?? new Uint8Array(0);
}

function profileOf(member: ClassicMember, { subscription }: VersionedSubscription): MemberProfile {
  const { groupInstanceId: instanceId, clientId, clientHost, rebalanceTimeoutMs, sessionTimeoutMs, protocols } = member;
  return {
    instanceId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    rackId: subscription.rackId,
    topicNames: new Set(subscription.topics.toSorted()),
    topicPattern: null,
    assignor: null,
    classic: { sessionTimeoutMs, protocols },
  };
}

/**
 * Computes partition ownership after an upgrade. During a rebalance a member may still hold its old partitions, so it also owns
 * those that it reported, unless they are assigned to another member.
 */
function ownedAfterUpgrade(members: readonly Upgraded[], epoch: number): Map<string, OwnedPartitions> {
  const taken = new Set<string>();
  const owned = new Map(members.map(({ memberId }) => [memberId, new Map<string, Map<number, number>>()]));
  for (const kind of ['partitions', 'claims'] as const) {
    for (const { memberId, [kind]: all } of members) {
      const ofMember = expectDefined(owned.get(memberId), 'every member has an ownership map');
      for (const [topicId, partitions] of all) {
        for (const partition of partitions) {
          const key = `${topicId} ${partition}`;
          if (taken.has(key)) continue;
          taken.add(key);
          const ofTopic = ofMember.get(topicId) ?? new Map<number, number>();
          ofMember.set(topicId, ofTopic.set(partition, epoch));
        }
      }
    }
  }
  return owned;
}

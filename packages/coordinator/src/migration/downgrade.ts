/**
 * Converts a consumer group to a classic group when its last member of the new protocol leaves (KIP-848).
 *
 * The remaining members keep their assignments, and a rebalance starts immediately. Until it completes, the group's record
 * names no leader, so that a new coordinator knows that the rebalance is still needed.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import { ClassicGroup } from '../classic/group.ts';
import { newMember } from '../classic/joining.ts';
import { restartSession } from '../classic/member.ts';
import { prepareRebalance } from '../classic/rebalance.ts';
import { assignmentBytes, consumerProtocolType, subscriptionOf } from '../consumer-protocol.ts';
import type { Partitions } from '../consumer/assignors/input.ts';
import type { ConsumerGroup, ConsumerMember, ConsumerSchema } from '../consumer/group.ts';
import { type MemberProgress, isClassic } from '../consumer/member.ts';
import { Gate } from '../gate.ts';
import type { Departure } from '../modern/group.ts';
import { groupMetadataRecord } from '../records.ts';
import { maxMembersOf, type ShardState } from '../shard-state.ts';
import { byTopicName } from './topic-names.ts';

export function mayDowngrade(state: ShardState, groupId: string): boolean {
  const { migrationPolicy } = state.consumerConfigOf(groupId);
  return migrationPolicy === 'downgrade' || migrationPolicy === 'bidirectional';
}

/** Whether removing these members should downgrade the group. */
export function isDowngrade(state: ShardState, group: ConsumerGroup, leaving: readonly ConsumerMember[]): boolean {
  if (!mayDowngrade(state, group.groupId)) return false;
  const staying = group.members.size - leaving.length;
  const classic = group.extension.classicMemberCount - leaving.filter((member) => isClassic(member)).length;
  if (staying === 0 || staying !== classic || staying > maxMembersOf(state, state.config.maxSize)) return false;
  const leavers = new Set(leaving);
  return isOneClassicGroup([...group.members.values()].filter((member) => !leavers.has(member)));
}

/** Checks a classic group's invariants: unique instance ids and a common protocol. Only a corrupt log can violate them. */
function isOneClassicGroup(members: readonly ConsumerMember[]): boolean {
  const instanceIds = members.map(({ profile }) => profile.instanceId).filter((id) => id !== null);
  const named = members.map(({ profile }) => new Set(profile.classic?.protocols.map(({ name }) => name)));
  const isCommon = (name: string): boolean => named.every((names) => names.has(name));
  return new Set(instanceIds).size === instanceIds.length && [...(named[0] ?? [])].some(isCommon);
}

export function downgrade(
  state: ShardState,
  group: ConsumerGroup,
  { members: leaving, onDone }: Departure<ConsumerSchema>,
): void {
  const classic = classicGroupOf(state, group, leaving);
  const { groupId } = group;
  state.groups.set(groupId, classic);
  let isRejected = false;
  let isAccepted = false;
  const gate = new Gate();
  state.appends.submit({
    records: [...group.tombstones(), ...classic.snapshotRecords()],
    onRejected: () => {
      isRejected = true;
      // The log rejects an append that it had accepted only if leadership was lost. In that case, fail the requests of the
      // members that have joined since. After an immediate rejection, restore the consumer group.
      if (isAccepted) classic.close(ErrorCode.NOT_COORDINATOR, state.wallMs);
      else if (state.groups.get(groupId) === classic) state.groups.set(groupId, group);
    },
    onCommitted: () => {},
    onFailed: () => {},
    onDone: (appendError) => gate.pass(() => onDone(coordinatorErrorOf(appendError))),
  });
  if (!isRejected) {
    isAccepted = true;
    group.close();
    for (const member of classic.members.values()) restartSession(member);
    prepareRebalance(state, classic, 'the last member using the consumer protocol left');
  }
  gate.open();
}

function classicGroupOf(state: ShardState, group: ConsumerGroup, leaving: readonly ConsumerMember[]): ClassicGroup {
  const classic = new ClassicGroup({ groupId: group.groupId, wallMs: state.wallMs, deadlines: state.deadlines });
  const leavingIds = new Set(leaving.map(({ memberId }) => memberId));
  for (const { memberId, profile, progress } of group.members.values()) {
    if (profile.classic === null || leavingIds.has(memberId)) continue;
    const { instanceId: groupInstanceId, clientId, clientHost, rebalanceTimeoutMs } = profile;
    const { sessionTimeoutMs, protocols } = profile.classic;
    const identity = { memberId, groupInstanceId, clientId, clientHost };
    const joining = { rebalanceTimeoutMs, sessionTimeoutMs, protocolType: consumerProtocolType, protocols };
    const member = newMember(state, classic, { identity, joining });
    member.assignment = assignmentBytes(versionOf(member.protocols[0]?.metadata), byTopicName(state.topics, allOf(progress)));
    classic.add(member);
  }
  classic.generationId = group.epoch;
  classic.protocolName = classic.selectProtocol();
  const assignments = new Map(Array.from(classic.members.values(), (member) => [member.memberId, member.assignment] as const));
  classic.leaderId = null;
  const { generationId, protocolType, protocolName, leaderId } = classic;
  classic.onLoaded({ generationId, protocolType, protocolName, leaderId, record: groupMetadataRecord(classic, assignments) });
  return classic;
}

/** Returns the member's assigned partitions plus those pending revocation. */
function allOf({ assigned, revoking }: MemberProgress): Partitions {
  const all = new Map<string, Set<number>>();
  for (const [topicId, partitions] of [...assigned, ...revoking]) {
    all.set(topicId, new Set([...(all.get(topicId) ?? []), ...partitions.keys()]));
  }
  return all;
}

/** Returns the version of a member's subscription, which its assignment must also use. */
export function versionOf(metadata: Uint8Array | undefined): number {
  return metadata === undefined ? 0 : (subscriptionOf(metadata)?.version ?? 0);
}

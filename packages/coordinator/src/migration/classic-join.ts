/**
 * Handles JoinGroup from a classic member of a consumer group. It acts as a heartbeat, with the member epoch as the generation.
 *
 * The member rejoins whenever its assignment changes. It is never the leader, because the coordinator computes assignments.
 */
import { expectDefined } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { JoinCall } from '../classic/joining.ts';
import { consumerProtocolType, type VersionedSubscription, subscriptionOf } from '../consumer-protocol.ts';
import { removeMembers } from '../consumer/fence.ts';
import type { ConsumerGroup, ConsumerMember } from '../consumer/group.ts';
import { maybeReplace } from '../modern/identity.ts';
import { type MemberProfile, isClassic } from '../consumer/member.ts';
import { startRebalanceTimeout } from '../modern/rebalance-timeout.ts';
import { applyStep } from '../consumer/step.ts';
import type { JoinGroupRequest } from '../messages.ts';
import { GroupChange, GroupLimitError, submitChange } from '../modern/change.ts';
import { restartSession } from '../modern/sessions.ts';
import { joinGroupError } from '../responses.ts';
import { maxMembersOf, type ShardState } from '../shard-state.ts';
import { isDowngrade, mayDowngrade } from './downgrade.ts';
import { byTopicId } from './topic-names.ts';

/** The first version in which a dynamic member must obtain a member id before it joins. */
const memberIdRequiredVersion = 4;

export interface ClassicJoin {
  readonly call: JoinCall;
  /** Retries the join after the group has been downgraded to a classic group. */
  readonly joinClassic: (call: JoinCall) => void;
}

export function joinConsumerGroup(state: ShardState, group: ConsumerGroup, { call, joinClassic }: ClassicJoin): void {
  const { request, context, reply } = call;
  const memberId = request.memberId === '' ? state.newUuid() : request.memberId;
  const subscription = subscriptionOf(request.protocols[0]?.metadata ?? new Uint8Array(0));
  const error = validateJoin(state, group, { request, subscription });
  if (error !== ErrorCode.NONE || subscription === null) {
    reply(joinGroupError(error));
    return;
  }
  const isDynamic = request.groupInstanceId === null;
  if (request.memberId === '' && isDynamic && context.apiVersion >= memberIdRequiredVersion) {
    reply(joinGroupError(ErrorCode.MEMBER_ID_REQUIRED, memberId));
    return;
  }
  const holder = request.groupInstanceId === null ? undefined : group.staticMember(request.groupInstanceId);
  const known = { ...call, request: { ...request, memberId } };
  if (holder === undefined || !isLastOfItsKind(state, group, holder)) {
    join(state, group, { call: known, subscription });
    return;
  }
  // This classic member takes over the instance id of the last member that uses the new protocol. Remove that member, which
  // downgrades the group, and join the classic group at once. If the join waited for the removal to commit, it could evict a
  // later process with the same instance id.
  let isRemoved = false;
  removeMembers(state, group, {
    members: [holder],
    onDone: (appendError) => {
      if (appendError !== ErrorCode.NONE && !isRemoved) reply(joinGroupError(appendError, request.memberId));
    },
  });
  // If the log rejected the removal, it has already been rolled back.
  isRemoved = state.groups.get(group.groupId) !== group || !group.members.has(holder.memberId);
  if (isRemoved) joinClassic(call);
}

/** Whether removing this member leaves only classic members, or none, so that the group can be downgraded. */
function isLastOfItsKind(state: ShardState, group: ConsumerGroup, member: ConsumerMember): boolean {
  if (isClassic(member)) return false;
  return group.members.size === 1 ? mayDowngrade(state, group.groupId) : isDowngrade(state, group, [member]);
}

interface JoinParams {
  readonly request: JoinGroupRequest;
  readonly subscription: VersionedSubscription | null;
}

function validateJoin(state: ShardState, group: ConsumerGroup, { request, subscription }: JoinParams): ErrorCode {
  const { memberId, groupInstanceId, protocolType, protocols } = request;
  const { migrationPolicy, maxSize } = state.consumerConfigOf(group.groupId);
  if (migrationPolicy === 'disabled') return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  const holder = groupInstanceId === null ? undefined : group.staticMember(groupInstanceId);
  const isKnownMember = group.members.has(memberId) || holder !== undefined;
  if (!isKnownMember && group.members.size >= maxMembersOf(state, maxSize)) return ErrorCode.GROUP_MAX_SIZE_REACHED;
  const isCommon = protocols.some(
    ({ name }) => group.extension.classicProtocolCount(name) === group.extension.classicMemberCount,
  );
  if (protocolType !== consumerProtocolType || subscription === null || !isCommon) return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  // An unknown member that still claims partitions was removed from the group without noticing. UNKNOWN_MEMBER_ID makes it drop
  // those partitions, which other members may now own.
  const isExpelled = memberId !== '' && !group.members.has(memberId) && subscription.subscription.ownedPartitions.length > 0;
  if (isExpelled) return ErrorCode.UNKNOWN_MEMBER_ID;
  // A static member without a member id replaces the current holder of its instance id.
  if (groupInstanceId === null || memberId === '') return ErrorCode.NONE;
  if (holder === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  return holder.memberId === memberId ? ErrorCode.NONE : ErrorCode.FENCED_INSTANCE_ID;
}

interface Joining {
  readonly call: JoinCall;
  readonly subscription: VersionedSubscription;
}

function join(state: ShardState, group: ConsumerGroup, { call, subscription }: Joining): void {
  const { request, context, reply } = call;
  const { memberId, groupInstanceId } = request;
  const change = new GroupChange(group);
  const outcome = change.applyWithinLimits(() => {
    maybeReplace(change, memberId, groupInstanceId);
    return applyStep(state, change, {
      memberId,
      profile: profileOf(call, subscription),
      // A member that uses eager rebalancing reports no owned partitions.
      owned: byTopicId(state.topics, subscription.subscription.ownedPartitions),
      mayRead: context.mayRead,
      defersMatching: context.defersMatching ?? false,
      tryGrow: context.tryGrow,
    });
  });
  if (outcome instanceof GroupLimitError) return reply(joinGroupError(outcome.errorCode, memberId));
  const member = expectDefined(group.members.get(memberId), 'a join adds its member to the group');
  const { memberEpoch: generationId } = member.progress;
  submitChange(state, change, {
    onAccepted: () => {
      restartSession(state, group, member);
      // The member must send SyncGroup within its rebalance timeout.
      startRebalanceTimeout(state, group, member);
    },
    onDone: (errorCode) => {
      if (errorCode !== ErrorCode.NONE) reply(joinGroupError(errorCode, memberId));
      else {
        const protocolName = expectDefined(request.protocols[0], 'a validated join has a protocol').name;
        reply({ ...joinGroupError(errorCode, memberId), generationId, protocolType: consumerProtocolType, protocolName });
      }
    },
  });
}

function profileOf({ request, context }: JoinCall, { subscription }: VersionedSubscription): MemberProfile {
  const { groupInstanceId: instanceId, rebalanceTimeoutMs, sessionTimeoutMs, protocols } = request;
  return {
    instanceId,
    rebalanceTimeoutMs,
    rackId: subscription.rackId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    topicNames: new Set(subscription.topics.toSorted()),
    topicPattern: null,
    assignor: null,
    classic: { sessionTimeoutMs, protocols: protocols.map(({ name, metadata }) => ({ name, metadata: metadata.slice() })) },
  };
}

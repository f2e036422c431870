/**
 * ResetLiveOffsets: changes offsets of a group that has members.
 *
 * Once no transaction has offsets for the partitions, one synchronous step writes the new offsets and evicts their owners. The
 * offsets come first in the log, and are fenced (`reset-fence.ts`). If the coordinator fails between the two writes, the old
 * owners therefore cannot overwrite them before the client's retry evicts those owners.
 */
import { limitTable } from '@jackdaw/base';
import { ErrorCode, liveResetOffsets } from '@jackdaw/protocol';
import type { LiveResetRejection, ResetLiveOffsetsRequest, ResetLiveOffsetsResponse } from '@jackdaw/protocol';
import type { CommittedPartition, Group } from '../group.ts';
import { maxPendingAppends } from '../limits.ts';
import type { Call, ShardState } from '../shard-state.ts';
import { impliedOffset, impliedOffsetTest, initialPartitionCounts } from './added-partitions.ts';
import { currentSubscription, evict, isBetweenAssignments, ownersOf, whyMembersMustStop, type Consumer } from './eviction.ts';
import type { CommittedOffset, OffsetKey } from './offset-store.ts';
import { hasFence, newFence } from './reset-fence.ts';
import { submitOffsets, type NewOffset } from './submit-offsets.ts';

export type LiveResetCall = Call<ResetLiveOffsetsRequest, ResetLiveOffsetsResponse>;

/** How long a reset waits for open transactions. It is well below the clients' request timeout. */
const transactionWaitMs = 10_000;
const transactionPollMs = 10;
/**
 * A stale commit comes from a poll that began before the reset, so a fence lasts as long as the evicted members'
 * `max.poll.interval.ms`, within these bounds.
 */
const minFenceMs = 300_000;
const maxFenceMs = 3_600_000;

type RequestPartition = ResetLiveOffsetsRequest['topics'][number]['partitions'][number];

interface Target extends OffsetKey, CommittedPartition, Omit<RequestPartition, 'partitionIndex'> {}

interface Plan {
  /** Undefined if the group has no members. */
  readonly group: Group | undefined;
  readonly targets: readonly Target[];
  readonly evicted: readonly Consumer[];
  /** The response if nothing is written. */
  readonly response: ResetLiveOffsetsResponse;
}

export function liveResetError(errorCode: ErrorCode, errorMessage: string | null = null): ResetLiveOffsetsResponse {
  const empty = { rejection: '', memberCount: 0, evictedMembers: [], partitions: [], uncommitted: [], protectedUntilMs: 0 };
  return { throttleTimeMs: 0, errorCode, errorMessage, ...empty };
}

function rejected(rejection: LiveResetRejection, errorMessage: string): Partial<ResetLiveOffsetsResponse> {
  return { errorCode: ErrorCode.POLICY_VIOLATION, errorMessage, rejection };
}

export function resetLiveOffsets(state: ShardState, { request, reply }: LiveResetCall): void {
  const { groupId } = request;
  const first = planOf(state, request);
  if (request.validateOnly || first.response.errorCode !== ErrorCode.NONE) return reply(first.response);
  if (state.liveResets.has(groupId) || state.appends.size >= maxPendingAppends) {
    return reply(liveResetError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
  }
  const finish = (response: ResetLiveOffsetsResponse): void => {
    if (state.liveResets.get(groupId) !== reset) return;
    state.liveResets.delete(groupId);
    reply(response);
  };
  const heldPartitions = new Set(first.targets.map(({ topic, partition }) => `${topic}-${partition}`));
  const reset = { heldPartitions, fail: (errorCode: ErrorCode) => finish(liveResetError(errorCode)) };
  state.liveResets.set(groupId, reset);
  const giveUpAtMs = state.deadlines.nowMs + transactionWaitMs;
  const attempt = (): void => {
    const open = first.targets.find((target) => state.transactions.isOpen(target));
    if (open === undefined) return apply(state, groupId, planOf(state, request), finish);
    if (state.deadlines.nowMs < giveUpAtMs) return state.deadlines.create(attempt).arm(transactionPollMs);
    const problem = `a transaction with an offset for ${open.topic}-${open.partition} is open after ${transactionWaitMs} ms`;
    finish({ ...first.response, ...rejected('open-transaction', problem) });
  };
  attempt();
}

function planOf(state: ShardState, request: ResetLiveOffsetsRequest): Plan {
  const { groupId } = request;
  const failed = (errorCode: ErrorCode, message: string): Plan => {
    return { group: undefined, targets: [], evicted: [], response: liveResetError(errorCode, message) };
  };
  const known = state.groups.peek(groupId);
  if (known?.type === 'share') return failed(ErrorCode.GROUP_ID_NOT_FOUND, `${groupId} is a share group`);
  if (known?.state === 'Dead') return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE, `${groupId} is being deleted`);
  const group = (known?.members.size ?? 0) > 0 ? known : undefined;
  const offsetOf = currentOffsets(state, groupId);
  const byName = new Map<string, Target>();
  for (const { name: topic, partitions } of request.topics) {
    const topicId = state.topics.topicIdOf(topic);
    for (const { partitionIndex: partition, ...change } of partitions) {
      const name = `${topic}-${partition}`;
      if (topicId === null || !state.topics.hasPartition(topic, partition)) {
        return failed(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `${name} does not exist`);
      }
      if (change.offset < 0) return failed(ErrorCode.INVALID_REQUEST, `the offset for ${name} is ${change.offset}, below 0`);
      if (change.isFallback && (byName.has(name) || offsetOf(topic, partition) !== liveResetOffsets.none)) continue;
      byName.set(name, { groupId, topic, topicId, partition, ...change });
    }
  }
  const targets = [...byName.values()];
  if (targets.filter((target) => state.offsets.entry(target) === null).length > state.offsets.roomOf(groupId, state.limits)) {
    return failed(ErrorCode.INVALID_COMMIT_OFFSET_SIZE, `the group would exceed ${limitTable.groupOffsets.key}`);
  }
  const named = targets.filter(({ isFallback }) => !isFallback);
  const evicted = group === undefined ? [] : ownersOf(group, named);
  // The rebalance after an eviction can move any partition, and its next owner would follow `auto.offset.reset`.
  const uncommitted = (evicted.length === 0 ? [] : subscribedPartitions(state, group)).filter(
    ({ topic, partition }) => !byName.has(`${topic}-${partition}`) && offsetOf(topic, partition) === liveResetOffsets.none,
  );
  const partitions = targets.map((target) => {
    const { topic, partition } = target;
    const isFenced = hasFence(state, state.offsets.entry(target)?.latest);
    return { topic, partition, previousOffset: offsetOf(topic, partition), isFenced };
  });
  const response = {
    ...liveResetError(ErrorCode.NONE),
    memberCount: group?.members.size ?? 0,
    evictedMembers: evicted.map(({ memberId, groupInstanceId, clientId, clientHost }) => {
      return { memberId, groupInstanceId, clientId, clientHost };
    }),
    partitions,
    uncommitted,
    ...((group === undefined ? runningConsumer(state, named, offsetOf) : mustStop(state, group)) ??
      movedOffset(targets, offsetOf) ??
      (uncommitted.length > 0 ? rejected('uncommitted', `${uncommitted.length} partition(s) have no committed offset`) : {})),
  };
  return { group, targets, evicted, response };
}

type OffsetOf = (topic: string, partition: number) => number;

/** Returns a function that gives a partition's offset after all pending writes, or `liveResetOffsets.none`. */
function currentOffsets(state: ShardState, groupId: string): OffsetOf {
  const hasImpliedOffset = impliedOffsetTest(state, groupId);
  return (topic, partition) => {
    const latest = state.offsets.entry({ groupId, topic, partition })?.latest ?? null;
    if (latest === null) return hasImpliedOffset(topic, partition) ? impliedOffset.offset : liveResetOffsets.none;
    return Math.max(latest.offset, liveResetOffsets.none);
  };
}

function subscribedPartitions({ topics }: ShardState, group: Group | undefined): { topic: string; partition: number }[] {
  return [...((group && currentSubscription(group)) ?? [])].flatMap((topic) => {
    const topicId = topics.topicIdOf(topic);
    return Array.from({ length: topicId === null ? 0 : topics.partitionCountOf(topicId) }, (_, partition) => ({
      topic,
      partition,
    }));
  });
}

function runningConsumer(
  state: ShardState,
  targets: readonly Target[],
  offsetOf: OffsetOf,
): Partial<ResetLiveOffsetsResponse> | null {
  for (const target of targets) {
    const { groupId, topic, partition } = target;
    const consumer = state.standaloneConsumers.find(target, offsetOf(topic, partition));
    if (consumer === null) continue;
    const client = `${JSON.stringify(consumer.clientId)} at ${consumer.clientHost.replace(/^\//, '')}`;
    return rejected(
      'standalone-consumer',
      `${client} is still connected, and commits ${topic}-${partition} for ${groupId} without being a member, ` +
        'as a consumer that uses assign() does; its next commit would overwrite the new offset',
    );
  }
  return null;
}

function mustStop(state: ShardState, group: Group): Partial<ResetLiveOffsetsResponse> | null {
  const anonymous =
    "it commits offsets in transactions that name no member, as kafkajs's sendOffsets does, " +
    'so the coordinator cannot fence its old commits';
  const reason = whyMembersMustStop(group) ?? (newestOffset(state, group.groupId)?.namesNoMember === true ? anonymous : null);
  return reason === null
    ? null
    : rejected('must-stop', `the offsets of ${group.groupId} cannot be changed while it runs: ${reason}`);
}

function newestOffset(state: ShardState, groupId: string): CommittedOffset | null {
  let newest: CommittedOffset | null = null;
  for (const offsets of state.offsets.topicsOf(groupId)?.values() ?? []) {
    for (const { latest } of offsets.values()) {
      if (latest !== null && latest.commitTimestampMs >= (newest?.commitTimestampMs ?? 0)) newest = latest;
    }
  }
  return newest;
}

/** A partition that already has its new offset is accepted, because the request may be a retry. */
function movedOffset(targets: readonly Target[], offsetOf: OffsetOf): Partial<ResetLiveOffsetsResponse> | null {
  const moved = targets.find(({ topic, partition, offset, expectedOffset }) => {
    return expectedOffset !== liveResetOffsets.any && ![expectedOffset, offset].includes(offsetOf(topic, partition));
  });
  if (moved === undefined) return null;
  const [from, to] = [moved.expectedOffset, offsetOf(moved.topic, moved.partition)].map((one) => (one < 0 ? 'none' : one));
  return rejected(
    'offset-moved',
    `the group's offset in ${moved.topic}-${moved.partition} has just changed from ${from} to ${to}`,
  );
}

function apply(state: ShardState, groupId: string, plan: Plan, finish: (response: ResetLiveOffsetsResponse) => void): void {
  const { group, evicted, response } = plan;
  if (response.errorCode !== ErrorCode.NONE || plan.targets.length === 0) return finish(response);
  const writes = writesOf(state, plan);
  const partitions = response.partitions.map((one, index) => ({ ...one, isFenced: hasFence(state, writes[index]?.value) }));
  const protectedUntilMs = writes.find(({ value }) => value.fence !== undefined)?.value.fence?.untilMs ?? 0;
  const errors: ErrorCode[] = [];
  const expectedResults = group === undefined || evicted.length === 0 ? 1 : 2;
  const onDone = (errorCode: ErrorCode): void => {
    errors.push(errorCode);
    if (errorCode !== ErrorCode.NONE) finish(liveResetError(errorCode));
    else if (errors.length === expectedResults) finish({ ...response, partitions, protectedUntilMs });
  };
  submitOffsets(state, groupId, { writes, onDone });
  // Evict no member if the log has rejected the offsets at once.
  const isRejected = errors.some((errorCode) => errorCode !== ErrorCode.NONE);
  if (group !== undefined && evicted.length > 0 && !isRejected) evict(state, group, evicted, onDone);
}

function writesOf(state: ShardState, { group, targets, evicted }: Plan): NewOffset[] {
  const initialCountOf = initialPartitionCounts(state);
  const fenceMs = evicted.reduce((longest, { rebalanceTimeoutMs }) => Math.max(longest, rebalanceTimeoutMs), minFenceMs);
  return targets.map(({ groupId, topic, topicId, partition, offset, expectedOffset, isFallback }) => {
    const key = { groupId, topic, partition };
    const previous = state.offsets.entry(key)?.latest;
    const isConsumed = group !== undefined && (isBetweenAssignments(group) || group.isSubscribedTo(topic));
    // A retry can find the group empty because the first attempt evicted everyone, so an existing fence is renewed.
    const needsFence = (isConsumed && !isFallback) || hasFence(state, previous);
    const value = {
      offset,
      leaderEpoch: -1,
      metadata: expectedOffset === liveResetOffsets.any ? '' : (previous?.metadata ?? ''),
      commitTimestampMs: state.wallMs,
      expireTimestampMs: -1,
      topicId,
      initialPartitionCount: initialCountOf(key, topicId),
      ...(needsFence && { fence: newFence(state, previous, offset, Math.min(fenceMs, maxFenceMs)) }),
    };
    return { key, value };
  });
}

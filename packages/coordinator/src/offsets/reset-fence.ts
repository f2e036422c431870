/**
 * Protects the offsets of a live reset from commits that are based on the old position (D27). In order of priority, the rules
 * never skip a record, store what they acknowledge, and repeat little. Decision 0036 explains them.
 *
 * Eviction alone is not enough. A KIP-848 consumer rejoins on a background thread, so its application can commit the rest of an
 * old poll with a valid member epoch, and kafka-go sends its last old commit even later. `staleCommitTest` recognizes such
 * commits, whether they are in a transaction or not.
 *
 * After a rewind, an old position is above the new offset, so it looks like a fast replay. Applications with a map of offsets
 * do commit such positions, but never change them. A member's commits therefore count as progress only once they have changed.
 * An application that drains a buffer of old records changes them too, so one of the commits must also lie within the replay.
 * Until then they are stored, but members resume at the earlier offset, so a rebalance may repeat records and never skips any.
 *
 * The fence is part of the offset's record, so it survives a coordinator failover. It also expires, because some applications
 * seek to offsets that they store elsewhere, and never fetch the group's. An unconfirmed replay outlasts it: members resume at
 * the earlier offset until one of them commits another position, however long the group is stopped.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { CommittedPartition } from '../group.ts';
import type { OffsetFetchRequestGroup, OffsetFetchResponseGroup } from '../messages.ts';
import type { ShardState } from '../shard-state.ts';
import type { RequestContext, StaleCommitReason } from '../types.ts';
import { consumersOf, ownershipTest } from './eviction.ts';
import type { CommittedOffset, ResetFence } from './offset-store.ts';
import { submitOffsets, type NewOffset } from './submit-offsets.ts';

interface Fetcher {
  readonly memberId: string | null;
  readonly clientId: string;
}

export interface Committer {
  readonly groupId: string;
  /** Empty if the commit names no member. */
  readonly memberId: string;
  readonly isTransactional: boolean;
}

export interface ProtectedOffset {
  readonly topic: string;
  readonly partition: number;
  /** The wall-clock time at which the protection ends. It is in the past if only an unconfirmed replay remains. */
  readonly untilMs: number;
  /** The offset at which a member would start. After a rewind, it can be below the committed offset. */
  readonly resumeOffset: number;
}

type StoredOffset = CommittedOffset | null | undefined;

/** Whether the offset comes from a live reset, and no member has fetched it yet. */
export function hasFence(state: ShardState, value: StoredOffset): boolean {
  return activeFenceOf(state, value)?.isRead === false;
}

function activeFenceOf({ wallMs }: ShardState, value: StoredOffset): ResetFence | undefined {
  return value?.fence !== undefined && value.fence.untilMs > wallMs ? value.fence : undefined;
}

/** Returns the offset at which a member starts. It is below the committed offset while that may be a position before a rewind. */
export function resumeOffsetOf({ offset, fence }: Pick<CommittedOffset, 'offset' | 'fence'>): number {
  return fence === undefined || fence.resumeOffset < 0 ? offset : Math.min(offset, fence.resumeOffset);
}

/** A reset keeps what an earlier fence still protects. That includes a retry, which finds its own offset. */
export function newFence(state: ShardState, previous: StoredOffset, offset: number, forMs: number): ResetFence {
  const earlier = activeFenceOf(state, previous);
  const isRewind = offset < (previous?.offset ?? Infinity) || (earlier?.resumeOffset ?? -1) >= 0;
  const oldOffset = earlier !== undefined && earlier.skippedTo > 0 ? earlier.skippedFrom : (previous?.offset ?? 0);
  const isSkip = oldOffset < offset;
  const [rewoundFrom = 0] = [previous?.offset ?? 0, earlier?.rewoundFrom ?? 0]
    .filter((old) => old > offset)
    .toSorted((a, b) => a - b);
  // Just after a failover, an evicted client may not have connected to this coordinator yet. Its commit shows that it has.
  const isOwnerConnected =
    earlier !== undefined && earlier.committer === undefined
      ? earlier.resetAtMs !== Infinity
      : (previous?.commitTimestampMs ?? -1) >= state.loadedAtMs;
  return {
    untilMs: state.wallMs + forMs,
    isRead: false,
    skippedFrom: isSkip ? Math.max(0, oldOffset) : 0,
    skippedTo: isSkip ? offset : 0,
    resumeOffset: isRewind ? offset : -1,
    rewoundFrom,
    resetAtMs: isOwnerConnected ? state.wallMs : Infinity,
  };
}

/** Returns a test that gives the reason why a commit must not be stored, or null. It reports each stale commit as an event. */
export function staleCommitTest(
  state: ShardState,
  { groupId, memberId, isTransactional }: Committer,
  context: RequestContext,
): (topicPartition: CommittedPartition, offset: number) => StaleCommitReason | null {
  let isOwned: ReturnType<typeof ownershipTest> | undefined;
  const reasonOf = (fence: ResetFence, topicPartition: CommittedPartition, offset: number): StaleCommitReason | null => {
    // The first fetch rewrites an unread offset's record, and would thereby replace an offset in an open transaction.
    if (!fence.isRead && (memberId === '' || isTransactional)) return 'unread';
    if (memberId === '') return null;
    isOwned ??= ownershipTest(state.groups.active(groupId), memberId);
    const isOwner = isOwned(topicPartition);
    const isSkipped = offset >= fence.skippedFrom && offset < fence.skippedTo;
    const reason = !fence.isRead ? 'unread' : !isOwner ? 'not-owner' : isSkipped ? 'skipped' : null;
    // An evicted client can reconnect too. The exceptions below therefore apply only where a mistake would repeat records.
    if (reason === null || (fence.resumeOffset >= 0 && offset > fence.resumeOffset)) return reason;
    return isNewClient(fence, context) || (isOwner && context.isSeek?.() === true) ? null : reason;
  };
  return (topicPartition, offset) => {
    const { topic, partition } = topicPartition;
    const fence = activeFenceOf(state, state.offsets.entry({ groupId, topic, partition })?.latest);
    const reason = fence === undefined ? null : reasonOf(fence, topicPartition, offset);
    if (fence !== undefined && reason !== null) {
      const { clientId } = context;
      const outcome = isTransactional || memberId === '' ? 'rejected' : 'ignored';
      const details = { topic, partition, offset, memberId, clientId, reason, outcome, protectedUntilMs: fence.untilMs } as const;
      state.onEvent({ kind: 'stale-commit', groupId, ...details });
    }
    return reason;
  };
}

function isNewClient({ resetAtMs }: ResetFence, { connectedAtMs = -1 }: Pick<RequestContext, 'connectedAtMs'>): boolean {
  return connectedAtMs > resetAtMs;
}

/** Returns the fence that a stored commit carries on, if there is one. A commit without a member ends the protection. */
export function fenceAfterCommit(
  state: ShardState,
  previous: StoredOffset,
  committer: Committer & Pick<RequestContext, 'connectedAtMs'>,
  offset: number,
): ResetFence | undefined {
  const { memberId, isTransactional } = committer;
  if (previous?.fence === undefined || memberId === '') return undefined;
  const { fence } = previous;
  const hasMoved = offset !== previous.offset;
  if (activeFenceOf(state, previous) === undefined) {
    // The application has no old records left by now, so only the position that it has already sent can be stale.
    return !hasMoved && !isTransactional && resumeOffsetOf(previous) < offset ? fence : undefined;
  }
  const isInReplay = (position: number): boolean => position > fence.resumeOffset && position < fence.rewoundFrom;
  const mayBeBuffered =
    fence.rewoundFrom > 0 && offset >= fence.rewoundFrom && !isInReplay(previous.offset) && !isNewClient(fence, committer);
  const isProgress = fence.committer === memberId && hasMoved && !mayBeBuffered;
  // A member that resumed before a transaction's offset would write that transaction's output twice.
  const isConfirmed = fence.resumeOffset >= 0 && (isTransactional || isProgress);
  const resumeOffset = isConfirmed ? offset : Math.min(offset, fence.resumeOffset);
  const rewoundFrom = isConfirmed ? 0 : fence.rewoundFrom;
  return { ...fence, ...(hasMoved && { skippedFrom: 0, skippedTo: 0 }), committer: memberId, resumeOffset, rewoundFrom };
}

export function protectedOffsetsOf(state: ShardState, groupId: string): ProtectedOffset[] {
  const found: ProtectedOffset[] = [];
  for (const [topic, offsets] of state.offsets.topicsOf(groupId) ?? []) {
    for (const [partition, { committed }] of offsets) {
      if (committed?.fence === undefined) continue;
      const resumeOffset = resumeOffsetOf(committed);
      if (activeFenceOf(state, committed) === undefined && resumeOffset === committed.offset) continue;
      found.push({ topic, partition, untilMs: committed.fence.untilMs, resumeOffset });
    }
  }
  return found;
}

/**
 * Replaces the offsets that may come from the position before a rewind, if the fetcher is a member. A consumer always names its
 * partitions, so a request for all offsets comes from a tool, even if that has a member's client id.
 */
export function withResumeOffsets(
  state: ShardState,
  response: OffsetFetchResponseGroup,
  { memberId, topics }: OffsetFetchRequestGroup,
  clientId: string,
): OffsetFetchResponseGroup {
  if (topics === null) return response;
  const stored = state.offsets.topicsOf(response.groupId);
  for (const { name, partitions } of response.topics) {
    for (const result of partitions) {
      const { resumeOffset = -1 } = stored?.get(name)?.get(result.partitionIndex)?.committed?.fence ?? {};
      if (resumeOffset < 0 || resumeOffset >= result.committedOffset) continue;
      if (!isMember(state, response.groupId, { memberId, clientId })) return response;
      Object.assign(result, { committedOffset: resumeOffset, committedLeaderEpoch: -1, metadata: '' });
    }
  }
  return response;
}

/**
 * Marks the fences of the offsets that a member is fetching as read, and calls `proceed` once the fetch may go on. That is after
 * the writes of a live reset in progress, so that an evicted member never resumes from the old offset.
 */
export function liftFences(
  state: ShardState,
  { groupId, memberId, topics }: OffsetFetchRequestGroup,
  clientId: string,
  proceed: (errorCode: ErrorCode) => void,
): void {
  const stored = state.offsets.topicsOf(groupId);
  const lifted: NewOffset[] = [];
  let mustWait = state.liveResets.has(groupId);
  for (const { name, topicId, partitionIndexes } of stored === null ? [] : (topics ?? [])) {
    const topic = name === '' ? (state.topics.topicNameOf(topicId) ?? '') : name;
    for (const partition of partitionIndexes) {
      const { committed = null, latest = null } = stored?.get(topic)?.get(partition) ?? {};
      mustWait ||= hasFence(state, committed) || hasFence(state, latest);
      if (latest?.fence === undefined || !hasFence(state, latest)) continue;
      lifted.push({ key: { groupId, topic, partition }, value: { ...latest, fence: { ...latest.fence, isRead: true } } });
    }
  }
  if (lifted.length > 0 && isMember(state, groupId, { memberId, clientId })) {
    submitOffsets(state, groupId, { writes: lifted, onDone: proceed });
  } else if (mustWait) state.appends.afterPending(proceed);
  else proceed(ErrorCode.NONE);
}

/** Classic consumers do not send their member id in OffsetFetch, so they are recognized by their client id. */
function isMember(state: ShardState, groupId: string, fetcher: Fetcher): boolean {
  return consumersOf(state.groups.active(groupId)).some(
    ({ memberId, clientId }) => memberId === fetcher.memberId || clientId === fetcher.clientId,
  );
}

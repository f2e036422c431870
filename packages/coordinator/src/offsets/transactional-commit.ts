/**
 * TxnOffsetCommit: commits offsets within a producer's transaction. Also handles the marker that applies or discards them.
 *
 * Validation matches OffsetCommit, except that clients before version 3 name no member (KIP-447) and commits are allowed during
 * a rebalance. The log fences zombies by producer epoch (C3, C12).
 */
import { limitTable } from '@jackdaw/base';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import type { CommittedPartition } from '../group.ts';
import { maxPendingAppends } from '../limits.ts';
import type { TxnOffsetCommitRequest, TxnOffsetCommitResponse } from '../messages.ts';
import { offsetCommitRecord } from '../records.ts';
import type { Reply } from '../shard-api.ts';
import { type Call, createGroup, type ShardState } from '../shard-state.ts';
import type { CommitEffect, EndOfTransaction } from '../types.ts';
import { initialPartitionCounts } from './added-partitions.ts';
import type { CommittedOffset, OffsetKey } from './offset-store.ts';
import { fenceAfterCommit, staleCommitTest, type Committer } from './reset-fence.ts';
import { lastInLog, type OpenTransaction, type TransactionalOffset } from './transactional-offsets.ts';

export type TransactionalCommitCall = Call<TxnOffsetCommitRequest, TxnOffsetCommitResponse>;

const topicIdVersion = 6;
/** Older clients get ILLEGAL_GENERATION instead of GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319). */
const groupErrorsVersion = 6;

type RequestPartition = TxnOffsetCommitRequest['topics'][number]['partitions'][number];
type ResponsePartition = TxnOffsetCommitResponse['topics'][number]['partitions'][number] & CommitEffect;

interface Accepted {
  readonly key: OffsetKey;
  readonly value: CommittedOffset;
  readonly result: ResponsePartition;
}

export function transactionalCommit(state: ShardState, call: TransactionalCommitCall, shardError: ErrorCode): void {
  const { request, reply } = call;
  const response: TxnOffsetCommitResponse = { throttleTimeMs: 0, topics: [] };
  const initialCountOf = initialPartitionCounts(state);
  const accepted = request.topics.flatMap((topic) => acceptTopic(state, topic, call, response, initialCountOf));
  let error = shardError === ErrorCode.NONE ? validate(state, call, accepted) : shardError;
  if (error === ErrorCode.NONE) error = liveResetErrorOf(state, call, accepted);
  for (const { result } of accepted) result.errorCode = error;
  const writes = error === ErrorCode.NONE ? rejectAboveLimit(state, request.groupId, accepted) : [];
  if (writes.length === 0) {
    reply(response);
    return;
  }
  if (request.memberId === '' && !namesNoMember(state, request)) {
    for (const { key, value } of writes) state.standaloneConsumers.onCommit(key, value.offset, call.context);
  }
  submit(state, request, {
    writes,
    onDone: (errorCode) => {
      for (const { result } of writes) result.errorCode = errorCode;
      reply(response);
    },
  });
}

function acceptTopic(
  state: ShardState,
  topic: TxnOffsetCommitRequest['topics'][number],
  call: TransactionalCommitCall,
  response: TxnOffsetCommitResponse,
  initialCountOf: (key: OffsetKey, topicId: string) => number,
): Accepted[] {
  const byId = call.context.apiVersion >= topicIdVersion;
  const name = byId ? state.topics.topicNameOf(topic.topicId) : topic.name;
  const topicId = byId ? topic.topicId : state.topics.topicIdOf(topic.name);
  const results: ResponsePartition[] = [];
  response.topics.push({ name: name ?? '', topicId: topicId ?? zeroUuid, partitions: results });
  const { groupId } = call.request;
  const accepted: Accepted[] = [];
  for (const partition of topic.partitions) {
    const result: ResponsePartition = { partitionIndex: partition.partitionIndex, errorCode: ErrorCode.NONE };
    results.push(result);
    if (name === null) result.errorCode = ErrorCode.UNKNOWN_TOPIC_ID;
    else if (topicId === null || !state.topics.hasPartition(name, partition.partitionIndex)) {
      result.errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    } else if ((partition.committedMetadata ?? '').length > state.config.offsetMetadataMaxBytes) {
      result.errorCode = ErrorCode.OFFSET_METADATA_TOO_LARGE;
    } else {
      const key = { groupId, topic: name, partition: partition.partitionIndex };
      const previous = state.offsets.entry(key)?.latest;
      const fence = fenceAfterCommit(state, previous, committerOf(call.request), partition.committedOffset);
      const commit = { key, topicId, offset: partition.committedOffset, memberId: call.request.memberId };
      const skippedBelow = state.jumps.skippedBelowAfter(previous, commit, call.context);
      const value: CommittedOffset = {
        ...valueOf(state, partition, topicId, initialCountOf(key, topicId)),
        ...(fence !== undefined && { fence }),
        ...(namesNoMember(state, call.request) && { namesNoMember: true }),
        ...(skippedBelow > 0 && { skippedBelow }),
      };
      result.replacedOffset = previous?.offset ?? null;
      accepted.push({ key, value, result });
    }
  }
  return accepted;
}

function committerOf({ groupId, memberId }: TxnOffsetCommitRequest): Committer {
  return { groupId, memberId, isTransactional: true };
}

/** Whether the group has members, but the commit does not say which of them it is for. */
function namesNoMember(state: ShardState, { groupId, memberId }: TxnOffsetCommitRequest): boolean {
  return memberId === '' && (state.groups.active(groupId)?.members.size ?? 0) > 0;
}

function valueOf(
  { wallMs }: ShardState,
  partition: RequestPartition,
  topicId: string,
  initialPartitionCount: number,
): CommittedOffset {
  const { committedOffset: offset, committedLeaderEpoch: leaderEpoch, committedMetadata } = partition;
  const metadata = committedMetadata ?? '';
  return { offset, leaderEpoch, metadata, commitTimestampMs: wallMs, expireTimestampMs: -1, topicId, initialPartitionCount };
}

/** Returns 0, or an error that applies to the whole commit. */
function validate(state: ShardState, { request, context }: TransactionalCommitCall, accepted: readonly Accepted[]): ErrorCode {
  const { groupId, generationIdOrMemberEpoch: generationId } = request;
  if (groupId === '') return ErrorCode.INVALID_GROUP_ID;
  if (state.appends.size >= maxPendingAppends) {
    state.onEvent({ kind: 'limit-reached', limit: 'maxPendingAppends', groupId });
    return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  }
  const group = state.groups.get(groupId);
  const hasGroupErrors = context.apiVersion >= groupErrorsVersion;
  if (group === undefined) {
    if (generationId >= 0) return hasGroupErrors ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.ILLEGAL_GENERATION;
    return ErrorCode.NONE;
  }
  const partitions = (): CommittedPartition[] =>
    accepted.map(({ key, value }) => ({ topic: key.topic, topicId: value.topicId, partition: key.partition }));
  const error = group.acceptCommit({ ...request, apiVersion: context.apiVersion, isTransactional: true, partitions });
  return error === ErrorCode.STALE_MEMBER_EPOCH && !hasGroupErrors ? ErrorCode.ILLEGAL_GENERATION : error;
}

/**
 * While a live reset waits for open transactions, others must retry. After the reset, a commit that is based on the old position
 * must abort its transaction.
 */
function liveResetErrorOf(
  state: ShardState,
  { request, context }: TransactionalCommitCall,
  accepted: readonly Accepted[],
): ErrorCode {
  const reasonOf = staleCommitTest(state, committerOf(request), context);
  const hasStale = accepted.some(({ key, value: { topicId, offset } }) => reasonOf({ ...key, topicId }, offset) !== null);
  if (hasStale) return ErrorCode.ILLEGAL_GENERATION;
  const held = state.liveResets.get(request.groupId)?.heldPartitions;
  if (held === undefined || state.transactions.hasProducer(request.producerId)) return ErrorCode.NONE;
  const isHeld = accepted.some(({ key }) => held.has(`${key.topic}-${key.partition}`));
  return isHeld ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NONE;
}

/**
 * Sets an error for each partition that would take the group beyond its limit on offsets, and returns the remaining partitions.
 */
function rejectAboveLimit(state: ShardState, groupId: string, accepted: readonly Accepted[]): Accepted[] {
  const writes: Accepted[] = [];
  let room = state.offsets.roomOf(groupId, state.limits);
  for (const write of accepted) {
    if (state.offsets.entry(write.key) !== null || room-- > 0) writes.push(write);
    else write.result.errorCode = ErrorCode.INVALID_COMMIT_OFFSET_SIZE;
  }
  if (writes.length < accepted.length) state.onEvent({ kind: 'limit-reached', limit: limitTable.groupOffsets.key, groupId });
  return writes;
}

interface Submission {
  readonly writes: readonly Accepted[];
  /** Called with NONE or the error code to return to the client. */
  readonly onDone: (errorCode: ErrorCode) => void;
}

function submit(state: ShardState, request: TxnOffsetCommitRequest, { writes, onDone }: Submission): void {
  const { groupId, producerId, producerEpoch } = request;
  // Encode first, so that an encoding error leaves no write pending.
  const records = writes.map(({ key, value }) => offsetCommitRecord(key, value));
  const offsets = writes.map(({ key, value }): TransactionalOffset => {
    return { key, value, order: state.offsets.nextOrder(), isInLog: false, replaced: null };
  });
  for (const offset of offsets) state.transactions.add({ producerId, producerEpoch }, offset);
  state.appends.submit({
    records,
    transaction: { producerId, producerEpoch },
    onCommitted: () => {
      const group = state.groups.get(groupId) ?? createGroup(state, groupId);
      group.isCommitted = true;
      for (const offset of offsets) {
        offset.isInLog = true;
        offset.replaced = null;
      }
    },
    onFailed: () => {
      for (const offset of offsets) state.transactions.remove(producerId, offset);
    },
    onDone: (appendError) => {
      if (appendError !== ErrorCode.NONE) state.onEvent({ kind: 'append-failed', groupId, errorCode: appendError });
      onDone(coordinatorErrorOf(appendError));
    },
  });
}

/**
 * Appends a transaction marker, which applies or discards the transaction's offsets. The reply gets the log's unmapped error
 * code, for the transaction coordinator to interpret.
 */
export function endOffsetsOfTransaction(state: ShardState, end: EndOfTransaction, reply: Reply<ErrorCode>): void {
  const transaction = state.transactions.beginEnd(end.producerId);
  const { offsets } = state;
  const pending = [...(end.isCommit ? (transaction?.offsets.values() ?? []) : [])];
  for (const { key, value, order } of pending) offsets.beginWrite(key, value, order);
  const { producerId, producerEpoch, ...marker } = end;
  state.appends.submit({
    records: [],
    transaction: { producerId, producerEpoch, marker },
    onCommitted: () => {
      for (const offset of pending) {
        // The offset's append may have failed since the marker was submitted. In that case, apply the transaction's previous
        // offset for the key, if there is one.
        const written = lastInLog(offset);
        offsets.endWrite(written ?? offset, { isCommitted: written !== null });
      }
      if (transaction !== null) state.transactions.finishEnd(transaction, { isInLog: true });
      if (end.isCommit) emitCommitEvents(state, transaction);
    },
    onFailed: () => {
      for (const offset of pending) offsets.endWrite(offset, { isCommitted: false });
      if (transaction !== null) state.transactions.finishEnd(transaction, { isInLog: false });
    },
    onDone: reply,
  });
}

function emitCommitEvents(state: ShardState, transaction: OpenTransaction | null): void {
  const counts = new Map<string, number>();
  for (const { key } of transaction?.offsets.values() ?? []) counts.set(key.groupId, (counts.get(key.groupId) ?? 0) + 1);
  for (const [groupId, count] of counts) state.onEvent({ kind: 'offsets-committed', groupId, count });
}

/**
 * DeleteRecords v0–2: advances the log start offset of partitions that this broker leads. Offset -1 means the high watermark
 * as consumers see it. Records that they cannot see yet are never deleted.
 *
 * The response waits, up to the client's timeout, until every live replica has persisted the new log start offset. None of them
 * can then resurrect the records as leader, even after a crash. As in Kafka, fenced replicas are not waited for, so an ELR
 * member that is elected before it learns of the deletion still has the records. Followers report their log start offset along
 * with their position, which this handler polls. In a tiered topic, the manifest must have the new offset first.
 *
 * Internal topics are rejected, and so are compact-only and protected topics (POLICY_VIOLATION). A feature may reject a deletion
 * or lower its offset, in which case the response's low watermark is below the requested offset.
 */
import { Slices } from '@jackdaw/base';
import { isInternalTopic } from '@jackdaw/metadata';
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { DeleteRecordsRequest, DeleteRecordsResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { boundedTimeoutMs } from './shared/image-waits.ts';
import { findProtected } from './shared/protected-topics.ts';
import { findLeaderPartition, findTopic, type LeaderPartition } from '../core/replica/topic-lookup.ts';

type RequestedPartition = DeleteRecordsRequest['topics'][number]['partitions'][number];
type Result = DeleteRecordsResponseDraft['topics'][number]['partitions'][number];

const highWatermarkOffset = -1;
const followerCheckMs = 20;

export const deleteRecordsHandler = defineHandler({
  api: apis.deleteRecords,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'topics',
      naming(to('DELETE', 'TOPIC'), ({ name }) => name),
    ),
  handle: async (broker, request, { connection }) => {
    const deadlineMs = broker.clock.monotonicMs() + boundedTimeoutMs(request.timeoutMs);
    const names = request.topics.map(({ name }) => name);
    const protectionErrors = await findProtected(broker, names, (protection, name) => protection.checkDeleteRecords(name));
    // Advance all log start offsets before waiting for any of them.
    const slices = new Slices('DeleteRecords', broker, { owner: connection.owner });
    const topics: { name: string; partitions: (Deletion | Result)[] }[] = [];
    for (const { name, partitions } of request.topics) {
      const deletions: (Deletion | Result)[] = [];
      topics.push({ name, partitions: deletions });
      for (const requested of partitions) {
        if (slices.isOver) await new Promise<void>(slices.next);
        if (protectionErrors.has(name)) deletions.push(failed(requested.partitionIndex, ErrorCode.POLICY_VIOLATION));
        else deletions.push(await deleteBefore(broker, name, requested, deadlineMs, connection));
      }
    }
    const results = topics.map(async ({ name, partitions }) => ({
      name,
      partitions: await Promise.all(
        partitions.map(async (deletion) =>
          'leaderPartition' in deletion ? whenReplicated(broker, deletion, deadlineMs, connection) : deletion,
        ),
      ),
    }));
    return { throttleTimeMs: 0, topics: await Promise.all(results) };
  },
  errorResponse: (request, { errorCode }) => ({
    throttleTimeMs: 0,
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => failed(partitionIndex, errorCode)),
    })),
  }),
});

interface Deletion {
  readonly leaderPartition: LeaderPartition;
  readonly partitionIndex: number;
  readonly startOffset: number;
}

async function deleteBefore(
  broker: BrokerServices,
  name: string,
  { partitionIndex, offset }: RequestedPartition,
  deadlineMs: number,
  connection: RequestContext['connection'],
): Promise<Deletion | Result> {
  const topic = findTopic(broker.image(), { name, id: '' });
  if (isError(topic)) return failed(partitionIndex, topic);
  if (!topic.partitions.has(partitionIndex)) return failed(partitionIndex, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  if (isInternalTopic(name)) return failed(partitionIndex, ErrorCode.INVALID_TOPIC_EXCEPTION);
  const leaderPartition = findLeaderPartition(broker, topic, partitionIndex);
  if (isError(leaderPartition)) return failed(partitionIndex, leaderPartition);
  const { isDeleting, isCompacting } = broker.topicConfigs.of(name);
  if (isCompacting && !isDeleting) return failed(partitionIndex, ErrorCode.POLICY_VIOLATION);
  const { replica, leader } = leaderPartition;
  const isExplicit = offset !== highWatermarkOffset;
  // A new leader's stale high watermark would spare acknowledged records, or put their offsets out of range (A10).
  while (!leader.isHighWatermarkReady && (!isExplicit || offset > leader.highWatermark)) {
    const leftMs = deadlineMs - broker.clock.monotonicMs();
    if (leftMs <= 0 || connection.isClosed) return failed(partitionIndex, ErrorCode.REQUEST_TIMED_OUT);
    await new Promise<void>((resolve) => broker.timers.setTimer(Math.min(followerCheckMs, leftMs), resolve));
    if (replica.leader !== leader) return failed(partitionIndex, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }
  const requestedOffset = isExplicit ? offset : (replica.bounds.visibleEndOffset ?? -1);
  if (requestedOffset < 0 || requestedOffset > replica.bounds.cleanupLimit) {
    return failed(partitionIndex, ErrorCode.OFFSET_OUT_OF_RANGE);
  }
  const limit = await broker.restrictions.limitDeletion({ replica, leader, offset: requestedOffset, isExplicit, deadlineMs });
  if (limit.kind === 'rejected') return failed(partitionIndex, limit.errorCode);
  const startOffset = limit.offset;
  const error = replica.deleteBefore(leader, startOffset);
  return error === ErrorCode.NONE ? { leaderPartition, partitionIndex, startOffset } : failed(partitionIndex, error);
}

async function whenReplicated(
  broker: BrokerServices,
  { leaderPartition, partitionIndex, startOffset }: Deletion,
  deadlineMs: number,
  connection: RequestContext['connection'],
): Promise<Result> {
  for (;;) {
    if (leaderPartition.replica.storageFailure !== null) return failed(partitionIndex, ErrorCode.KAFKA_STORAGE_ERROR);
    if (leaderPartition.replica.isRemoved) return failed(partitionIndex, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    if (leaderPartition.replica.leader !== leaderPartition.leader)
      return failed(partitionIndex, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const lowWatermark = lowWatermarkOf(broker, leaderPartition);
    if (lowWatermark >= startOffset) return { partitionIndex, lowWatermark, errorCode: ErrorCode.NONE };
    const leftMs = deadlineMs - broker.clock.monotonicMs();
    if (leftMs <= 0 || connection.isClosed) return { partitionIndex, lowWatermark, errorCode: ErrorCode.REQUEST_TIMED_OUT };
    await new Promise<void>((resolve) => broker.timers.setTimer(Math.min(followerCheckMs, leftMs), resolve));
  }
}

/** Returns the lowest log start offset among live replicas. A follower that has not reported yet counts as -1. */
function lowWatermarkOf(broker: BrokerServices, { leader, replica }: LeaderPartition): number {
  const image = broker.image();
  const onDisks = leader.replicas
    .filter((id) => id !== broker.nodeId && image.brokers.get(id)?.fenced === false)
    .reduce((lowest, id) => Math.min(lowest, leader.follower(id)?.logStartOffset ?? -1), replica.bounds.durableStartOffset);
  return Math.min(onDisks, replica.bounds.reportedLogStartOffset);
}

function failed(partitionIndex: number, errorCode: ErrorCode): Result {
  return { partitionIndex, lowWatermark: -1, errorCode };
}

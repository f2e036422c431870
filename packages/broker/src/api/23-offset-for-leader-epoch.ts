/**
 * OffsetForLeaderEpoch v2–4: returns the end offset of a leader epoch, so that a consumer can detect log truncation (KIP-320).
 *
 * An unknown epoch returns -1/-1. As in Kafka, the replica id is ignored.
 */
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { findLeaderPartitionInEpoch } from '../core/replica/epoch-lookup.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { findTopic } from '../core/replica/topic-lookup.ts';

type RequestedPartition = OffsetForLeaderEpochRequest['topics'][number]['partitions'][number];
type Result = OffsetForLeaderEpochResponseDraft['topics'][number]['partitions'][number];

export const offsetForLeaderEpochHandler = defineHandler({
  api: apis.offsetForLeaderEpoch,
  access: ({ requiresOfEach }) =>
    requiresOfEach('topics', 'topics', {
      ...naming(to('DESCRIBE', 'TOPIC'), ({ topic }) => topic),
      unless: to('CLUSTER_ACTION', 'CLUSTER'),
    }),
  handle: (broker, request) => {
    const topics = request.topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map((requested) => epochEndOf(broker, topic, requested)),
    }));
    return { throttleTimeMs: 0, topics };
  },
  errorResponse: (request, { errorCode }) => ({
    throttleTimeMs: 0,
    topics: request.topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => failed(partition, errorCode)),
    })),
  }),
});

function epochEndOf(broker: BrokerServices, name: string, requested: RequestedPartition): Result {
  const topic = findTopic(broker.image(), { name, id: '' });
  if (isError(topic)) return failed(requested.partition, topic);
  const leaderPartition = findLeaderPartitionInEpoch(broker, topic, requested);
  if (isError(leaderPartition)) return failed(requested.partition, leaderPartition);
  return {
    errorCode: ErrorCode.NONE,
    partition: requested.partition,
    ...leaderPartition.replica.reader.endOffsetForEpoch(requested.leaderEpoch),
  };
}

function failed(partition: number, errorCode: ErrorCode): Result {
  return { errorCode, partition, leaderEpoch: -1, endOffset: -1 };
}

/**
 * DescribeProducers v0: returns the active idempotent producers of a leader or follower replica (KIP-664).
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { DescribeProducersResponseDraft } from '@jackdaw/protocol';
import type { TopicImage } from '@jackdaw/metadata';
import type { BrokerServices } from './broker-services.ts';
import { naming } from './access-rules.ts';
import { to } from '../security/access-guard.ts';
import { defineHandler } from './handler.ts';
import { mapInSlices } from '../time/map-in-slices.ts';

type Result = DescribeProducersResponseDraft['topics'][number]['partitions'][number];

export const describeProducersHandler = defineHandler({
  api: apis.describeProducers,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'topics',
      naming(to('READ', 'TOPIC'), ({ name }) => name),
    ),
  handle: async (broker, request, { connection }) => {
    // Deduplicate the partitions, because each may have thousands of producers.
    const requested = new Map<string, Set<number>>();
    for (const { name, partitionIndexes } of request.topics) {
      const indexes = requested.get(name) ?? new Set();
      for (const index of partitionIndexes) indexes.add(index);
      requested.set(name, indexes);
    }
    const topics = await mapInSlices(
      { work: 'DescribeProducers', loop: broker, owner: connection.owner },
      requested,
      ([name, indexes]) => {
        const topic = broker.image().topicByName(name);
        return {
          name,
          partitions: Array.from(indexes, (index) => (topic === null ? noTopic(index) : describe(broker, topic, index))),
        };
      },
    );
    return { throttleTimeMs: 0, topics };
  },
  errorResponse: (request, { errorCode, errorMessage }) => ({
    throttleTimeMs: 0,
    topics: request.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((index) => failed(index, errorCode, errorMessage)),
    })),
  }),
});

function describe(broker: BrokerServices, topic: TopicImage, index: number): Result {
  if (!topic.partitions.has(index)) return failed(index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const { producers = null, storageFailure = null } = broker.replicas.getById(topic.id, index) ?? {};
  if (storageFailure !== null) return failed(index, ErrorCode.KAFKA_STORAGE_ERROR);
  if (producers === null) return failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  return { partitionIndex: index, errorCode: ErrorCode.NONE, activeProducers: producers.activeProducers() };
}

function noTopic(index: number): Result {
  return failed(index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'This server does not host this topic-partition.');
}

function failed(partitionIndex: number, errorCode: ErrorCode, errorMessage: string | null = null): Result {
  return { partitionIndex, errorCode, errorMessage, activeProducers: [] };
}

/**
 * DescribeProducers v0: returns the active idempotent producers of a leader or follower replica (KIP-664).
 */
import { Slices } from '@jackdaw/base';
import type { ActiveProducer } from '@jackdaw/log';
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { DescribeProducersResponseDraft } from '@jackdaw/protocol';
import type { TopicImage } from '@jackdaw/metadata';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { naming } from './dispatch/access-rules.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

type Result = DescribeProducersResponseDraft['topics'][number]['partitions'][number];

const producersPerClockCheck = 1_024;

/**
 * Above this much producer state, describing all of it needs so much heap that a DescribeProducers request reserves the whole
 * listings pool and runs alone.
 */
const manyProducersBytes = 32 * 1024 * 1024;

export const describeProducersHandler = defineHandler({
  api: apis.describeProducers,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'topics',
      'topics',
      naming(to('READ', 'TOPIC'), ({ name }) => name),
    ),
  cost: {
    pool: 'listings',
    impliedElements: ({ limits, admission }) =>
      limits.ledgerOf('producerState').used > manyProducersBytes ? admission.maxElements : 0,
  },
  handle: async (broker, request, { connection }) => {
    // Deduplicate the partitions, because each may have thousands of producers.
    const requested = new Map<string, Set<number>>();
    for (const { name, partitionIndexes } of request.topics) {
      const indexes = requested.get(name) ?? new Set();
      for (const index of partitionIndexes) indexes.add(index);
      requested.set(name, indexes);
    }
    const slices = new Slices('DescribeProducers', broker, { owner: connection.owner });
    const topics = [];
    for (const [name, indexes] of requested) {
      const partitions: Result[] = [];
      for (const index of indexes) {
        if (slices.isOver) await new Promise<void>(slices.next);
        const topic = broker.image().topicByName(name);
        partitions.push(topic === null ? noTopic(index) : await describe(broker, topic, index, slices));
      }
      topics.push({ name, partitions });
    }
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

async function describe(broker: BrokerServices, topic: TopicImage, index: number, slices: Slices): Promise<Result> {
  if (!topic.partitions.has(index)) return failed(index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const { producers = null, storageFailure = null } = broker.replicas.getById(topic.id, index) ?? {};
  if (storageFailure !== null) return failed(index, ErrorCode.KAFKA_STORAGE_ERROR);
  if (producers === null) return failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const activeProducers: ActiveProducer[] = [];
  for (const [i, producerId] of producers.producerIds().entries()) {
    if (i % producersPerClockCheck === producersPerClockCheck - 1 && slices.isOver) await new Promise<void>(slices.next);
    const producer = producers.activeProducer(producerId);
    if (producer !== undefined) activeProducers.push(producer);
  }
  return { partitionIndex: index, errorCode: ErrorCode.NONE, activeProducers };
}

function noTopic(index: number): Result {
  return failed(index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'This server does not host this topic-partition.');
}

function failed(partitionIndex: number, errorCode: ErrorCode, errorMessage: string | null = null): Result {
  return { partitionIndex, errorCode, errorMessage, activeProducers: [] };
}

/**
 * DescribeTopicPartitions v0: describes topics in name order with pagination, including eligible leader replicas (KIP-966).
 *
 * An empty list means all topics. A page ends after `responsePartitionLimit` partitions, or at the broker's own limit. The
 * cursor marks the start of the next page; if its topic has been deleted, the page starts at the following topic.
 */
import { Slices } from '@jackdaw/base';
import {
  isBrokerTopic,
  invalidTopicName,
  isInternalTopic,
  partitionStatus,
  type MetadataImage,
  type TopicImage,
} from '@jackdaw/metadata';
import { apis, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponseDraft } from '@jackdaw/protocol';
import { topicOperations } from './shared/authorized-operations.ts';
import { to, type AccessGuard } from '../core/security/access-guard.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler } from './dispatch/handler.ts';

type Topic = DescribeTopicPartitionsResponseDraft['topics'][number];
const seeTopic = to('DESCRIBE', 'TOPIC');

type Cursor = NonNullable<DescribeTopicPartitionsRequest['cursor']>;

export const describeTopicPartitionsHandler = defineHandler({
  api: apis.describeTopicPartitions,
  access: ({ checkedByHandler }) => checkedByHandler(seeTopic),
  cost: { pool: 'listings' },
  handle: async (broker, request, { connection, access }) => {
    const names = namesFrom(broker.image(), request);
    const isCursorValid = request.cursor === null || request.cursor.partitionIndex >= 0;
    if (names === null || !isCursorValid) return failedAll(request, ErrorCode.INVALID_REQUEST);
    const limit = broker.config.view.number('max.request.partition.size.limit');
    const isForAll = request.topics.length === 0;
    const slices = new Slices(apis.describeTopicPartitions.name, broker, { owner: connection.owner });
    const { seen, hidden } = access.isOpen
      ? { seen: names, hidden: [] }
      : await splitByAuthorization(names, { access, isForAll, slices });
    const response = await page(broker, seen, {
      access,
      cursor: request.cursor,
      limit: Math.max(1, Math.min(limit, request.responsePartitionLimit)),
      listenerName: connection.listenerName,
      skipsUnknown: isForAll,
      slices,
    });
    return hidden.length === 0 ? response : { ...response, topics: [...response.topics, ...hidden] };
  },
  errorResponse: (request, { errorCode }) => failedAll(request, errorCode),
});

/** Splits the names into authorized topics, and errors for unauthorized topics that were requested by name. */
async function splitByAuthorization(
  names: readonly string[],
  { access, isForAll, slices }: { access: AccessGuard; isForAll: boolean; slices: Slices },
): Promise<{ seen: string[]; hidden: Topic[] }> {
  const seen: string[] = [];
  const hidden: Topic[] = [];
  for (const name of names) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (isForAll ? access.wouldAllow(seeTopic, name) : access.allows(seeTopic, name)) seen.push(name);
    else if (!isForAll) hidden.push(hiddenTopic(name));
  }
  return { seen, hidden };
}

/** Returns the requested names from the cursor onward, sorted. Returns null if the cursor's topic was not requested. */
function namesFrom(image: MetadataImage, { topics, cursor }: DescribeTopicPartitionsRequest): string[] | null {
  const requested = topics.length === 0 ? image.topicIdsByName.keys() : topics.map(({ name }) => name);
  const first = cursor?.topicName ?? '';
  // This gives the same order as Kafka, because Java and JavaScript both compare strings by UTF-16 code unit.
  const names = [...new Set(requested)].filter((name) => name >= first).toSorted((a, b) => (a < b ? -1 : 1));
  return topics.length > 0 && cursor !== null && !names.includes(first) ? null : names;
}

interface PageOptions {
  readonly access: AccessGuard;
  readonly cursor: Cursor | null;
  readonly limit: number;
  readonly listenerName: string;
  readonly skipsUnknown: boolean;
  readonly slices: Slices;
}

async function page(
  broker: BrokerServices,
  names: readonly string[],
  options: PageOptions,
): Promise<DescribeTopicPartitionsResponseDraft> {
  const { access, cursor, limit, listenerName, skipsUnknown, slices } = options;
  const topics: Topic[] = [];
  let left = limit;
  for (const name of names) {
    if (left === 0) return { throttleTimeMs: 0, topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    if (slices.isOver) await new Promise<void>(slices.next);
    const image = broker.image();
    const topic = image.topicByName(name);
    if (topic === null) {
      if (!skipsUnknown) topics.push(unknownTopic(name, access));
      continue;
    }
    const from = name === cursor?.topicName ? cursor.partitionIndex : 0;
    const to = Math.min(topic.partitions.size, from + left);
    topics.push(describeTopic(image, topic, { from, to, listenerName, access }));
    if (to < topic.partitions.size) return { throttleTimeMs: 0, topics, nextCursor: { topicName: name, partitionIndex: to } };
    left -= Math.max(0, to - from);
  }
  return { throttleTimeMs: 0, topics, nextCursor: null };
}

function describeTopic(
  image: MetadataImage,
  topic: TopicImage,
  { from, to, listenerName, access }: { from: number; to: number; listenerName: string; access: AccessGuard },
): Topic {
  const partitions: Topic['partitions'][number][] = [];
  for (let partitionIndex = from; partitionIndex < to; partitionIndex++) {
    const registration = topic.partitions.get(partitionIndex);
    if (registration === undefined) continue;
    const { leaderId, leaderEpoch, replicas, isr, offlineReplicas } = partitionStatus(image, registration, listenerName);
    partitions.push({
      // For a partition without a leader, Kafka returns leader -1 and no error.
      errorCode: ErrorCode.NONE,
      partitionIndex,
      leaderId,
      leaderEpoch,
      replicaNodes: replicas,
      isrNodes: isr,
      eligibleLeaderReplicas: registration.elr,
      lastKnownElr: registration.lastKnownElr,
      offlineReplicas,
    });
  }
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isBrokerTopic(image, topic.name),
    partitions,
    topicAuthorizedOperations: topicOperations(access, topic.name),
  };
}

function unknownTopic(name: string, access: AccessGuard): Topic {
  const isInvalid = invalidTopicName(name) !== null;
  const errorCode = isInvalid ? ErrorCode.INVALID_TOPIC_EXCEPTION : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return {
    errorCode,
    name,
    topicId: zeroUuid,
    isInternal: isInternalTopic(name),
    partitions: [],
    topicAuthorizedOperations: topicOperations(access, name),
  };
}

/** The result for an unauthorized topic. It does not reveal whether the topic exists. */
function hiddenTopic(name: string): Topic {
  return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, name, topicId: zeroUuid, isInternal: false, partitions: [] };
}

function failedAll(request: DescribeTopicPartitionsRequest, errorCode: ErrorCode): DescribeTopicPartitionsResponseDraft {
  const topics = request.topics.map(({ name }) => ({ errorCode, name, topicId: zeroUuid, partitions: [] }));
  return { throttleTimeMs: 0, topics };
}

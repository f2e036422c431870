/** Helpers shared by ShareFetch and ShareAcknowledge: authorization, request parsing and leader hints. */
import { ErrorCode } from '@jackdaw/protocol';
import type { AcknowledgementBatch } from '@jackdaw/share';
import { endpointsOf, leaderHint, type LeaderHint, type NodeEndpoint } from '../../../core/replica/topic-lookup.ts';
import { to } from '../../../core/security/access-guard.ts';
import type { PartitionAcknowledgements } from '../acknowledge.ts';
import type { TopicPartitionId } from '../share-partitions.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { RequestContext } from '../../../api/dispatch/handler.ts';

export const readGroup = to('READ', 'GROUP');
export const readTopic = to('READ', 'TOPIC');

/** Returns a READ check by topic id. Unknown ids pass, so that the client gets UNKNOWN_TOPIC_ID. */
export function readableTopics(broker: BrokerServices, { access }: RequestContext): (topicId: string) => boolean {
  return (topicId) => {
    const name = broker.image().topicsById.get(topicId)?.name;
    return name === undefined || access.allows(readTopic, name);
  };
}

interface Topic {
  readonly topicId: string;
  readonly partitions: readonly {
    readonly partitionIndex: number;
    readonly acknowledgementBatches: readonly AcknowledgementBatch[];
  }[];
}

export function partitionsOf(topics: readonly Topic[]): PartitionAcknowledgements[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map(({ partitionIndex: partition, acknowledgementBatches: batches }) => ({ topicId, partition, batches })),
  );
}

/** Groups the results by topic, and adds leader hints for partitions whose leader has moved. */
export function byTopic<T extends { readonly partitionIndex: number }>(
  broker: BrokerServices,
  results: readonly (TopicPartitionId & { readonly errorCode: ErrorCode })[],
  { context, toPartition }: { context: RequestContext; toPartition: (index: number, currentLeader: LeaderHint) => T },
): { responses: { topicId: string; partitions: T[] }[]; nodeEndpoints: NodeEndpoint[] } {
  const image = broker.image();
  const topics = new Map<string, T[]>();
  const newLeaders = new Set<number>();
  for (const [i, { topicId, partition, errorCode }] of results.entries()) {
    const hasLeaderMoved = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH;
    const currentLeader = hasLeaderMoved ? leaderHint(image, topicId, partition) : { leaderId: 0, leaderEpoch: 0 };
    if (hasLeaderMoved) newLeaders.add(currentLeader.leaderId);
    const partitions = topics.get(topicId) ?? [];
    topics.set(topicId, partitions);
    partitions.push(toPartition(i, currentLeader));
  }
  const responses = Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }));
  return { responses, nodeEndpoints: endpointsOf(image, newLeaders, context.connection.listenerName) };
}

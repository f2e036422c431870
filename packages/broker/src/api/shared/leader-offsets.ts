/**
 * Looks up the start or end offsets of partitions by sending ListOffsets to their leaders.
 */
import type { NodeId } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError } from '../../core/peers/peer-client.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';

interface NamedPartition {
  readonly topicName: string;
  readonly partition: number;
}

/** The ListOffsets timestamps that request the bounds of what consumers can read. */
const timestamps = { start: -2, end: -1 };
const consumer = -1;

export function leaderOffsetKey(topicName: string, partition: number): string {
  return `${partition}:${topicName}`;
}

/** Returns the offsets by `leaderOffsetKey`. Partitions whose lookup failed are omitted. */
export async function leaderOffsetsOf(
  broker: BrokerServices,
  partitions: readonly NamedPartition[],
  bound: keyof typeof timestamps,
  timeoutMs = broker.config.view.number('request.timeout.ms'),
): Promise<ReadonlyMap<string, number>> {
  const byLeader = new Map<NodeId, Map<string, number[]>>();
  for (const { topicName, partition } of partitions) {
    const leader = broker.image().topicByName(topicName)?.partitions.get(partition)?.leader ?? -1;
    if (leader < 0) continue;
    const topics = byLeader.get(leader) ?? new Map<string, number[]>();
    const ofTopic = topics.get(topicName) ?? [];
    topics.set(topicName, ofTopic);
    ofTopic.push(partition);
    byLeader.set(leader, topics);
  }
  const offsets = new Map<string, number>();
  const lookups = Array.from(byLeader, async ([leader, byTopic]) => {
    const topics = Array.from(byTopic, ([name, indexes]) => ({
      name,
      partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp: timestamps[bound] })),
    }));
    const request = { replicaId: consumer, isolationLevel: 0, topics };
    const response = await broker.peers.call(leader, peerApis.listOffsets, { request, timeoutMs }).catch((error: unknown) => {
      if (error instanceof PeerError) return { topics: [] };
      throw error;
    });
    for (const { name, partitions: ofTopic } of response.topics) {
      for (const { partitionIndex, errorCode, offset } of ofTopic) {
        if (errorCode === ErrorCode.NONE) offsets.set(leaderOffsetKey(name, partitionIndex), offset);
      }
    }
  });
  await Promise.all(lookups);
  return offsets;
}

/**
 * Collects the progress of mirrored topics from their partitions' leaders, for the mirror's coordinator.
 */
import { mirrorTopicStatusOf, type MirrorTopicStatus } from '@jackdaw/client';
import type { CopyProgress, TopicCopy } from '@jackdaw/mirror';
import { mirrorTopicStates } from '@jackdaw/protocol';
import { peerApis } from '../../core/peers/peer-apis.ts';
import type { MirroringBroker } from './mirroring-broker.ts';

/** The timeout is short, because a broker that does not respond is queried again in the next poll. */
const timeoutMs = 5_000;

interface TopicReport {
  readonly name: string;
  readonly partitions: CopyProgress[];
}

interface LeaderPartition {
  readonly topic: string;
  readonly partition: number;
}

export async function collectProgress(
  broker: MirroringBroker,
  copies: readonly TopicCopy[],
): Promise<Map<string, MirrorTopicStatus>> {
  const { image } = broker;
  const partitions = copies.flatMap(({ name: topic }) =>
    Array.from(image().topicByName(topic)?.partitions ?? [], ([partition, { leader }]) => ({ topic, partition, leader })),
  );
  const byLeader = Map.groupBy(
    partitions.filter(({ leader }) => leader >= 0),
    ({ leader }) => leader,
  );
  const results = await Promise.allSettled(
    Array.from(byLeader, ([leader, leaderPartitions]) => describeMirrors(broker, leader, leaderPartitions)),
  );
  const reports = Map.groupBy(
    results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])),
    ({ name }) => name,
  );
  const progress = new Map<string, MirrorTopicStatus>();
  for (const { name, mirror, sourceTopic, state } of copies) {
    const partitionCount = image().topicByName(name)?.partitions.size;
    if (partitionCount === undefined) continue;
    const topic = { name, sourceTopic, state: mirrorTopicStates.indexOf(state), partitionCount };
    progress.set(name, mirrorTopicStatusOf(mirror, topic, reports.get(name) ?? []));
  }
  return progress;
}

async function describeMirrors(
  { peers }: MirroringBroker,
  leader: number,
  leaderPartitions: readonly LeaderPartition[],
): Promise<TopicReport[]> {
  const request = { mirror: null, topics: [...new Set(leaderPartitions.map(({ topic }) => topic))] };
  const { mirrors } = await peers.call(leader, peerApis.describeMirrors, { request, timeoutMs });
  return mirrors.flatMap(({ topics }) => topics);
}

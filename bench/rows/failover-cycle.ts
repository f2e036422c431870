/**
 * Kills one of three brokers under a steady producer, and measures the longest gap between acknowledgements.
 *
 * Each topic has one partition, with a different preferred leader. Each cycle begins by restoring all brokers and the preferred
 * leaders.
 */
import { describeQuorum, electLeaders } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { BenchError } from '../run/bench-error.ts';
import { AckStream } from '../tools/ack-stream.ts';
import { uniqueName } from './topics.ts';

export interface FailoverCycle {
  /** The result of `topicsByLeader`. */
  readonly topics: ReadonlyMap<number, string>;
  /** The leader of the producer's partition is never the active controller. */
  readonly victimKind: 'leader' | 'controller';
}

const nodeIds = [1, 2, 3];
const acksBefore = 200;
/** The number of acknowledgements to wait for after the fault. At 200 records/s, this is enough to get past the outage. */
const acksAfter = 300;
const gapTimeoutMs = 120_000;

/** Creates a topic for each broker to lead, and returns their names by node id. */
export async function topicsByLeader(cluster: BenchCluster): Promise<Map<number, string>> {
  const topics = new Map(nodeIds.map((nodeId) => [nodeId, uniqueName(`p10-${nodeId}`)]));
  await cluster.createTopics(
    [...topics].map(([nodeId, name]) => ({ name, assignments: [[nodeId, ...nodeIds.filter((id) => id !== nodeId)]] })),
  );
  return topics;
}

export async function failoverGapMs(cluster: BenchCluster, { topics, victimKind }: FailoverCycle): Promise<number> {
  for (const broker of cluster.brokers) {
    broker.expectAlive();
    if (!broker.isRunning) broker.start();
  }
  await preferredLeaders(cluster, [...topics.values()]);
  const { leaderId: controller } = await describeQuorum(await cluster.admin());
  const other = nodeIds.find((nodeId) => nodeId !== controller) as number;
  const victim = cluster.broker(victimKind === 'controller' ? controller : other);
  const topic = topics.get(other);
  if (topic === undefined) throw new BenchError(`no topic is led by broker ${other}`);
  const acks = new AckStream(cluster.bootstrap, topic);
  try {
    await acks.whenAcked(0, acksBefore, gapTimeoutMs);
    const failedAtMs = Date.now();
    await victim.stop('SIGKILL');
    await acks.whenAcked(failedAtMs, acksAfter, gapTimeoutMs);
    return acks.longestGapMs(failedAtMs);
  } finally {
    await acks.stop();
  }
}

/** Repeats the election, because a broker that has just restarted may not be in the ISR yet. */
export async function preferredLeaders(cluster: BenchCluster, topics: readonly string[]): Promise<void> {
  const admin = await cluster.admin();
  const partitions = topics.map((topic) => ({ topic, partition: 0 }));
  await cluster.whenMetadata(topics, 'preferred leaders', async ({ topics: found }) => {
    const outcomes = await electLeaders(admin, 'preferred', partitions);
    return (
      outcomes.every(({ error }) => error?.code === ErrorCode.ELECTION_NOT_NEEDED) &&
      found
        .flatMap((topic) => topic.partitions)
        .every(({ leaderId, replicas, isr }) => leaderId === replicas[0] && isr.length === replicas.length)
    );
  });
}

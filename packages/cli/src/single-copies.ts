/** Names the topics that have a partition with a single replica, each with the command that adds replicas. */
import type { DescribedBroker } from '@jackdaw/client';
import { fullReplicationFactor } from '@jackdaw/protocol';
import type { AssessedPartition } from './health-facts.ts';

export interface SingleCopyTopic {
  readonly topic: string;
  /** Gives every partition of the topic three replicas, or one on each broker if there are fewer. */
  readonly command: string;
}

type Broker = Pick<DescribedBroker, 'nodeId' | 'rack' | 'machine' | 'isFenced'>;

/** The number of topics that get a warning of their own. One more warning names the rest. */
const maxDetailedTopics = 10;

/** `open` are the brokers that accept new replicas. With fewer than two, no topic could have a second copy. */
export function findSingleCopyTopics(
  partitions: readonly Pick<AssessedPartition, 'topic' | 'targetReplicas'>[],
  open: readonly Broker[],
): SingleCopyTopic[] {
  if (open.length < 2) return [];
  const holders = new Map<string, number | undefined>();
  for (const { topic, targetReplicas } of partitions)
    if (targetReplicas.length === 1 && !holders.has(topic)) holders.set(topic, targetReplicas[0]);
  return Array.from(holders, ([topic, holder]) => ({
    topic,
    command: `jackdaw partition move ${topic} --to ${chooseBrokers(open, holder).join(',')}`,
  }));
}

export function singleCopyWarnings(topics: readonly SingleCopyTopic[]): string[] {
  const warnings = topics
    .slice(0, maxDetailedTopics)
    .map(
      ({ topic, command }) =>
        `topic ${topic} has one replica, so losing one disk would lose records; add replicas with \`${command}\``,
    );
  const others = topics.slice(maxDetailedTopics).map(({ topic }) => topic);
  if (others.length === 0) return warnings;
  return [
    ...warnings,
    `these topics have one replica too, and \`jackdaw cluster health -o json\` has their commands: ${others.join(', ')}`,
  ];
}

/** Starts with the broker that has the records, and then prefers running brokers in other racks and on other machines. */
function chooseBrokers(open: readonly Broker[], holder: number | undefined): number[] {
  const chosen = open.filter(({ nodeId }) => nodeId === holder);
  const penaltyOf = ({ isFenced, rack, machine }: Broker): number =>
    (isFenced ? 4 : 0) +
    (chosen.some((other) => other.rack === rack) ? 2 : 0) +
    (chosen.some((other) => other.machine === machine) ? 1 : 0);
  while (chosen.length < Math.min(fullReplicationFactor, open.length)) {
    const remaining = open.filter((broker) => !chosen.includes(broker));
    chosen.push(remaining.reduce((best, broker) => (penaltyOf(broker) < penaltyOf(best) ? broker : best)));
  }
  return chosen.map(({ nodeId }) => nodeId);
}

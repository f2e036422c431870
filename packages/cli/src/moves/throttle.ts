/**
 * Manages the replication throttle for reassignments as Kafka's tools do: a rate on each broker, and a list of throttled
 * replicas on each topic.
 *
 * These configs outlive the reassignments. The command that sees the last reassignment complete removes them.
 */
import { minOf } from '@jackdaw/base';
import {
  alterConfigs,
  BrokerFanOut,
  describeConfigs,
  type Cluster,
  type ConfigChange,
  type ConfigResource,
  type DescribedConfigs,
  type OngoingReassignment,
  type Outcome,
} from '@jackdaw/client';

export const rateKeys = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate'] as const;
const replicaKeys = ['leader.replication.throttled.replicas', 'follower.replication.throttled.replicas'] as const;

/** A partition's source and target brokers, which determine the throttled replicas. */
export interface ThrottledMove {
  readonly topic: string;
  readonly partition: number;
  readonly sources: readonly number[];
  readonly targets: readonly number[];
}

export function toThrottledMove({ topic, partition, replicas, adding }: OngoingReassignment): ThrottledMove {
  return { topic, partition, sources: replicas.filter((id) => !adding.includes(id)), targets: adding };
}

/** Sets the throttle for exactly these reassignments. Throws the first error that a broker returns. */
export async function setThrottle(cluster: Cluster, moves: readonly ThrottledMove[], bytesPerSecond: number): Promise<void> {
  const rate = String(bytesPerSecond);
  for (const id of new Set(moves.flatMap(({ sources, targets }) => [...sources, ...targets]))) {
    await change(
      cluster,
      { type: 'broker', name: String(id) },
      rateKeys.map((key) => ({ key, operation: 'set', value: rate })),
    );
  }
  for (const topic of new Set(moves.map((move) => move.topic))) {
    const own = moves.filter((move) => move.topic === topic);
    const named = (side: 'sources' | 'targets'): string =>
      own.flatMap((move) => move[side].map((id) => `${move.partition}:${id}`)).join(',');
    await change(cluster, { type: 'topic', name: topic }, [
      { key: replicaKeys[0], operation: 'set', value: named('sources') },
      { key: replicaKeys[1], operation: 'set', value: named('targets') },
    ]);
  }
}

export interface Throttles {
  /** The throttle rate in bytes per second, by broker id. */
  readonly brokers: ReadonlyMap<number, number>;
  readonly topics: readonly string[];
}

/** Reads the throttle configs of the given topics and brokers, skipping unresponsive brokers. */
export async function readThrottles(
  cluster: Cluster,
  { brokers, topics }: { readonly brokers: readonly number[]; readonly topics: readonly string[] },
): Promise<Throttles> {
  const configOf = async (id: number): Promise<DescribedConfigs[]> =>
    describeConfigs(cluster, [{ type: 'broker', name: String(id) }], { keys: [...rateKeys] });
  const ofBrokers = await new BrokerFanOut(cluster, configOf).ask(brokers, () => undefined);
  const ofTopics = await describeConfigs(
    cluster,
    topics.map((name) => ({ type: 'topic' as const, name })),
    { keys: [...replicaKeys] },
  );
  const rates = [...ofBrokers.values()].flat().flatMap(({ name, entries }): [number, number][] => {
    const values = entries.flatMap(({ value }) => (value === null ? [] : [Number(value)]));
    return values.length === 0 ? [] : [[Number(name), minOf(values)]];
  });
  const limited = ofTopics.filter(({ entries }) => entries.some(({ value }) => value !== null && value !== ''));
  return { brokers: new Map(rates), topics: limited.map(({ name }) => name) };
}

export async function clearThrottles(cluster: Cluster, limits: Throttles): Promise<void> {
  const remove = (keys: readonly string[]): ConfigChange[] => keys.map((key) => ({ key, operation: 'delete', value: null }));
  for (const id of limits.brokers.keys()) await change(cluster, { type: 'broker', name: String(id) }, remove(rateKeys));
  for (const name of limits.topics) await change(cluster, { type: 'topic', name }, remove(replicaKeys));
}

async function change(cluster: Cluster, resource: ConfigResource, changes: readonly ConfigChange[]): Promise<void> {
  const { error }: Outcome = await alterConfigs(cluster, resource, changes);
  if (error !== undefined) throw error;
}

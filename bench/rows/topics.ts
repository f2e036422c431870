/**
 * Creates benchmark topics with unique names, so that rounds on the same cluster do not collide.
 */
import type { NewTopic } from '@jackdaw/client';
import type { BenchCluster } from '../cluster/bench-cluster.ts';

/** Removes a deleted topic's files quickly, to free disk space for the next topic. */
const fastDeleteConfig = { 'file.delete.delay.ms': '1000' };

let created = 0;

/** Creates a uniquely named topic and waits until all of its replicas are in sync. */
export async function freshTopic(
  cluster: BenchCluster,
  shape: { readonly name: string; readonly partitions: number; readonly configs?: Readonly<Record<string, string>> },
): Promise<string> {
  const name = uniqueName(shape.name);
  await cluster.createTopics([newTopic(cluster, { ...shape, name })]);
  return name;
}

/** Like `freshTopic`, but each partition has a single replica, on broker 1. */
export async function freshTopicOnFirstBroker(
  cluster: BenchCluster,
  shape: { readonly name: string; readonly partitions: number },
): Promise<string> {
  const name = uniqueName(shape.name);
  const assignments = Array.from({ length: shape.partitions }, () => [1]);
  await cluster.createTopics([{ name, assignments, configs: fastDeleteConfig }]);
  return name;
}

export function uniqueName(base: string): string {
  created++;
  return `${base}-${created}`;
}

export function newTopic(
  cluster: BenchCluster,
  shape: { readonly name: string; readonly partitions: number; readonly configs?: Readonly<Record<string, string>> },
): NewTopic {
  const { name, partitions, configs = {} } = shape;
  return {
    name,
    partitions,
    replicationFactor: Math.min(3, cluster.brokers.length),
    configs: { ...fastDeleteConfig, ...configs },
  };
}

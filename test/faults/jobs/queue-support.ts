/** What the phases of the jobs test share. */
import { fetchShareOffsets } from '@jackdaw/client';
import { Queue, type CreateOptions } from '@jackdaw/queue';
import type { FaultCluster } from '../cluster.ts';

export const partitionCount = 6;
export const timeoutMs = 90_000;

export async function createQueue<Data>(cluster: FaultCluster, name: string, options: CreateOptions = {}): Promise<Queue<Data>> {
  const queue = new Queue<Data>(name, { brokers: cluster.bootstrap });
  await queue.create({ partitions: partitionCount, ...options });
  await cluster.waitForIsrFull(name, timeoutMs);
  return queue;
}

/** Waits until the queue can survive the next fault. */
export async function waitForRecovery(cluster: FaultCluster, name: string): Promise<void> {
  for (const topic of [name, `${name}.schedule`, '__share_group_state']) await cluster.waitForIsrFull(topic, timeoutMs);
}

export async function hasNoLag(cluster: FaultCluster, name: string): Promise<boolean> {
  const offsets = await fetchShareOffsets(await cluster.client(), name);
  return offsets.length === partitionCount && offsets.every(({ lag }) => lag === 0);
}

/**
 * Dead-letter handling for the `queue` row. Workers reject some jobs, and each of those must end up in the dead-letter topic.
 */
import { Consumer, createTopics, listOffsets, type Cluster } from '@jackdaw/client';
import type { FaultCluster } from '../cluster.ts';

const topic = 'dlq.jobs';
const pollMs = 1_000;
const rejectedEvery = 97;

export const deadLetterConfig = { key: 'errors.deadletterqueue.topic.name', operation: 'set', value: topic } as const;

/** Whether workers reject the job at this offset. */
export function isRejected(offset: number): boolean {
  return offset % rejectedEvery === 0;
}

export async function createDeadLetterTopic(cluster: FaultCluster): Promise<void> {
  const configs = cluster.keepingRecords({ 'errors.deadletterqueue.group.enable': 'true', 'min.insync.replicas': '2' });
  const [created] = await createTopics(await cluster.client(), [{ name: topic, partitions: 3, replicationFactor: 3, configs }]);
  if (created?.error !== undefined && created.error !== null) throw created.error;
}

/** Counts the dead-letter records for each job, keyed by `partition:offset`. */
export async function deadLetters(client: Cluster): Promise<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  const consumer = new Consumer(client, { autoOffsetReset: 'none' });
  try {
    const topicPartitions = [0, 1, 2].map((partition) => ({ topic, partition }));
    const ends = await listOffsets(
      client,
      topicPartitions.map((topicPartition) => ({ ...topicPartition, at: 'latest' as const })),
    );
    consumer.assign(topicPartitions.map((topicPartition) => ({ ...topicPartition, start: 'earliest' as const })));
    while (ends.some(({ partition, offset }) => (consumer.position(topic, partition) ?? 0) < offset)) {
      for (const { headers } of await consumer.poll(pollMs)) {
        const texts = new Map(headers.map(({ key, value }) => [key, Buffer.from(value ?? []).toString()]));
        const job = `${texts.get('__dlq.errors.partition')}:${texts.get('__dlq.errors.offset')}`;
        counts.set(job, (counts.get(job) ?? 0) + 1);
      }
    }
  } finally {
    await consumer.close();
  }
  return counts;
}

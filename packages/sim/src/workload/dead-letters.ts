/**
 * Checks the share group's dead-letter topic against what the group's workers did (KIP-1191).
 *
 * - If no worker accepted a record, and a broker confirmed its rejection or its final release, the record must be
 *   dead-lettered.
 * - No other record may be dead-lettered.
 * - No record may be dead-lettered twice, unless the leader of its partition has changed.
 *
 * The check runs after all workers have left. Dead-letter records that were pending when a leader failed must therefore be
 * written without any further requests from workers.
 */
import { Consumer, createTopics, listOffsets, partitionKey, type Cluster, type ConsumedRecord } from '@jackdaw/client';
import { keepingRecords } from '../cluster/topic-defaults.ts';
import type { SimClient } from '../node/sim-client.ts';
import type { WorkloadContext } from './context.ts';
import { leadershipOf } from './leaders.ts';
import type { ShareBook } from './share-book.ts';

export const deadLetterTopic = 'dlq.the-share-group';
const partitions = 2;
const pollMs = 500;
const pollIntervalMs = 200;

/** The group config that enables the dead-letter topic. */
export const deadLetterConfigs = { 'errors.deadletterqueue.topic.name': deadLetterTopic };

export async function createDeadLetterTopic({ cluster }: WorkloadContext, connection: Cluster): Promise<void> {
  const configs = keepingRecords(cluster.plan.settings, {
    'min.insync.replicas': '2',
    'errors.deadletterqueue.group.enable': 'true',
  });
  if (cluster.image?.topicByName(deadLetterTopic) === null) {
    await createTopics(connection, [{ name: deadLetterTopic, partitions, replicationFactor: 3, configs }]);
  }
}

/** Waits for all required dead-letter records, and then checks that there are no unexpected ones. */
export async function expectDeadLetters(
  context: WorkloadContext,
  { name: process, ...client }: Pick<SimClient, 'name' | 'sleep'>,
  { connection, book }: { readonly connection: Cluster; readonly book: ShareBook },
): Promise<void> {
  for (;;) {
    const deadLetters = await readDeadLetters(context, connection, process);
    const missing = book.requiredDeadLetters().filter((record) => !deadLetters.has(record));
    if (missing.length === 0) {
      for (const [record, count] of deadLetters) {
        const error = problemOf(context, { record, count, book });
        if (error !== null) context.recorder.add({ op: 'unexpected', process, error });
      }
      return;
    }
    if (context.cluster.world.network.isHealed) context.cluster.note(process, `dead letters missing: ${missing.join()}`);
    await client.sleep(pollIntervalMs);
  }
}

function problemOf(
  context: WorkloadContext,
  { record, count, book }: { readonly record: string; readonly count: number; readonly book: ShareBook },
): string | null {
  if (!book.mayHaveDeadLetter(record)) return `${record} has a dead letter, but it was never rejected or archived`;
  const about = context.partitions.find(({ key }) => record.startsWith(`${key} `));
  const epoch = about === undefined ? -1 : (leadershipOf(context.cluster, about.topic, about.partition)?.epoch ?? -1);
  return count > 1 && epoch === 0 ? `${record} has ${count} dead letters, and always the same leader` : null;
}

/** Reads the dead-letter topic, and counts the dead-letter records for each source record. */
async function readDeadLetters(
  context: WorkloadContext,
  connection: Cluster,
  process: string,
): Promise<ReadonlyMap<string, number>> {
  const deadLetters = new Map<string, number>();
  const consumer = new Consumer(connection, { autoOffsetReset: 'none', maxWaitMs: pollMs });
  try {
    const topicPartitions = Array.from({ length: partitions }, (_, partition) => ({ topic: deadLetterTopic, partition }));
    const ends = await listOffsets(
      connection,
      topicPartitions.map((topicPartition) => ({ ...topicPartition, at: 'latest' as const })),
    );
    consumer.assign(topicPartitions.map((topicPartition) => ({ ...topicPartition, start: 'earliest' as const })));
    while (ends.some(({ partition, offset }) => (consumer.position(deadLetterTopic, partition) ?? 0) < offset)) {
      for (const { headers } of await consumer.poll(pollMs)) {
        const of = (name: string): string => headerOf(headers, `__dlq.errors.${name}`);
        const record = `${partitionKey(of('topic'), Number(of('partition')))} ${of('offset')}`;
        deadLetters.set(record, (deadLetters.get(record) ?? 0) + 1);
      }
    }
  } catch (error) {
    context.recordError(process, error, 'read dead letters');
  } finally {
    await consumer.close();
  }
  return deadLetters;
}

function headerOf(headers: ConsumedRecord['headers'], name: string): string {
  return Buffer.from(headers.find(({ key }) => key === name)?.value ?? []).toString();
}

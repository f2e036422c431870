/**
 * Frees the ids of removed jobs in a queue's schedule topic, which remembers those of all jobs that were added with a delay. The
 * leaders of the job topic free theirs by themselves.
 */
import { limitTable, utf8Encode } from '@jackdaw/base';
import { dedupIdHeader, ErrorCode } from '@jackdaw/protocol';
import { describeIds } from '../admin/describe-ids.ts';
import { listOffsets } from '../admin/offsets.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import { partitionForKey } from '../murmur2.ts';
import type { SendRecord } from '../redrive/redrive.ts';

export interface RemovedJob {
  readonly id: string;
  readonly key: string | null;
  /** Set if the job was removed from the schedule topic. */
  readonly partition?: number | undefined;
}

/** A schedule topic takes a null value only as a cancellation. This name matches no job, so the record only releases the id. */
const noJob = { key: 'deliver-id', value: 'jackdaw-release' };
const maxConcurrentJobs = 5_000;
const denials: ReadonlySet<number> = new Set([ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.CLUSTER_AUTHORIZATION_FAILED]);

/** False if the topic has no id window, or no job was ever added with a delay. */
export async function mayHoldIds(cluster: Cluster, { name: topic, partitions }: TopicMetadata): Promise<boolean> {
  const { windowMs } = await cluster.retrying(() => describeIds(cluster, topic), { what: `check the id window of ${topic}` });
  if (windowMs === 0) return false;
  const ends = await listOffsets(
    cluster,
    partitions.map(({ partition }) => ({ topic, partition, at: 'latest' })),
  );
  return ends.some(({ offset }) => offset !== 0);
}

export async function releaseIds(
  { name: topic, partitions }: TopicMetadata,
  jobs: readonly RemovedJob[],
  send: SendRecord,
): Promise<void> {
  const hash = (text: string): number => partitionForKey(utf8Encode(text), partitions.length);
  const release = ({ id, key, partition: own }: RemovedJob): Promise<unknown>[] => {
    if (id.length > limitTable.deliverIdLength.value) return [];
    const headers = [noJob, { key: dedupIdHeader, value: id }];
    const holders = new Set([hash(id), hash(key ?? id), own ?? hash(id)]);
    return Array.from(holders, (partition) => send({ topic, partition, key, value: null, headers }));
  };
  for (let first = 0; first < jobs.length; first += maxConcurrentJobs)
    await Promise.all(jobs.slice(first, first + maxConcurrentJobs).flatMap(release));
}

/** Removing a waiting job needs no access to the schedule topic, so the lack of it must not fail the call. */
export function ignoreDenial(error: unknown): null {
  if (error instanceof KafkaError && denials.has(error.code)) return null;
  throw error;
}

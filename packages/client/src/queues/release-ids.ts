/**
 * Frees the ids of removed jobs in a queue's schedule topic, which remembers those of all jobs that were added with a delay. The
 * leaders of the job topic free theirs by themselves.
 */
import { limitTable, utf8Encode } from '@jackdaw/base';
import { broadcastHeader, dedupIdHeader, ErrorCode, type JobIdScope } from '@jackdaw/protocol';
import { describeIds, type IdRules } from '../admin/describe-ids.ts';
import { listOffsets } from '../admin/offsets.ts';
import type { ScheduledRecord } from '../admin/schedules.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import { partitionForKey } from '../murmur2.ts';
import { headerText } from '../redrive/dead-letter.ts';
import type { SendRecord } from '../redrive/redrive.ts';
import { readRanges, type JobTopic } from './job-store.ts';

export interface RemovedJob {
  readonly id: string;
  /** Null if the job has no key, or its key is unknown. */
  readonly key: string | null;
  /** Set if the job was removed from the schedule topic. */
  readonly partition?: number | undefined;
}

/** A queue's schedule topic that may hold ids. */
export interface IdHolder {
  readonly topic: TopicMetadata;
  readonly scope: JobIdScope;
}

/** A schedule topic takes a null value only as a cancellation. This name matches no job, so the record only releases the id. */
const noJob = { key: 'deliver-id', value: 'jackdaw-release' };
const maxConcurrentRecords = 10_000;
/** A user who may write to no topic is already denied a producer id, with the cluster's error. */
const denials: ReadonlySet<number> = new Set([ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.CLUSTER_AUTHORIZATION_FAILED]);

export function isWriteDenial(error: unknown): boolean {
  return error instanceof KafkaError && denials.has(error.code);
}

/** Returns null if the topic has no id window, or no job was ever added with a delay. */
export async function findIdHolder(cluster: Cluster, metadata: TopicMetadata): Promise<IdHolder | null> {
  const { name: topic, partitions } = metadata;
  const { windowMs, jobIdScope: scope } = await idRulesOf(cluster, topic);
  if (windowMs === 0) return null;
  const ends = await listOffsets(
    cluster,
    partitions.map(({ partition }) => ({ topic, partition, at: 'latest' })),
  );
  return ends.some(({ offset }) => offset !== 0) ? { topic: metadata, scope } : null;
}

/** Returns the job whose id is released when this record is dropped, if there is one. The listing does not have its key. */
export function toRemovedJob({ deliverId: id, repeat, partition }: ScheduledRecord): RemovedJob | null {
  return id === null || repeat !== null ? null : { id, key: null, partition };
}

export async function releaseIds(
  { topic: { name: topic, partitions }, scope }: IdHolder,
  jobs: readonly RemovedJob[],
  send: SendRecord,
): Promise<void> {
  const hash = (text: string): number => partitionForKey(utf8Encode(text), partitions.length);
  const release = ({ id, key, partition: own }: RemovedJob): Promise<unknown>[] => {
    if (id.length > limitTable.deliverIdLength.value) return [];
    const headers = [noJob, { key: dedupIdHeader, value: id }, broadcastHeader];
    // The job may have replaced those of other keys, whose ids are still taken in the partitions of these keys.
    const mayBeAnywhere = scope === 'key' ? key === null : scope !== 'queue';
    const holders = new Set(
      mayBeAnywhere ? partitions.map(({ partition }) => partition) : [hash(id), hash(key ?? id), own ?? hash(id)],
    );
    return Array.from(holders, (partition) => send({ topic, partition, key, value: null, headers }));
  };
  const maxConcurrentJobs = Math.ceil(maxConcurrentRecords / (scope === 'queue' ? 2 : partitions.length));
  for (let first = 0; first < jobs.length; first += maxConcurrentJobs)
    await Promise.all(jobs.slice(first, first + maxConcurrentJobs).flatMap(release));
}

/** Returns those of the ids that the schedule topic still holds, according to its log. */
export async function findHeldIds(source: JobTopic, ids: ReadonlySet<string>): Promise<Set<string>> {
  const { cluster } = source.reader;
  const { name: topic, partitions } = source.topic;
  const { windowMs } = await idRulesOf(cluster, topic);
  const timestamp = Math.max(Math.floor(cluster.options.platform.clock.wallMs() - windowMs), 0);
  const held = new Set<string>();
  for (const { partition } of partitions) {
    const [start] = await listOffsets(cluster, [{ topic, partition, at: { timestamp } }]);
    const [end] = await listOffsets(cluster, [{ topic, partition, at: 'latest' }], { isolationLevel: 'read_committed' });
    if (start === undefined || end === undefined || start.offset < 0) continue;
    const isHeld = new Map<string, boolean>();
    for await (const page of readRanges(source, partition, [{ from: start.offset, to: end.offset }], () => true)) {
      for (const [{ headers, value }] of page) {
        const id = headerText(headers, dedupIdHeader);
        if (id !== null && ids.has(id)) isHeld.set(id, value !== null);
      }
    }
    for (const [id, isStillHeld] of isHeld) if (isStillHeld) held.add(id);
  }
  return held;
}

export function unfreedIdsError(topic: string, ids: ReadonlySet<string>): KafkaError {
  const [first] = ids;
  const more = ids.size > 1 ? ` and ${ids.size - 1} more` : '';
  const message =
    `the removal has succeeded, but ${topic} may still hold the id "${first}"${more}, so adding a delayed job with it can do ` +
    `nothing until the id window ends. Freeing an id needs WRITE on ${topic}; with that ACL, call cancel with the id`;
  return new KafkaError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, message);
}

export function idRulesOf(cluster: Cluster, topic: string): Promise<IdRules> {
  return cluster.retrying(() => describeIds(cluster, topic), { what: `check the id window of ${topic}` });
}

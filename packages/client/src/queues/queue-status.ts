/**
 * Collects a queue's counts and its state. Each has its own source, so one that cannot be read leaves the others intact.
 */
import { ErrorCode, queueNames, redriveLogOf } from '@jackdaw/protocol';
import { describeConfigs } from '../admin/configs.ts';
import { countSchedules, type ScheduleCounts } from '../admin/count-schedules.ts';
import { findTopic } from '../admin/find-topic.ts';
import { listGroups } from '../admin/groups.ts';
import { describeShareBacklog } from '../admin/share-backlog.ts';
import { describeShareGroup } from '../admin/share-groups.ts';
import { listTopics } from '../admin/topics.ts';
import type { Cluster } from '../cluster.ts';
import { ConnectionError, KafkaError, TimeoutError, UnsupportedError } from '../errors.ts';
import { maxDecompressedBytes } from '../fetched-batches.ts';
import type { TopicMetadata } from '../metadata.ts';
import { DeadLetterTopic } from '../redrive/dead-letter-topic.ts';
import type { PageReaderOptions } from '../redrive/page-reader.ts';
import type { QueueSupport } from './create-queue.ts';
import { findQueues } from './find-queues.ts';
import { findMissingTopics } from './missing-topics.ts';
import { unknownQueue } from './queue-error.ts';
import { orderKey, pausedKey } from './queue-plan.ts';

export type CountName = 'waiting' | 'inFlight' | 'delayed' | 'repeating' | 'dead' | 'lag' | 'workers';
export type FlagName = 'paused' | 'ordered';

export interface UnknownCounts {
  readonly counts: readonly (CountName | FlagName)[];
  readonly reason: string;
  /** False if the cluster works, but does not support these counts, or if only the flags are hidden by ACLs. */
  readonly isFailure: boolean;
}

/** A queue's job counts. A count is null if it is unknown. The lag is the sum of the waiting and the in-flight jobs. */
export interface QueueStatus extends Readonly<Record<CountName, number | null>>, Readonly<Record<FlagName, boolean | null>> {
  readonly name: string;
  readonly unknown: readonly UnknownCounts[];
  /** Present if some of the queue's topics do not exist. */
  readonly missingTopics?: readonly string[];
}

/**
 * Lists the topics that look like a queue's job topic: they have a matching dead-letter topic, schedule topic or share group. One
 * of the three is enough, because ACLs may hide the others.
 */
export async function listQueues(cluster: Cluster): Promise<string[]> {
  const topics = new Set((await listTopics(cluster)).map(({ name }) => name));
  const listed = await listGroups(cluster, { onSilent: () => undefined });
  const shareGroups = new Set(listed.filter(({ type }) => type.toLowerCase() === 'share').map(({ groupId }) => groupId));
  const candidates = [...topics].filter((name) => {
    const { deadLetterTopic, scheduleTopic, groupId } = queueNames(name);
    return topics.has(deadLetterTopic) || topics.has(scheduleTopic) || shareGroups.has(groupId);
  });
  return await filterQueues(cluster, candidates);
}

/** Leaves out the names that are known not to be queues. */
export async function filterQueues(cluster: Cluster, candidates: readonly string[]): Promise<string[]> {
  const verdicts = await findQueues(cluster.probing(), candidates);
  return candidates.filter((_, i) => verdicts[i] !== false);
}

export async function describeQueue(
  cluster: Cluster,
  name: string,
  support: QueueSupport,
  readerOptions: PageReaderOptions = { maxBatchBytes: maxDecompressedBytes },
): Promise<QueueStatus> {
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(name);
  const jobs = await findTopic(cluster, topic);
  if (jobs === null) throw unknownQueue(name);
  const unknown: UnknownCounts[] = [];
  const orUnknown = <T>(counts: UnknownCounts['counts'], pending: Promise<T>): Promise<T | null> =>
    pending.catch((error: unknown) => {
      if (!(error instanceof Error) || !isClusterError(error)) throw error;
      const areFlagsHidden = counts.includes('paused') && error instanceof KafkaError && !error.isRetriable;
      unknown.push({ counts, reason: error.message, isFailure: !(error instanceof UnsupportedError) && !areFlagsHidden });
      return null;
    });
  const [backlog, scheduled, dead, group, flags, missingTopics] = await Promise.all([
    countBacklog(cluster, groupId, jobs),
    orUnknown(['delayed', 'repeating'], countScheduled(cluster, scheduleTopic, support)),
    orUnknown(['dead'], countDead(cluster, deadLetterTopic, readerOptions)),
    orUnknown(
      ['workers'],
      describeShareGroup(cluster, groupId).then((described) => ({ members: described?.members ?? [] })),
    ),
    orUnknown(['paused', 'ordered'], readFlags(cluster, groupId, support)),
    // If the cluster fails to respond, the counts already report that.
    findMissingTopics(cluster, name).catch((error: unknown): string[] => {
      if (error instanceof Error && isClusterError(error)) return [];
      throw error;
    }),
  ]);
  const { lag, inFlight } = backlog;
  return {
    name,
    waiting: lag === null || inFlight === null ? null : lag - inFlight,
    inFlight,
    delayed: scheduled?.pending ?? null,
    repeating: scheduled?.repeating ?? null,
    dead,
    lag,
    workers: group?.members.length ?? null,
    paused: flags?.paused ?? null,
    ordered: flags?.ordered ?? null,
    unknown: [...backlog.unknown, ...unknown],
    ...(missingTopics.length > 0 && { missingTopics }),
  };
}

/** False for a bug, which must not be reported as an unknown count. */
function isClusterError(error: Error): boolean {
  return [KafkaError, ConnectionError, TimeoutError, UnsupportedError, RangeError].some((one) => error instanceof one);
}

async function readFlags(cluster: Cluster, groupId: string, support: QueueSupport): Promise<Record<FlagName, boolean>> {
  if (!support.isJackdaw) return { paused: false, ordered: false };
  const [described] = await describeConfigs(cluster.probing(), [{ type: 'group', name: groupId }], {
    keys: [pausedKey, orderKey],
  });
  if (described?.error !== undefined) throw described.error;
  const valueOf = (key: string): string | undefined => described?.entries.find(({ name }) => name === key)?.value?.toLowerCase();
  return { paused: valueOf(pausedKey) === 'true', ordered: valueOf(orderKey) === 'key' };
}

async function countBacklog(
  cluster: Cluster,
  groupId: string,
  { name: topic, partitions }: TopicMetadata,
): Promise<Pick<QueueStatus, 'lag' | 'inFlight' | 'unknown'>> {
  const backlog = await describeShareBacklog(
    cluster,
    groupId,
    partitions.map(({ partition }) => ({ topic, partition })),
  );
  const lag = sumOf(backlog.map((one) => one.lag));
  const inFlight = sumOf(backlog.map((one) => one.acquired));
  if (inFlight !== null) return { lag, inFlight, unknown: [] };
  const failed = backlog.find(({ error }) => error !== null);
  const alsoLag = lag === null ? ', or the lag before a worker has fetched' : '';
  const unsupported = `the brokers do not report acquired records${alsoLag}`;
  const reason = failed === undefined ? unsupported : `${topic}-${failed.partition}: ${failed.error}`;
  const counts: CountName[] = lag === null ? ['waiting', 'inFlight', 'lag'] : ['waiting', 'inFlight'];
  return { lag, inFlight, unknown: [{ counts, reason, isFailure: failed !== undefined }] };
}

async function countScheduled(cluster: Cluster, name: string, { isJackdaw }: QueueSupport): Promise<ScheduleCounts> {
  if (!isJackdaw) throw new UnsupportedError('Apache Kafka has no schedule topics');
  const topic = await findTopic(cluster, name);
  return topic === null ? { pending: 0, repeating: 0 } : await countSchedules(cluster, expectLeaders(topic));
}

async function countDead(cluster: Cluster, name: string, readerOptions: PageReaderOptions): Promise<number> {
  for (const topic of await Promise.all([name, redriveLogOf(name)].map((one) => findTopic(cluster, one)))) {
    if (topic !== null) expectLeaders(topic);
  }
  return (await DeadLetterTopic.open(cluster, name, readerOptions)).count;
}

/** Fails at once for an offline partition, which the client would retry until its deadline. */
function expectLeaders(topic: TopicMetadata): TopicMetadata {
  const offline = topic.partitions.find(({ leaderId }) => leaderId < 0);
  if (offline === undefined) return topic;
  throw new KafkaError(ErrorCode.LEADER_NOT_AVAILABLE, `partition ${topic.name}-${offline.partition} has no leader`);
}

function sumOf(counts: readonly (number | null)[]): number | null {
  return counts.reduce((sum, count) => (sum === null || count === null ? null : sum + count), 0);
}

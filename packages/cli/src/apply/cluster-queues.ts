/** Finds the queues among the topics, and derives the options that would create each of them. */
import { describeConfigs, orderKey, rateIntervalKey, rateLimitKey, type Cluster, type QueueOptions } from '@jackdaw/client';
import {
  deadLetterTopicKey,
  dedupUntilFinishedKey,
  dedupWindowKey,
  queueKindOf,
  queueNames,
  queueRoleKey,
} from '@jackdaw/protocol';
import type { ClusterTopic, ClusterTopics } from './cluster-topics.ts';
import { topicsOfQueue } from './topic-owners.ts';

export interface ClusterQueue {
  readonly name: string;
  /** The queue's topics that exist and are visible. */
  readonly topics: readonly ClusterTopic[];
  readonly groupOverrides: ReadonlyMap<string, string>;
  /** An option is undefined if none of its configs is set. */
  readonly options: QueueOptions;
  /** Why some of the configs are unknown. */
  readonly error: Error | undefined;
}

export type ClusterQueues = ReadonlyMap<string, ClusterQueue>;

export async function readQueues(cluster: Cluster, topics: ClusterTopics): Promise<ClusterQueues> {
  const isMarked = ({ name, overrides }: ClusterTopic): boolean =>
    queueKindOf(name, { role: overrides.get(queueRoleKey) }) === 'queue';
  const candidates = [...topics.values()].filter(
    (topic) => isMarked(topic) || topicsOfQueue(topic.name).every((name) => topics.has(name) || name.endsWith('.schedule')),
  );
  const resources = candidates.map(({ name }) => ({ type: 'group' as const, name: queueNames(name).groupId }));
  const groups = await describeConfigs(cluster.probing(), resources);
  const queues = new Map<string, ClusterQueue>();
  for (const [i, jobs] of candidates.entries()) {
    const { name } = jobs;
    const { entries = [], error } = groups[i] ?? {};
    const group = new Map(entries.filter(({ source }) => source === 'group').map((entry) => [entry.name, entry.value ?? '']));
    const isQueue = isMarked(jobs) || queueKindOf(name, { deadLetterTopic: group.get(deadLetterTopicKey) }) !== 'none';
    if (!isQueue && error === undefined) continue;
    const parts = topicsOfQueue(name).flatMap((part) => topics.get(part) ?? []);
    queues.set(name, {
      name,
      topics: parts,
      groupOverrides: group,
      options: optionsOf(jobs, topics.get(queueNames(name).deadLetterTopic), group),
      error: error ?? parts.find((part) => part.error !== undefined)?.error,
    });
  }
  return queues;
}

function optionsOf(jobs: ClusterTopic, deadLetters: ClusterTopic | undefined, group: ReadonlyMap<string, string>): QueueOptions {
  const numberOf = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));
  const equals = (text: string | undefined, value: string): boolean | undefined =>
    text === undefined ? undefined : text === value;
  const max = numberOf(group.get(rateLimitKey));
  const perMs = numberOf(group.get(rateIntervalKey)) ?? 1_000;
  return {
    partitions: jobs.partitions,
    replicationFactor: jobs.replicationFactor,
    attempts: numberOf(group.get('share.delivery.count.limit')),
    backoffMs: numberOf(group.get('share.release.backoff.ms')),
    maxBackoffMs: numberOf(group.get('share.release.backoff.max.ms')),
    lockMs: numberOf(group.get('share.record.lock.duration.ms')),
    retentionMs: numberOf(jobs.overrides.get('retention.ms')),
    deadLetterRetentionMs: numberOf(deadLetters?.overrides.get('retention.ms')),
    isOrdered: equals(group.get(orderKey), 'key'),
    idWindowMs: numberOf(jobs.overrides.get(dedupWindowKey)),
    isUniqueUntilFinished: equals(jobs.overrides.get(dedupUntilFinishedKey), 'true'),
    rateLimit: max === undefined ? undefined : max === 0 ? null : { max, perMs },
  };
}

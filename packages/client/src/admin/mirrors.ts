/**
 * Admin functions for mirrors, which copy topics from another cluster. A mirror's settings are the configs of a
 * Jackdaw-specific resource type.
 */
import { abridged, grouped } from '@jackdaw/base';
import { apis, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';
import { describeConfigs, listConfigResources } from './configs.ts';
import { listTopics } from './topics.ts';

/** The progress of one mirrored partition, as reported by its leader. */
export interface MirroredPartition extends TopicPartition {
  readonly logEndOffset: number;
  /** -1 until the source cluster has reported it. */
  readonly sourceEndOffset: number;
  /** The timestamp of the last copied record, or -1 if there is none. */
  readonly timestamp: number;
  /** True once copying has ended. The topic becomes writable when all of its partitions are finished. */
  readonly isFinished: boolean;
  /** The error that currently prevents copying, or null. */
  readonly problem: string | null;
}

const denied = ErrorCode.TOPIC_AUTHORIZATION_FAILED;

export function listMirrors(cluster: Cluster): Promise<string[]> {
  return listConfigResources(cluster, 'mirror');
}

export interface ProgressQuery {
  /** Defaults to all topics of all mirrors. */
  readonly topics?: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
  readonly onSilent?: OnUnreachable;
}

/** Returns the progress of mirrored partitions. Leaderless partitions are omitted. */
export async function mirroredPartitions(
  cluster: Cluster,
  { topics, onSilent }: ProgressQuery = {},
): Promise<MirroredPartition[]> {
  const requested = topics?.map(({ topic, partitions }) => ({ topic, partitions: [...partitions] })) ?? null;
  await cluster.fetchMetadata([]);
  const ask = async (nodeId: number): Promise<MirroredPartition[]> => {
    const body = await cluster.callNode(nodeId, apis.describeLogDirs, { topics: requested, wantsMirrors: true });
    expectSuccess(body.errorCode);
    return body.results.flatMap((directory) =>
      directory.topics.flatMap(({ name: topic, partitions }) =>
        partitions.flatMap(({ partitionIndex: partition, mirror }) => (mirror === null ? [] : [{ topic, partition, ...mirror }])),
      ),
    );
  };
  const responses = await askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'progress of mirrors', onSilent });
  return [...responses.values()]
    .flat()
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

export interface MirroredTopic {
  readonly topic: string;
  readonly mirror: string;
  readonly state: string;
  readonly partitions: readonly MirroredPartition[];
  /** The topic's partition count. `partitions` is shorter if some have no leader. */
  readonly partitionCount: number;
}

/**
 * Lists a mirror's topics, or those of all mirrors if `mirror` is null. `only` restricts the list to these names.
 * Rejects with TOPIC_AUTHORIZATION_FAILED rather than omit a mirrored topic that the user may not describe.
 */
export async function mirroredTopics(
  cluster: Cluster,
  mirror: string | null,
  only?: readonly string[],
): Promise<MirroredTopic[]> {
  const requestedTopics = only === undefined ? null : new Set(only);
  const isWanted = (name: string): boolean => requestedTopics?.has(name) ?? true;
  const topics = (await listTopics(cluster)).filter(({ name }) => isWanted(name));
  const resources = topics.map(({ name }) => ({ type: 'topic' as const, name }));
  const configs = await describeConfigs(cluster, resources, { keys: ['mirror.name', 'mirror.topic.state'] });
  // Brokers report the progress of every mirrored topic, whatever the user's ACLs on it.
  const progress = grouped(await mirroredPartitions(cluster), (one) => one.topic);
  const listed = new Set(topics.map(({ name }) => name));
  const unlisted = [...progress.keys()].filter((name) => isWanted(name) && !listed.has(name));
  expectNoneDenied([
    ...(await deniedAmong(cluster, unlisted)),
    ...configs.filter(({ name, error }) => progress.has(name) && error?.code === denied).map(({ name }) => name),
  ]);
  return topics.flatMap(({ name: topic, partitions }, i) => {
    const valueOf = (key: string): string => configs[i]?.entries.find(({ name }) => name === key)?.value ?? '';
    const owner = valueOf('mirror.name');
    if (owner === '' || (mirror !== null && owner !== mirror)) return [];
    const topicProgress = progress.get(topic) ?? [];
    const state = valueOf('mirror.topic.state');
    return [
      {
        topic,
        mirror: owner,
        state: state === '' ? 'mirroring' : state,
        partitions: topicProgress,
        partitionCount: partitions.length,
      },
    ];
  });
}

/**
 * Returns those of the topics that the user is not authorized to describe. It asks for them by name, because a topic can also be
 * missing from a listing for having just been created or deleted.
 */
async function deniedAmong(cluster: Cluster, names: readonly string[]): Promise<string[]> {
  if (names.length === 0) return [];
  const draft = { topics: names.map((name) => ({ name, topicId: zeroUuid })), allowAutoTopicCreation: false };
  const { topics } = await cluster.retrying(() => cluster.callAny(apis.metadata, draft), { what: 'describe mirrored topics' });
  return topics.flatMap(({ name, errorCode }) => (errorCode === denied && name !== null ? [name] : []));
}

function expectNoneDenied(names: readonly string[]): void {
  if (names.length === 0) return;
  const shown = abridged(names);
  throw new KafkaError(denied, `DESCRIBE and DESCRIBE_CONFIGS are required on every mirrored topic, but are missing on ${shown}`);
}

/** Returns the mirror's lag in offsets, or null until it is known for every partition. */
export function mirrorLag({ partitions, partitionCount }: MirroredTopic): number | null {
  if (partitions.length < partitionCount || partitions.some(({ sourceEndOffset }) => sourceEndOffset < 0)) return null;
  return partitions.reduce((sum, { logEndOffset, sourceEndOffset }) => sum + Math.max(0, sourceEndOffset - logEndOffset), 0);
}

export function problemOf({ partitions }: MirroredTopic): string | null {
  const failed = partitions.find(({ problem }) => problem !== null);
  return failed === undefined ? null : `partition ${failed.partition}: ${failed.problem}`;
}

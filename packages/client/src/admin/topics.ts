/**
 * Admin functions to create, delete and describe topics, add partitions and delete records.
 */
import { ErrorCode, zeroUuid, type DescribeTopicPartitionsResponse } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { errorText } from '../error-texts.ts';
import { expectSuccess, KafkaError, UnsupportedError } from '../errors.ts';
import type { ClusterMetadata, PartitionMetadata, TopicMetadata } from '../metadata.ts';
import type { TopicPartition } from '../records.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

export interface NewTopic {
  readonly name: string;
  /** −1 or absent: the broker's default. */
  readonly partitions?: number;
  /** −1 or absent: the broker's default. */
  readonly replicationFactor?: number;
  /** The replicas of each partition. Overrides `partitions` and `replicationFactor`. */
  readonly assignments?: readonly (readonly number[])[];
  readonly configs?: ReadonlyMap<string, string> | Readonly<Record<string, string>>;
}

export interface CreatedTopic extends Outcome {
  readonly topicId: string;
  /** -1 if the broker does not report it. */
  readonly partitions: number;
  readonly replicationFactor: number;
}

export interface ChangeOptions {
  readonly validateOnly?: boolean;
  /** The timeout that is sent to the broker. Defaults to the client's request timeout. */
  readonly timeoutMs?: number;
}

export async function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  options: ChangeOptions = {},
): Promise<CreatedTopic[]> {
  const timeoutMs = options.timeoutMs ?? cluster.options.requestTimeoutMs;
  const draft = { topics: topics.map(toCreatableTopic), timeoutMs, validateOnly: options.validateOnly ?? false };
  return cluster.retrying(
    async () => {
      const body = await cluster.callController(apis.createTopics, draft, {
        timeoutMs: timeoutMs + 5_000,
      });
      expectNoRetriable(body.topics.filter((topic) => topic.errorCode === ErrorCode.NOT_CONTROLLER));
      return body.topics.map((topic) => ({
        ...outcomeOf(topic.name, topic.errorCode, topic.errorMessage),
        topicId: topic.topicId,
        partitions: topic.numPartitions,
        replicationFactor: topic.replicationFactor,
      }));
    },
    { what: 'create topics' },
  );
}

/**
 * Returns −1 if the brokers would give the topic this many replicas by default, and otherwise the count. A topic that is modeled
 * on another one then still grows with the cluster.
 */
export async function factorUnlessDefault(cluster: Cluster, name: string, replicaCount: number): Promise<number> {
  const [validated] = await createTopics(cluster, [{ name, partitions: 1 }], { validateOnly: true });
  return validated?.replicationFactor === replicaCount ? -1 : replicaCount;
}

/** Returns the effective configs that the topic would have. Returns null if it is invalid, or the user may not read them. */
export async function previewTopicConfigs(cluster: Cluster, topic: NewTopic): Promise<Map<string, string> | null> {
  const draft = { topics: [toCreatableTopic(topic)], timeoutMs: cluster.options.requestTimeoutMs, validateOnly: true };
  const { topics } = await cluster.retrying(() => cluster.callController(apis.createTopics, draft), { what: 'validate a topic' });
  const configs = topics[0]?.configs ?? [];
  return configs.length === 0 ? null : new Map(configs.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));
}

function toCreatableTopic(topic: NewTopic): {
  name: string;
  numPartitions: number;
  replicationFactor: number;
  assignments: { partitionIndex: number; brokerIds: number[] }[];
  configs: { name: string; value: string }[];
} {
  const assignments = (topic.assignments ?? []).map((brokerIds, partitionIndex) => ({
    partitionIndex,
    brokerIds: [...brokerIds],
  }));
  const isAssigned = assignments.length > 0;
  const configs: [string, string][] = isMap(topic.configs) ? [...topic.configs] : Object.entries(topic.configs ?? {});
  return {
    name: topic.name,
    numPartitions: isAssigned ? -1 : (topic.partitions ?? -1),
    replicationFactor: isAssigned ? -1 : (topic.replicationFactor ?? -1),
    assignments,
    configs: configs.map(([name, value]) => ({ name, value })),
  };
}

function isMap(configs: NewTopic['configs']): configs is ReadonlyMap<string, string> {
  return configs instanceof Map;
}

export async function deleteTopics(cluster: Cluster, names: readonly string[], options: ChangeOptions = {}): Promise<Outcome[]> {
  const timeoutMs = options.timeoutMs ?? cluster.options.requestTimeoutMs;
  const draft = { topics: names.map((name) => ({ name, topicId: zeroUuid })), topicNames: [...names], timeoutMs };
  const outcomes = await cluster.retrying(
    async () => {
      const body = await cluster.callController(apis.deleteTopics, draft, {
        timeoutMs: timeoutMs + 5_000,
      });
      expectNoRetriable(body.responses.filter((topic) => topic.errorCode === ErrorCode.NOT_CONTROLLER));
      return body.responses.map((topic) => outcomeOf(topic.name ?? '', topic.errorCode, topic.errorMessage));
    },
    { what: 'delete topics' },
  );
  for (const name of names) cluster.forgetTopic(name);
  return outcomes;
}

/** Returns the topics and groups whose deletion the brokers would reject. Throws UnsupportedError on Apache Kafka. */
export async function findUndeletable(
  cluster: Cluster,
  topicNames: readonly string[],
  groupIds: readonly string[] = [],
): Promise<{ topics: Outcome[]; groups: Outcome[] }> {
  const validate = async () => {
    const response = await cluster.callAny(apis.validateDeletion, { topicNames, groupIds });
    expectSuccess(response.errorCode);
    return response;
  };
  const { rejectedTopics, rejectedGroups } = await cluster.retrying(validate, { what: 'validate a deletion' });
  return {
    topics: rejectedTopics.map(({ name, errorCode, errorMessage }) => outcomeOf(name, errorCode, errorMessage)),
    groups: rejectedGroups.map(({ name, errorCode, errorMessage }) => outcomeOf(name, errorCode, errorMessage)),
  };
}

export interface PartitionIncrease {
  readonly name: string;
  /** The new total number of partitions. */
  readonly partitions: number;
  /** Replicas of each new partition. */
  readonly assignments?: readonly (readonly number[])[];
}

export async function createPartitions(
  cluster: Cluster,
  topics: readonly PartitionIncrease[],
  options: ChangeOptions = {},
): Promise<Outcome[]> {
  const timeoutMs = options.timeoutMs ?? cluster.options.requestTimeoutMs;
  const draft = {
    topics: topics.map((topic) => ({
      name: topic.name,
      count: topic.partitions,
      assignments: topic.assignments === undefined ? null : topic.assignments.map((brokerIds) => ({ brokerIds: [...brokerIds] })),
    })),
    timeoutMs,
    validateOnly: options.validateOnly ?? false,
  };
  return cluster.retrying(
    async () => {
      const body = await cluster.callController(apis.createPartitions, draft, {
        timeoutMs: timeoutMs + 5_000,
      });
      expectNoRetriable(body.results.filter((topic) => topic.errorCode === ErrorCode.NOT_CONTROLLER));
      return body.results.map((topic) => outcomeOf(topic.name, topic.errorCode, topic.errorMessage));
    },
    { what: 'create partitions' },
  );
}

/**
 * Lists all topics, sorted by name. With `atController` the metadata comes from the broker that also handles
 * `listReassignments`, so that the two results are consistent.
 */
export async function listTopics(
  cluster: Cluster,
  { atController = false }: { readonly atController?: boolean } = {},
): Promise<TopicMetadata[]> {
  // If there is no controller, ask any broker. No reassignment can make progress then, so the result is still consistent.
  const fetch = (): Promise<ClusterMetadata> =>
    cluster.fetchMetadata(null, atController && cluster.controllerId >= 0 ? { from: cluster.controllerId } : {});
  const metadata = await cluster.retrying(fetch, { what: 'list topics' });
  return [...metadata.topics].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
}

/**
 * Lists all topics in small pages, so that a client running inside a broker does not block its event loop. Kafka before 3.8
 * cannot paginate and returns one response.
 */
export async function listTopicsInPages(cluster: Cluster): Promise<TopicMetadata[]> {
  return [...(await cluster.retrying(() => describePages(cluster, null), { what: 'list topics' })).values()];
}

export interface DescribedTopic extends Outcome {
  /** Present when there is no error. */
  readonly topic: TopicMetadata | undefined;
}

/** Returns one result per name, in order. Includes the eligible leader replicas if the broker reports them. */
export async function describeTopics(cluster: Cluster, names: readonly string[]): Promise<DescribedTopic[]> {
  if (names.length === 0) return [];
  const found = await cluster.retrying(() => describePages(cluster, names), { what: 'describe topics' });
  return names.map((name) => {
    const topic = found.get(name);
    const errorCode = topic === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : topic.errorCode;
    if (errorCode === 0) return { name, error: undefined, topic };
    return { name, error: new KafkaError(errorCode, `topic "${name}": ${errorText(errorCode)}`), topic: undefined };
  });
}

/** Describes the named topics, or all topics if `names` is null. Falls back to Metadata on older brokers. */
async function describePages(cluster: Cluster, names: readonly string[] | null): Promise<Map<string, TopicMetadata>> {
  try {
    return await describeWithElr(cluster, names ?? []);
  } catch (error) {
    if (!(error instanceof UnsupportedError)) throw error;
    const metadata = await cluster.fetchMetadata(names);
    return new Map(metadata.topics.map((topic) => [topic.name, topic]));
  }
}

/** Follows the DescribeTopicPartitions cursor to the last page (KIP-966). An empty list selects all topics. */
async function describeWithElr(cluster: Cluster, names: readonly string[]): Promise<Map<string, TopicMetadata>> {
  const found = new Map<string, TopicMetadata>();
  const sorted = [...new Set(names)].sort();
  let cursor: { topicName: string; partitionIndex: number } | null = null;
  do {
    const from: string = cursor?.topicName ?? '';
    const topics = sorted.filter((name) => name >= from).map((name) => ({ name }));
    const body: DescribeTopicPartitionsResponse = await cluster.callAny(apis.describeTopicPartitions, { topics, cursor });
    for (const topic of body.topics) {
      const name = topic.name ?? '';
      const partitions: PartitionMetadata[] = topic.partitions.map((partition) => ({
        partition: partition.partitionIndex,
        leaderId: partition.leaderId,
        leaderEpoch: partition.leaderEpoch,
        replicas: partition.replicaNodes,
        isr: partition.isrNodes,
        offlineReplicas: partition.offlineReplicas,
        elr: partition.eligibleLeaderReplicas,
        lastKnownElr: partition.lastKnownElr,
      }));
      const earlier = found.get(name)?.partitions ?? [];
      const all = [...earlier, ...partitions].sort((a, b) => a.partition - b.partition);
      found.set(name, {
        name,
        topicId: topic.topicId,
        isInternal: topic.isInternal,
        errorCode: topic.errorCode,
        partitions: all,
      });
    }
    cursor = body.nextCursor;
  } while (cursor !== null);
  return found;
}

/** Deletes the records before an offset, where -1 means the high watermark. Returns the new log start offsets. */
export async function deleteRecords(
  cluster: Cluster,
  partitions: readonly (TopicPartition & { readonly beforeOffset: number })[],
): Promise<(TopicPartition & { readonly logStartOffset: number })[]> {
  const results: (TopicPartition & { logStartOffset: number })[] = [];
  for (const { topic, partition, beforeOffset } of partitions) {
    const timeoutMs = cluster.options.requestTimeoutMs;
    const draft = { topics: [{ name: topic, partitions: [{ partitionIndex: partition, offset: beforeOffset }] }], timeoutMs };
    const logStartOffset = await cluster.retrying(
      async () => {
        const body = await cluster.callNode(await cluster.leaderOf(topic, partition), apis.deleteRecords, draft);
        const result = body.topics[0]?.partitions[0];
        if (result === undefined || result.errorCode !== 0)
          throw new KafkaError(result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
        return result.lowWatermark;
      },
      { what: `delete records of ${topic}-${partition}` },
    );
    results.push({ topic, partition, logStartOffset });
  }
  return results;
}

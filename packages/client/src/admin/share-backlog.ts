/**
 * Counts a share group's unfinished and acquired records in each partition.
 *
 * DescribeShareGroupOffsets has no lag for a partition that the group has not fetched from, and no count of acquired records.
 * Jackdaw's partition leaders report both. With other brokers, these stay unknown.
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import {
  ConnectionError,
  describeError,
  expectSuccess,
  isRetriable,
  KafkaError,
  TimeoutError,
  UnsupportedError,
} from '../errors.ts';
import { partitionKey, type TopicPartition } from '../records.ts';
import { byTopic } from './groups.ts';
import { listOffsets } from './offsets.ts';
import { fetchShareOffsets, withAddedPartitions, type ShareOffset } from './share-groups.ts';

export interface ShareBacklog extends TopicPartition {
  /** The number of unfinished records, including the acquired ones. Null if unknown. */
  readonly lag: number | null;
  /** The number of records that members have acquired. Null if unknown. */
  readonly acquired: number | null;
  /** The failure that made the counts unknown. Null if there was none, although the broker may still not report them. */
  readonly error: string | null;
}

/** An unavailable partition is reported as unknown after this long. */
const maxWaitMs = 5_000;
/**
 * These requests use their own connection, because a leader that waits for a share coordinator must not hold up the client's
 * other requests.
 */
const lane = 'share-backlog';

/** Returns one result per partition, in order. A partition that fails does not affect the others. */
export async function describeShareBacklog(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<ShareBacklog[]> {
  const found = new Map<string, ShareBacklog>();
  const keyOf = ({ topic, partition }: TopicPartition): string => partitionKey(topic, partition);
  const errors = new Map<string, unknown>();
  let offsets: Promise<ShareOffset[]> | undefined;
  const askLeader = async (leader: number, some: readonly TopicPartition[]): Promise<void> => {
    const results = await fromLeader(cluster, leader, groupId, some).catch(async (error: unknown) => {
      if (error instanceof UnsupportedError)
        return fromOffsets(cluster, await (offsets ??= shareOffsetsOf(cluster, groupId)), some);
      throw error;
    });
    for (const result of results) {
      if (result.errorCode === ErrorCode.NONE) found.set(keyOf(result.backlog), result.backlog);
      else errors.set(keyOf(result.backlog), new KafkaError(result.errorCode));
    }
  };
  const attempt = async (): Promise<void> => {
    errors.clear();
    const byLeader = new Map<number, TopicPartition[]>();
    for (const one of partitions.filter((candidate) => !found.has(keyOf(candidate)))) {
      const leader = await cluster
        .leaderOf(one.topic, one.partition)
        .catch((error: unknown) => void errors.set(keyOf(one), error));
      if (leader === undefined) continue;
      const ofLeader = byLeader.get(leader) ?? [];
      ofLeader.push(one);
      byLeader.set(leader, ofLeader);
    }
    const requests = Array.from(byLeader, ([leader, some]) =>
      askLeader(leader, some).catch((error: unknown) => some.forEach((one) => errors.set(keyOf(one), error))),
    );
    await Promise.all(requests);
    if (errors.size > 0) throw [...errors.values()].find(isRetriable) ?? errors.values().next().value;
  };
  const retry = { what: `count the records of group ${groupId}`, deadlineMs: Math.min(maxWaitMs, cluster.options.deadlineMs) };
  await cluster.retrying(attempt, retry).catch((error: unknown) => {
    if (![KafkaError, ConnectionError, TimeoutError, UnsupportedError].some((one) => error instanceof one)) throw error;
  });
  return partitions.map(({ topic, partition }) => {
    const key = partitionKey(topic, partition);
    return found.get(key) ?? { topic, partition, lag: null, acquired: null, error: describeError(errors.get(key)) };
  });
}

/** Returns a share group's start offset and lag in every partition of its topics. */
export async function describeShareProgress(cluster: Cluster, groupId: string): Promise<ShareOffset[]> {
  const stored = await fetchShareOffsets(cluster, groupId);
  // The leader of an added partition is not asked, because it has no state yet and would apply `share.auto.offset.reset`.
  const backlog = await describeShareBacklog(cluster, groupId, stored);
  const counted = stored.map((offset, i) => ({ ...offset, lag: backlog[i]?.lag ?? null }));
  return await withAddedPartitions(cluster, counted);
}

interface PartitionResult {
  readonly errorCode: number;
  readonly backlog: ShareBacklog;
}

async function fromLeader(
  cluster: Cluster,
  leader: number,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<PartitionResult[]> {
  const topics = byTopic(partitions).map(([name, list]) => ({ name, partitions: list.map(({ partition }) => partition) }));
  const body = await cluster.callNode(leader, apis.describeShareBacklog, { groupId, topics }, { timeoutMs: maxWaitMs, lane });
  expectSuccess(body.errorCode);
  return body.topics.flatMap(({ name: topic, partitions: results }) =>
    results.map(({ partitionIndex: partition, errorCode, lag, acquired }) => {
      return { errorCode, backlog: { topic, partition, lag, acquired, error: null } };
    }),
  );
}

/** Returns the share group's offsets, or none if the group does not exist because no member has joined it yet. */
function shareOffsetsOf(cluster: Cluster, groupId: string): Promise<ShareOffset[]> {
  return fetchShareOffsets(cluster, groupId).catch((error: unknown) => {
    if (error instanceof KafkaError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    throw error;
  });
}

/**
 * Takes each partition's lag from the share group's offsets. If those report no lag, it is 0 for an empty partition and unknown
 * otherwise.
 */
async function fromOffsets(
  cluster: Cluster,
  offsets: readonly ShareOffset[],
  partitions: readonly TopicPartition[],
): Promise<PartitionResult[]> {
  const lags = new Map(offsets.map(({ topic, partition, lag }) => [partitionKey(topic, partition), lag]));
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      partitions.map(({ topic, partition }) => ({ topic, partition, at })),
    );
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  return partitions.map(({ topic, partition }, i) => {
    const lag = lags.get(partitionKey(topic, partition)) ?? (starts[i]?.offset === ends[i]?.offset ? 0 : null);
    return { errorCode: ErrorCode.NONE, backlog: { topic, partition, lag, acquired: lag === 0 ? 0 : null, error: null } };
  });
}

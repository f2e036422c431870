/**
 * Collects the data for `group describe`: each partition's committed offset, lag and assigned member.
 */
import { ErrorCode } from '@jackdaw/protocol';
import {
  describeGroup,
  describeGroupLag,
  describeShareGroup,
  describeShareProgress,
  fetchOffsets,
  formatAddress,
  KafkaError,
  listOffsets,
  partitionKey,
  type Cluster,
  type GroupDescription,
  type GroupLag,
  type LagOptions,
  type ShareGroupDescription,
  type TopicPartition,
} from '@jackdaw/client';

export interface GroupRow extends TopicPartition {
  readonly group: string;
  /** The committed offset, or null if the group has none for this partition. */
  readonly currentOffset: number | null;
  readonly leaderEpoch: number | null;
  readonly logStartOffset: number | null;
  readonly logEndOffset: number | null;
  /** Null if the log end offset is unknown. Without a committed offset, all records in the partition count as lag. */
  readonly lag: number | null;
  readonly consumerId: string | null;
  readonly host: string | null;
  readonly clientId: string | null;
}

export interface GroupView {
  readonly group: GroupDescription | ShareGroupDescription;
  /** The coordinator's host:port. */
  readonly coordinator: string;
  /** Sorted by topic and partition. */
  readonly rows: readonly GroupRow[];
  /** How many partitions have a row, and how many other partitions of the same topics have none. */
  readonly coverage: { readonly countedPartitions: number; readonly omittedPartitions: number };
  /** The coordinator's measurement, if it was requested and the cluster supports it. */
  readonly measured?: GroupLag | null;
}

/**
 * Collects a group's state with one row per partition. If `lag` is given, the coordinator also measures the group's lag, and
 * every partition that it counts gets a row. Throws KafkaError GROUP_ID_NOT_FOUND for a group that does not exist.
 */
export async function viewGroup(cluster: Cluster, groupId: string, lag?: LagOptions): Promise<GroupView> {
  const measure = async (): Promise<GroupLag | null> =>
    lag === undefined ? null : await describeGroupLag(cluster, groupId, lag);
  const described = await describeGroup(cluster, groupId);
  const { group } = described;
  const isMissing = group === undefined ? described.error?.codeName === 'GROUP_ID_NOT_FOUND' : group.state === 'Dead';
  const shared = isMissing ? await describeShareGroup(cluster, groupId) : null;
  if (shared !== null) return { ...(await viewShareGroup(cluster, shared)), measured: await measure() };
  if (described.error !== undefined || group === undefined) throw groupError(groupId, described.error);
  const committed = await fetchOffsets(cluster, groupId);
  if (group.state === 'Dead' && committed.length === 0) throw groupError(groupId, undefined);
  const owners = new Map(
    group.members.flatMap((member) =>
      member.partitions.map((one) => [partitionKey(one.topic, one.partition), { member, ...one }] as const),
    ),
  );
  const commits = new Map(committed.map((one) => [partitionKey(one.topic, one.partition), one]));
  const measured = await measure();
  const counted = (measured?.partitions ?? []).map((one) => [partitionKey(one.topic, one.partition), one] as const);
  const ofTasks = (group.streams?.tasks ?? []).flatMap((task) =>
    task.partitions.map((one) => [partitionKey(one.topic, one.partition), one] as const),
  );
  const keys = new Map<string, TopicPartition>([...counted, ...ofTasks, ...commits, ...owners]);
  const { logs, partitions } = await logsOf(cluster, [...keys.values()]);
  // An empty group has no assignment, so list all partitions of the topics for which it has committed offsets.
  if (group.protocolType === 'consumer' && group.members.length === 0) {
    for (const one of partitions) keys.set(partitionKey(one.topic, one.partition), one);
  }
  const rows = [...keys].map(([key, { topic, partition }]) => {
    const member = owners.get(key)?.member;
    const commit = commits.get(key);
    const log = logs.get(key);
    return {
      group: groupId,
      topic,
      partition,
      currentOffset: commit?.offset ?? null,
      leaderEpoch: commit === undefined || commit.leaderEpoch < 0 ? null : commit.leaderEpoch,
      logStartOffset: log?.start ?? null,
      logEndOffset: log?.end ?? null,
      lag: log === undefined ? null : Math.max(0, log.end - (commit?.offset ?? log.start)),
      consumerId: member?.memberId ?? null,
      host: member?.host ?? null,
      clientId: member?.clientId ?? null,
    };
  });
  return { ...sortedView(cluster, group, rows, partitions), measured };
}

/** Builds the view of a share group. Rows name no member, because many members can consume the same partition. */
async function viewShareGroup(cluster: Cluster, group: ShareGroupDescription): Promise<GroupView> {
  const offsets = await describeShareProgress(cluster, group.groupId);
  const { logs, partitions } = await logsOf(cluster, offsets);
  const noMember = { consumerId: null, host: null, clientId: null };
  const rows = offsets.map(({ topic, partition, startOffset: currentOffset, leaderEpoch, lag }) => {
    const { start: logStartOffset = null, end: logEndOffset = null } = logs.get(partitionKey(topic, partition)) ?? {};
    return { group: group.groupId, topic, partition, currentOffset, leaderEpoch, logStartOffset, logEndOffset, lag, ...noMember };
  });
  return sortedView(cluster, group, rows, partitions);
}

function sortedView(
  cluster: Cluster,
  group: GroupView['group'],
  rows: readonly GroupRow[],
  all: readonly TopicPartition[],
): GroupView {
  const counted = new Set(rows.map(({ topic, partition }) => partitionKey(topic, partition)));
  const omittedPartitions = all.filter(({ topic, partition }) => !counted.has(partitionKey(topic, partition))).length;
  const address = cluster.brokers.get(group.coordinatorId);
  const coordinator = address === undefined ? '' : formatAddress(address);
  return {
    group,
    coordinator,
    coverage: { countedPartitions: rows.length, omittedPartitions },
    rows: rows.toSorted((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1)),
  };
}

/** Normalizes the ways in which different broker versions report a missing group to GROUP_ID_NOT_FOUND. */
function groupError(groupId: string, error: KafkaError | undefined): KafkaError {
  const isMissing = error === undefined || error.codeName === 'GROUP_ID_NOT_FOUND';
  return isMissing ? new KafkaError(ErrorCode.GROUP_ID_NOT_FOUND, `group "${groupId}" does not exist`) : error;
}

interface Logs {
  /** The log start and end offsets, keyed by `partitionKey`. */
  readonly logs: ReadonlyMap<string, { readonly start: number; readonly end: number }>;
  /** All partitions of the topics, including those without a leader. */
  readonly partitions: readonly TopicPartition[];
}

/** Fetches the offsets of all partitions of these topics that have a leader. Topics deleted since the commit are skipped. */
async function logsOf(cluster: Cluster, some: readonly TopicPartition[]): Promise<Logs> {
  const topics = [...new Set(some.map((one) => one.topic))];
  if (topics.length === 0) return { logs: new Map(), partitions: [] };
  const metadata = await cluster.fetchMetadata(topics);
  const partitions = metadata.topics.flatMap((topic) =>
    topic.partitions.map(({ partition, leaderId }) => ({ topic: topic.name, partition, leaderId })),
  );
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      partitions.filter(({ leaderId }) => leaderId >= 0).map(({ topic, partition }) => ({ topic, partition, at })),
    );
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  const logs = ends.map(({ topic, partition, offset: end }, i) => {
    return [partitionKey(topic, partition), { start: starts[i]?.offset ?? end, end }] as const;
  });
  return { logs: new Map(logs), partitions };
}

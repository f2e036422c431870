/**
 * Per-partition and per-group metric families. Each partition series comes from only one broker (the leader or the
 * coordinator), or dashboards would count it twice. As in Kafka, `kafka_log_log_*` is the exception and is reported by every
 * replica.
 */
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import { recentGroupPositions } from '../../core/groups/group-positions.ts';
import type { Partition } from '../../core/replica/partition.ts';
import type { MeasuredGroup } from '../../features/lag/measure-groups.ts';
import type { PartitionLag } from '../../features/lag/partition-lag.ts';
import { gauge, type Sample } from '../../runtime/metrics/family.ts';
import { groupLabel } from '../../runtime/metrics/group-label.ts';
import type { MetricGroup } from '../../web/observability/metrics.ts';
import { labelsText, type StreamedFamily } from '../../web/observability/text-format.ts';

/** With `metrics.per.partition=auto`, per-partition series are omitted if the broker has more partitions than this. */
export const maxAutoPartitions = 2_000;
/** The maximum number of group partitions with their own series. */
const maxGroupOffsets = 10_000;
/** The most partitions that one page examines for consumer lag. Groups times subscribed partitions can be far more. */
const maxExaminedPartitions = 1_000_000;
/** The number of partitions to count between pauses. */
export const partitionsInStep = 500;
/** The number of topics or partitions to label between pauses. */
export const itemsInPart = 100;

/** A gauge with a series for each replica for which `read` returns a number. */
type Row = readonly [name: string, help: string, read: (replica: Partition, services: BrokerServices) => number | null];

const everyReplica: readonly Row[] = [
  ['kafka_log_log_size', 'Size of the log in bytes', ({ size }) => size?.sizeBytes ?? null],
  ['kafka_log_log_logstartoffset', 'Log start offset', knownStartOf],
  ['kafka_log_log_logendoffset', 'Log end offset', ({ bounds }) => bounds.logEndOffset],
  ['kafka_log_log_numlogsegments', 'Number of log segments', ({ size }) => size?.segmentCount ?? null],
];

const leaderOnly: readonly Row[] = [
  ['kafka_cluster_partition_replicascount', 'Replicas', replicaCountOf],
  ['kafka_cluster_partition_insyncreplicascount', 'In-sync replicas', inSyncCountOf],
  ['kafka_cluster_partition_underreplicated', 'Whether the partition is under-replicated', underReplicatedFlagOf],
  [
    'kafka_cluster_partition_underminisr',
    'Whether the ISR is below min.insync.replicas',
    (replica, services) => Number(inSyncCountOf(replica) < minIsrOf(replica, services)),
  ],
  [
    'kafka_cluster_partition_atminisr',
    'Whether the ISR is exactly min.insync.replicas',
    (replica, services) => Number(inSyncCountOf(replica) === minIsrOf(replica, services)),
  ],
  [
    'kafka_cluster_partition_laststableoffsetlag',
    'Records between the last stable offset and the log end offset',
    ({ bounds }) => Math.max(0, bounds.logEndOffset - bounds.firstUnstableOffset),
  ],
  ['kafka_topic_partition_current_offset', 'Next offset of the partition', ({ bounds }) => bounds.logEndOffset],
  ['kafka_topic_partition_oldest_offset', 'First offset of the partition', knownStartOf],
  ['kafka_topic_partition_in_sync_replica', 'In-sync replicas', inSyncCountOf],
  ['kafka_topic_partition_replicas', 'Replicas', replicaCountOf],
  ['kafka_topic_partition_leader', 'Node id of the leader', ({ leaderId }) => leaderId],
  [
    'kafka_topic_partition_leader_is_preferred',
    'Whether the preferred replica is the leader',
    ({ topicId, partition }, { image }) => {
      const registration = image().partition(topicId, partition);
      return Number(registration !== null && registration.leader === registration.replicas[0]);
    },
  ],
  ['kafka_topic_partition_under_replicated_partition', 'Whether the partition is under-replicated', underReplicatedFlagOf],
];

/** Per-topic series, reported only by the leader of partition 0 so that each appears once. */
const onceForTopic: readonly Row[] = [
  [
    'kafka_topic_partitions',
    'Number of partitions in the topic',
    ({ topicId }, { image }) => image().topicsById.get(topicId)?.partitions.size ?? 0,
  ],
];

const followerOnly: readonly Row[] = [
  ['kafka_server_fetcherlagmetrics_consumerlag', 'Records by which this follower lags its leader', lagOf],
];

/** Reads all rows for a replica at once, so that its series agree with each other however slowly the page is read. */
export function* partitionFamilies(services: BrokerServices): Generator<MetricGroup | 'pause'> {
  const mode = services.config.metricsPerPartition;
  if (mode === 'off') return;
  const all = new Columns(everyReplica);
  const leaders = new Columns(leaderOnly);
  const topics = new Columns(onceForTopic);
  const followers = new Columns(followerOnly);
  let count = 0;
  for (const replica of services.replicas.partitions()) {
    if (replica.size === null) continue;
    if (++count > maxAutoPartitions && mode === 'auto') return;
    const { topicName: topic, partition, leader } = replica;
    const labels = labelsText({ topic, partition });
    all.read(labels, replica, services);
    (leader === null ? followers : leaders).read(labels, replica, services);
    if (leader !== null && partition === 0) topics.read(labelsText({ topic }), replica, services);
    if (count % itemsInPart === 0) yield 'pause';
  }
  yield { streamed: [all, leaders, topics, followers].flatMap((columns) => columns.families()) };
  yield { streamed: yield* offsetFamilies(services) };
}

/** The values of some rows for many replicas, kept without an object for each sample. */
class Columns {
  readonly #rows: readonly Row[];
  readonly #replicas: { readonly labels: string; readonly values: readonly (number | null)[] }[] = [];

  constructor(rows: readonly Row[]) {
    this.#rows = rows;
  }

  read(labels: string, replica: Partition, services: BrokerServices): void {
    this.#replicas.push({ labels, values: this.#rows.map((row) => row[2](replica, services)) });
  }

  families(): StreamedFamily[] {
    return this.#rows.map(([name, help], index) => gauge(name, help, () => this.#samples(index)));
  }

  *#samples(index: number): Generator<Sample<string>> {
    for (const { labels, values } of this.#replicas) {
      const value = values[index] ?? null;
      if (value !== null) yield { labels, value };
    }
  }
}

/** Returns a follower's lag: the committed records that it does not have yet. */
export function lagOf(replica: Partition): number {
  if (replica.role.kind !== 'follower') return 0;
  return Math.max(0, replica.leaderEndOffset - replica.bounds.logEndOffset);
}

/** The log start offset is unknown on the followers of a tiered partition. */
function knownStartOf({ bounds }: Partition): number | null {
  return bounds.reportedLogStartOffset < 0 ? null : bounds.reportedLogStartOffset;
}

/** Excludes the replicas that a reassignment is adding. */
function replicaCountOf({ desired: { state } }: Partition): number {
  return state.replicas.length - (state.adding?.length ?? 0);
}

function minIsrOf({ topicName, leader }: Partition, { topicConfigs }: BrokerServices): number {
  const setting = topicConfigs.of(topicName).minInsyncReplicas;
  return setting === 'unset' ? (leader?.effectiveMinIsr ?? 1) : setting;
}

function inSyncCountOf({ leader, desired }: Partition): number {
  return leader?.committedIsr.size ?? desired.state.isr.length;
}

function underReplicatedFlagOf(replica: Partition): number {
  return Number(inSyncCountOf(replica) < replicaCountOf(replica));
}

function* offsetFamilies(services: BrokerServices): Generator<'pause', StreamedFamily[]> {
  const committed: Sample<string>[] = [];
  const lags: Sample<string>[] = [];
  let count = 0;
  for (const offset of groupOffsets(services)) {
    if (offset === 'pause') {
      yield offset;
      continue;
    }
    if (++count > maxGroupOffsets) break;
    const { group, topic, partition, committedOffset, lagRecords } = offset;
    const labels = labelsText({ consumergroup: groupLabel(group), topic, partition });
    if (committedOffset !== null) committed.push({ labels, value: committedOffset });
    if (lagRecords !== null) lags.push({ labels, value: lagRecords });
    if (count % itemsInPart === 0) yield 'pause';
  }
  return [
    gauge('kafka_consumergroup_current_offset', 'Committed offset', () => committed),
    gauge(
      'kafka_consumergroup_lag',
      'Records between the committed offset and the end of the partition, or all records if there is no committed offset',
      () => lags,
    ),
  ];
}

interface GroupOffset {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  /** Null if the group consumes the topic but has no committed offset for this partition. */
  readonly committedOffset: number | null;
  /** Null if unknown. Without a committed offset, all records count as lag. */
  readonly lagRecords: number | null;
}

/**
 * Yields committed offsets with their lag. If this broker has a replica, the lag is current, although a follower's high watermark
 * may slightly trail the leader's. Otherwise it is that of the last sample, for which the coordinator asked the leader.
 */
function* groupOffsets({ groups, replicas, image, features }: BrokerServices): Generator<GroupOffset | 'pause'> {
  let examined = 0;
  for (const positions of recentGroupPositions(groups.shards(), image())) {
    const { id: group } = positions;
    const sampledLagOf = sampledLags(features.lag.groups.get(group)?.measured);
    yield 'pause';
    for (const { topic, offsets, isWhole } of positions.topics()) {
      for (const [partition, { committed }] of offsets) {
        if (committed === null) continue;
        const end = replicas.get(topic, partition)?.bounds.visibleEndOffset ?? undefined;
        const lagRecords = end === undefined ? sampledLagOf(topic, partition) : Math.max(0, end - committed.offset);
        yield { group, topic, partition, committedOffset: committed.offset, lagRecords };
      }
      for (const partition of isWhole ? (image().topicByName(topic)?.partitions.keys() ?? []) : []) {
        if (++examined > maxExaminedPartitions) break;
        if (examined % partitionsInStep === 0) yield 'pause';
        if ((offsets.get(partition)?.committed ?? null) !== null) continue;
        const unread = recordCountOf(replicas.get(topic, partition)) ?? sampledLagOf(topic, partition) ?? 0;
        if (unread > 0) yield { group, topic, partition, committedOffset: null, lagRecords: unread };
      }
    }
  }
}

/** Returns a lookup of the group's sampled lag. Its index is built on first use, because many groups need none. */
function sampledLags(group: MeasuredGroup | undefined): (topic: string, partition: number) => number | null {
  let index: Map<string, PartitionLag> | undefined;
  return (topic, partition) => {
    if (group === undefined) return null;
    index ??= new Map(group.partitions.map((one) => [`${one.topic}-${one.partition}`, one]));
    const lagRecords = index.get(`${topic}-${partition}`)?.lag(group).lagRecords ?? Number.NaN;
    return Number.isNaN(lagRecords) ? null : lagRecords;
  };
}

function recordCountOf(replica: Partition | undefined): number | null {
  return replica === undefined || replica.bounds.reportedLogStartOffset < 0
    ? null
    : (replica.bounds.visibleEndOffset ?? 0) - replica.bounds.logStartOffset;
}

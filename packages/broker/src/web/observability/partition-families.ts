/**
 * Per-partition and per-group metric families. Each partition series comes from only one broker (the leader or the
 * coordinator), or dashboards would count it twice. As in Kafka, `kafka_log_log_*` is the exception and is reported by every
 * replica.
 */

import { groupLabel } from '../../runtime/metrics/group-label.ts';
import type { Labels, Sample } from '../../runtime/metrics/family.ts';
import type { GroupOffsetStats, PartitionStats } from './metric-sources.ts';
import { labelsText, type StreamedFamily } from './text-format.ts';

type PartitionRow = readonly [name: string, help: string, read: (stats: PartitionStats) => number | null];

const asFlag = (condition: boolean): number => (condition ? 1 : 0);
const knownStartOf = ({ logStartOffset }: PartitionStats): number | null => (logStartOffset < 0 ? null : logStartOffset);

const everyReplica: readonly PartitionRow[] = [
  ['kafka_log_log_size', 'Size of the log in bytes', (stats) => stats.sizeBytes],
  ['kafka_log_log_logstartoffset', 'Log start offset', knownStartOf],
  ['kafka_log_log_logendoffset', 'Log end offset', (stats) => stats.logEndOffset],
  ['kafka_log_log_numlogsegments', 'Number of log segments', (stats) => stats.segmentCount],
];

const leaderOnly: readonly PartitionRow[] = [
  ['kafka_cluster_partition_replicascount', 'Replicas', (stats) => stats.replicaCount],
  ['kafka_cluster_partition_insyncreplicascount', 'In-sync replicas', (stats) => stats.inSyncCount],
  [
    'kafka_cluster_partition_underreplicated',
    'Whether the partition is under-replicated',
    (stats) => asFlag(isUnderReplicated(stats)),
  ],
  [
    'kafka_cluster_partition_underminisr',
    'Whether the ISR is below min.insync.replicas',
    (stats) => asFlag(stats.inSyncCount < stats.minInsyncReplicas),
  ],
  [
    'kafka_cluster_partition_atminisr',
    'Whether the ISR is exactly min.insync.replicas',
    (stats) => asFlag(stats.inSyncCount === stats.minInsyncReplicas),
  ],
  [
    'kafka_cluster_partition_laststableoffsetlag',
    'Records between the last stable offset and the log end offset',
    (stats) => stats.lastStableLagRecords,
  ],
  ['kafka_topic_partition_current_offset', 'Next offset of the partition', (stats) => stats.logEndOffset],
  ['kafka_topic_partition_oldest_offset', 'First offset of the partition', knownStartOf],
  ['kafka_topic_partition_in_sync_replica', 'In-sync replicas', (stats) => stats.inSyncCount],
  ['kafka_topic_partition_replicas', 'Replicas', (stats) => stats.replicaCount],
  ['kafka_topic_partition_leader', 'Node id of the leader', (stats) => stats.leaderId],
  [
    'kafka_topic_partition_leader_is_preferred',
    'Whether the preferred replica is the leader',
    (stats) => asFlag(stats.isPreferredLeader),
  ],
  [
    'kafka_topic_partition_under_replicated_partition',
    'Whether the partition is under-replicated',
    (stats) => asFlag(isUnderReplicated(stats)),
  ],
];

/** Per-topic series, reported only by the leader of partition 0 so that each appears once. */
const onceForTopic: readonly PartitionRow[] = [
  ['kafka_topic_partitions', 'Number of partitions in the topic', (stats) => stats.topicPartitionCount],
];

const followerOnly: readonly PartitionRow[] = [
  ['kafka_server_fetcherlagmetrics_consumerlag', 'Records by which this follower lags its leader', (stats) => stats.lagRecords],
];

export interface LabelledPartition {
  readonly labels: string;
  readonly item: PartitionStats;
}

export function partitionFamilies(partitions: readonly LabelledPartition[]): StreamedFamily[] {
  const leaders = partitions.filter(({ item }) => item.isLeader);
  const followers = partitions.filter(({ item }) => !item.isLeader);
  const families = (rows: readonly PartitionRow[], stats: readonly LabelledPartition[]): StreamedFamily[] =>
    rows.map(([name, help, read]) => ({ name, help, type: 'gauge', samples: () => samplesOf(stats, read) }));
  const firsts = leaders.filter(({ item }) => item.partition === 0);
  return [
    ...families(everyReplica, partitions),
    ...families(leaderOnly, leaders),
    ...families(
      onceForTopic,
      firsts.map(({ item }) => ({ labels: labelsText({ topic: item.topic }), item })),
    ),
    ...families(followerOnly, followers),
  ];
}

export interface LabelledOffset {
  readonly labels: string;
  readonly item: GroupOffsetStats;
}

export function groupLabels({ group, topic, partition }: GroupOffsetStats): Labels {
  return { consumergroup: groupLabel(group), topic, partition };
}

export function groupFamilies(offsets: readonly LabelledOffset[]): StreamedFamily[] {
  return [
    {
      name: 'kafka_consumergroup_current_offset',
      help: 'Committed offset',
      type: 'gauge',
      samples: () =>
        offsets.flatMap(({ labels, item }) => (item.committedOffset === null ? [] : [{ labels, value: item.committedOffset }])),
    },
    {
      name: 'kafka_consumergroup_lag',
      help:
        'Records between the committed offset and the end of the partition, or all records if there is no committed ' + 'offset',
      type: 'gauge',
      samples: () =>
        offsets.flatMap(({ labels, item }) => (item.lagRecords === null ? [] : [{ labels, value: item.lagRecords }])),
    },
  ];
}

function* samplesOf(partitions: readonly LabelledPartition[], read: PartitionRow[2]): Generator<Sample<string>> {
  for (const { labels, item } of partitions) {
    const value = read(item);
    if (value !== null) yield { labels, value };
  }
}

function isUnderReplicated({ inSyncCount, replicaCount }: PartitionStats): boolean {
  return inSyncCount < replicaCount;
}

/**
 * Metric families for share groups: sessions, acknowledgements, in-flight records and lag. A share partition's lag is reported by
 * its share coordinator, because the leader unloads it when the group has no members. Its other series come from the leader.
 */
import { groupLabel } from '../../runtime/metrics/group-label.ts';
import { gauge, meter, type Family, type FeatureMetrics, type Labels } from '../../runtime/metrics/family.ts';

const sessions = 'kafka_server_sharesessioncache_';
const partitions = 'kafka_server_sharepartitionmetrics_';
/** The type names as in Kafka's `AcknowledgeType`. Gaps are omitted, because they are not records. */
const acknowledgeTypes = ['Accept', 'Release', 'Reject', 'Renew'];

/** Statistics for a share partition that this broker leads. */
export interface SharePartitionStats {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  readonly inFlightRecords: number;
  readonly inFlightRanges: number;
  readonly timedOutRecords: number;
  readonly deadLetters: { readonly written: number; readonly waiting: number };
}

/** The progress of a share partition whose state this broker stores. */
export interface ShareLagStats extends Pick<SharePartitionStats, 'group' | 'topic' | 'partition'> {
  /** The start offset plus the number of finished records after it. Null before the group's first fetch. */
  readonly position: number | null;
  /** Null if unknown. */
  readonly lag: number | null;
}

export interface ShareStats {
  readonly sessionCount: number;
  readonly sessionPartitionCount: number;
  readonly sessionEvictions: number;
  /** Acknowledged record counts, indexed by the protocol's acknowledgement type. */
  readonly acknowledgedRecords: readonly number[];
  readonly partitions: readonly SharePartitionStats[];
  readonly lags: readonly ShareLagStats[];
}

export function shareMetrics(stats: ShareStats): FeatureMetrics {
  return { bounded: totalFamilies(stats), streamed: [...partitionFamilies(stats), ...lagFamilies(stats)] };
}

function lagFamilies({ lags }: ShareStats): Family[] {
  return [
    {
      name: 'jackdaw_share_group_lag',
      help: 'Records that the share group has not finished, or NaN if this broker cannot tell',
      type: 'gauge',
      // Report an unknown lag as NaN. If the series were left out, a sum over partitions would silently count it as 0.
      samples: () => lags.map((stats) => ({ labels: labelsOf(stats), value: stats.lag ?? Number.NaN })),
    },
    {
      name: 'jackdaw_share_group_position',
      help: "The share partition's start offset plus the number of finished records after it",
      type: 'gauge',
      samples: () =>
        lags.flatMap((stats) => (stats.position === null ? [] : [{ labels: labelsOf(stats), value: stats.position }])),
    },
  ];
}

function totalFamilies(shares: ShareStats): Family[] {
  return [
    gauge(`${sessions}sharesessionscount`, 'Open share sessions', () => shares.sessionCount),
    gauge(`${sessions}sharepartitionscount`, 'Partitions in all share sessions', () => shares.sessionPartitionCount),
    ...meter(
      `${sessions}sharesessionevictions`,
      'Share sessions evicted because their connection closed',
      () => shares.sessionEvictions,
    ),
    ...meter(
      'kafka_server_sharegroupmetrics_recordacknowledgements',
      'Records acknowledged by share group members, by type',
      () => acknowledgeTypes.map((ackType, i) => ({ labels: { ackType }, value: shares.acknowledgedRecords[i + 1] ?? 0 })),
    ),
  ];
}

function partitionFamilies(shares: ShareStats): Family[] {
  const ofEach = (name: string, help: string, read: (stats: SharePartitionStats) => number): Family => ({
    name: `${partitions}${name}`,
    help,
    type: 'gauge',
    samples: () => shares.partitions.map((stats) => ({ labels: labelsOf(stats), value: read(stats) })),
  });
  return [
    ...meter(`${partitions}acquisitionlocktimeout`, 'Records whose acquisition lock timed out', () =>
      shares.partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.timedOutRecords })),
    ),
    ...meter('kafka_server_sharegroupmetrics_deadletterqueuerecordcount', 'Records written to dead-letter topics', () =>
      shares.partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.deadLetters.written })),
    ),
    {
      name: 'jackdaw_share_dead_letters_waiting',
      help: 'Records waiting to be written to a dead-letter topic',
      type: 'gauge',
      samples: () => shares.partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.deadLetters.waiting })),
    },
    ofEach(
      'inflightmessagecount',
      "In-flight records, from the share partition's start offset to the last acquired record",
      ({ inFlightRecords }) => inFlightRecords,
    ),
    ofEach('inflightbatchcount', 'Ranges of in-flight records that share the same state', ({ inFlightRanges }) => inFlightRanges),
  ];
}

function labelsOf({ group, topic, partition }: SharePartitionStats | ShareLagStats): Labels {
  return { group: groupLabel(group), topic, partition };
}

/**
 * Metric families for share groups: sessions, acknowledgements and in-flight records. Each share partition's series is reported
 * by its leader.
 */
import { groupLabel } from '../metrics/group-label.ts';
import { gauge, meter, type Family, type FeatureMetrics, type Labels } from '../metrics/family.ts';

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

export interface ShareStats {
  readonly sessionCount: number;
  readonly sessionPartitionCount: number;
  readonly sessionEvictions: number;
  /** Acknowledged record counts, indexed by the protocol's acknowledgement type. */
  readonly acknowledgedRecords: readonly number[];
  readonly partitions: readonly SharePartitionStats[];
}

export function shareMetrics(stats: ShareStats): FeatureMetrics {
  return { bounded: totalFamilies(stats), streamed: partitionFamilies(stats) };
}

function totalFamilies(shares: ShareStats): Family[] {
  return [
    gauge(`${sessions}sharesessionscount`, 'Open share sessions', () => shares.sessionCount),
    gauge(`${sessions}sharepartitionscount`, 'Partitions in all share sessions', () => shares.sessionPartitionCount),
    ...meter({
      stem: `${sessions}sharesessionevictions`,
      help: 'Share sessions evicted because their connection closed',
      samples: () => [{ labels: {}, value: shares.sessionEvictions }],
    }),
    ...meter({
      stem: 'kafka_server_sharegroupmetrics_recordacknowledgements',
      help: 'Records acknowledged by share group members, by type',
      samples: () =>
        acknowledgeTypes.map((ackType, i) => ({ labels: { ackType }, value: shares.acknowledgedRecords[i + 1] ?? 0 })),
    }),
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
    ...meter({
      stem: `${partitions}acquisitionlocktimeout`,
      help: 'Records whose acquisition lock timed out',
      samples: () => shares.partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.timedOutRecords })),
    }),
    ...meter({
      stem: 'kafka_server_sharegroupmetrics_deadletterqueuerecordcount',
      help: 'Records written to dead-letter topics',
      samples: () => shares.partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.deadLetters.written })),
    }),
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

function labelsOf({ group, topic, partition }: SharePartitionStats): Labels {
  return { group: groupLabel(group), topic, partition };
}

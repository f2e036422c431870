/**
 * Metric families for share groups: sessions, acknowledgements and in-flight records. Each share partition's series is reported
 * by its leader.
 */
import { groupLabel } from './group-label.ts';
import type { CountedSources, SharePartitionStats } from './metric-sources.ts';
import { gauge, meter } from './scalar-families.ts';
import type { Family, Labels } from './text-format.ts';

const sessions = 'kafka_server_sharesessioncache_';
const partitions = 'kafka_server_sharepartitionmetrics_';
/** The type names as in Kafka's `AcknowledgeType`. Gaps are omitted, because they are not records. */
const acknowledgeTypes = ['Accept', 'Release', 'Reject', 'Renew'];

export function shareFamilies({ shares }: CountedSources): Family[] {
  const ofEach = (name: string, help: string, read: (stats: SharePartitionStats) => number): Family => ({
    ...{ name: `${partitions}${name}`, help, type: 'gauge' },
    samples: () => shares().partitions.map((stats) => ({ labels: labelsOf(stats), value: read(stats) })),
  });
  return [
    gauge(`${sessions}sharesessionscount`, 'Members of share groups that are connected', () => shares().sessionCount),
    gauge(`${sessions}sharepartitionscount`, 'Partitions in their sessions', () => shares().sessionPartitionCount),
    ...meter({
      stem: `${sessions}sharesessionevictions`,
      help: 'Sessions that ended with their connections',
      samples: () => [{ labels: {}, value: shares().sessionEvictions }],
    }),
    ...meter({
      stem: 'kafka_server_sharegroupmetrics_recordacknowledgements',
      help: 'Records of share groups that members have acknowledged, by type',
      samples: () =>
        acknowledgeTypes.map((ackType, i) => ({ labels: { ackType }, value: shares().acknowledgedRecords[i + 1] ?? 0 })),
    }),
    ...meter({
      stem: `${partitions}acquisitionlocktimeout`,
      help: 'Records whose lock timed out',
      samples: () => shares().partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.timedOutRecords })),
    }),
    ...meter({
      stem: 'kafka_server_sharegroupmetrics_deadletterqueuerecordcount',
      help: 'Dead letters that were written',
      samples: () => shares().partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.deadLetters.written })),
    }),
    {
      ...{ name: 'jackdaw_share_dead_letters_waiting', help: 'Records whose dead letters are not written yet', type: 'gauge' },
      samples: () => shares().partitions.map((stats) => ({ labels: labelsOf(stats), value: stats.deadLetters.waiting })),
    },
    ofEach('inflightmessagecount', 'Records from the first that is not done to the last that was handed out', (stats) => {
      return stats.inFlightRecords;
    }),
    ofEach('inflightbatchcount', 'Ranges of them in the same state', ({ inFlightRanges }) => inFlightRanges),
  ];
}

function labelsOf({ group, topic, partition }: SharePartitionStats): Labels {
  return { group: groupLabel(group), topic, partition };
}

/** The metrics of tiered storage, under Kafka's names. Where Kafka counts remote segments, these count pieces. */
import { meter, type Family, type Sample } from '../../runtime/metrics/family.ts';

/** The state of one partition's tier, or the sum of several. */
export interface TierStats {
  readonly sizeBytes: number;
  readonly pieces: number;
  readonly copyLagBytes: number;
  readonly copyLagSegments: number;
  readonly deleteLagBytes: number;
  readonly deleteLagPieces: number;
}

type Operation = 'copy' | 'fetch' | 'delete';
type Counts = Record<Operation, { requests: number; errors: number; bytes: number }>;

/** Further topics count only toward the totals. */
const maxReportedTopics = 1_000;
const stem = 'kafka_server_brokertopicmetrics_remote';

export class TierCounters {
  readonly total = newCounts();
  readonly byTopic = new Map<string, Counts>();

  /** Runs a call to the store, and counts it. The bytes count only if it succeeds. */
  async count<T>(topicName: string, operation: Operation, bytes: number, call: () => Promise<T>): Promise<T> {
    if (!this.byTopic.has(topicName) && this.byTopic.size < maxReportedTopics) this.byTopic.set(topicName, newCounts());
    const counts = [this.total, this.byTopic.get(topicName)].flatMap((all) => all?.[operation] ?? []);
    for (const one of counts) one.requests++;
    try {
      const result = await call();
      for (const one of counts) one.bytes += bytes;
      return result;
    } catch (error) {
      for (const one of counts) one.errors++;
      throw error;
    }
  }
}

const meters: readonly (readonly [Operation, keyof Counts[Operation], help: string])[] = [
  ['copy', 'bytes', 'Bytes uploaded to the object store'],
  ['copy', 'requests', 'Uploads of pieces'],
  ['copy', 'errors', 'Failed uploads of pieces'],
  ['fetch', 'bytes', 'Bytes downloaded from the object store'],
  ['fetch', 'requests', 'Downloads from pieces'],
  ['fetch', 'errors', 'Failed downloads from pieces'],
  ['delete', 'requests', 'Deletions of pieces'],
  ['delete', 'errors', 'Failed deletions of pieces'],
];

const gauges: readonly (readonly [name: string, field: keyof TierStats, help: string])[] = [
  ['logsizebytes', 'sizeBytes', 'Bytes of records in the object store'],
  ['logmetadatacount', 'pieces', 'Pieces in the object store'],
  ['copylagbytes', 'copyLagBytes', 'Bytes in closed segments that are not uploaded yet'],
  ['copylagsegments', 'copyLagSegments', 'Closed segments that are not uploaded yet'],
  ['deletelagbytes', 'deleteLagBytes', 'Bytes in pieces that wait to be deleted'],
  ['deletelagsegments', 'deleteLagPieces', 'Pieces that wait to be deleted'],
];

/** `partitions` yields the topic and statistics of each led partition. The statistics are null while they are unknown. */
export function tierFamilies(counters: TierCounters, partitions: Iterable<readonly [string, TierStats | null]>): Family[] {
  const statsByTopic = new Map<string, (TierStats | null)[]>();
  for (const [topic, stats] of partitions) {
    if (statsByTopic.get(topic)?.push(stats) === undefined) statsByTopic.set(topic, [stats]);
  }
  // Omit the sample if the statistics of any of its partitions are unknown, because a partial sum would mislead.
  const sumOf = (labels: Sample['labels'], all: readonly (TierStats | null)[], field: keyof TierStats): Sample[] =>
    all.includes(null) ? [] : [{ labels, value: all.reduce((sum, stats) => sum + (stats?.[field] ?? 0), 0) }];
  return [
    ...meters.flatMap(([operation, field, help]) =>
      meter(`${stem}${operation}${field}`, help, (): Sample[] => [
        { labels: {}, value: counters.total[operation][field] },
        ...Array.from(counters.byTopic, ([topic, counts]) => ({ labels: { topic }, value: counts[operation][field] })),
      ]),
    ),
    ...gauges.map(([name, field, help]): Family => ({
      name: `${stem}${name}`,
      help,
      type: 'gauge',
      samples: () => [
        ...sumOf({}, [...statsByTopic.values()].flat(), field),
        ...[...statsByTopic].slice(0, maxReportedTopics).flatMap(([topic, all]) => sumOf({ topic }, all, field)),
      ],
    })),
  ];
}

function newCounts(): Counts {
  const zero = { requests: 0, errors: 0, bytes: 0 };
  return { copy: { ...zero }, fetch: { ...zero }, delete: { ...zero } };
}

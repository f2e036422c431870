/**
 * Metric families for mirrors: the bytes that this broker has copied, and the lag of the partitions that it leads.
 */
import type { Family } from '../metrics/family.ts';

/** Statistics for this broker's part of a mirror. */
export interface MirrorStats {
  readonly mirror: string;
  /** The bytes copied since the broker started. */
  readonly copiedBytes: number;
  readonly topics: readonly {
    readonly topic: string;
    /** Null until the source's log end offsets are known. */
    readonly lagRecords: number | null;
    readonly stoppedPartitions: number;
  }[];
}

export function mirrorFamilies(mirrors: readonly MirrorStats[]): Family[] {
  const ofEach = (name: string, help: string, read: (topic: MirrorStats['topics'][number]) => number | null): Family => ({
    name: `jackdaw_mirror_${name}`,
    help,
    type: 'gauge',
    samples: function* () {
      for (const { mirror, topics } of mirrors) {
        for (const topic of topics) {
          const value = read(topic);
          if (value !== null) yield { labels: { mirror, topic: topic.topic }, value };
        }
      }
    },
  });
  return [
    {
      name: 'jackdaw_mirror_copied_bytes_total',
      help: 'Bytes of records that were copied from the source',
      type: 'counter',
      samples: () => mirrors.map(({ mirror, copiedBytes }) => ({ labels: { mirror }, value: copiedBytes })),
    },
    ofEach('lag_records', 'Source records that have not been mirrored yet', ({ lagRecords }) => lagRecords),
    ofEach(
      'stopped_partitions',
      'Partitions whose mirroring has stopped because of an error',
      ({ stoppedPartitions }) => stoppedPartitions,
    ),
  ];
}

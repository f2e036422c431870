/**
 * Metric families for mirrors: the bytes that this broker has copied, the lag of the partitions that it leads, and the result of
 * the last sync if it coordinates the mirror. A value that is unknown has no sample.
 */
import type { CopyProgress, SyncStatus } from '@jackdaw/mirror';
import type { Family } from '../../runtime/metrics/family.ts';

/** Statistics for this broker's part of a mirror. */
export interface MirrorStats {
  readonly mirror: string;
  /** The bytes copied since the broker started. */
  readonly copiedBytes: number;
  /** Null unless this broker coordinates the mirror. */
  readonly sync: SyncStatus | null;
  /** The partitions that this broker leads, by topic. */
  readonly topics: Map<string, CopyProgress[]>;
}

export function mirrorFamilies(mirrors: readonly MirrorStats[]): Family[] {
  const perTopic = (name: string, help: string, read: (partitions: readonly CopyProgress[]) => number | null): Family => ({
    name: `jackdaw_mirror_${name}`,
    help,
    type: 'gauge',
    samples: function* () {
      for (const { mirror, topics } of mirrors) {
        for (const [topic, partitions] of topics) {
          const value = read(partitions);
          if (value !== null) yield { labels: { mirror, topic }, value };
        }
      }
    },
  });
  const perMirror = (name: string, help: string, read: (sync: SyncStatus) => number | null): Family => ({
    name: `jackdaw_mirror_${name}`,
    help,
    type: 'gauge',
    samples: function* () {
      for (const { mirror, sync } of mirrors) {
        const value = sync === null ? null : read(sync);
        if (value !== null) yield { labels: { mirror }, value };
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
    perTopic('lag_records', 'Source records that have not been mirrored yet', lagRecords),
    perTopic('lag_seconds', 'How far the copy is behind the source', (partitions) =>
      maxSeconds(partitions.map(({ lagMs }) => lagMs)),
    ),
    perTopic('last_contact_seconds', 'Time since the source last responded to a fetch', (partitions) =>
      maxSeconds(partitions.map(({ lastContactAgeMs }) => lastContactAgeMs)),
    ),
    perTopic(
      'stopped_partitions',
      'Partitions that are not being copied because of an error',
      (partitions) => partitions.filter(({ problem }) => problem !== null).length,
    ),
    perMirror('problems', 'Topics, configs, groups, ACLs and quotas that could not be synced', ({ problems }) => problems.length),
    perMirror('last_sync_seconds', 'Time since topics, configs and groups were last synced', ({ lastSyncAgeMs }) =>
      maxSeconds([lastSyncAgeMs ?? -1]),
    ),
  ];
}

function lagRecords(partitions: readonly CopyProgress[]): number | null {
  if (partitions.some(({ sourceEndOffset }) => sourceEndOffset < 0)) return null;
  return partitions.reduce((sum, { sourceEndOffset, logEndOffset }) => sum + Math.max(0, sourceEndOffset - logEndOffset), 0);
}

/** Returns null if any of the durations is −1. */
function maxSeconds(durationsMs: readonly number[]): number | null {
  return durationsMs.includes(-1) ? null : durationsMs.reduce((max, one) => Math.max(max, one), 0) / 1_000;
}

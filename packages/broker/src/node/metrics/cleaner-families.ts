/** The log cleaner's metrics (Kafka's LogCleaner and LogCleanerManager). */
import type { LogManager } from '@jackdaw/log';
import type { LogCleaner } from '../../core/storage/log-cleaner.ts';
import { gauge, type Family, type Sample } from '../../runtime/metrics/family.ts';

export function cleanerFamilies(cleaner: LogCleaner, { directories }: Pick<LogManager, 'directories'>): Family[] {
  const { backlog, lastRound, dirtyLogs } = cleaner;
  const uncleanable = (field: 'partitions' | 'bytes'): Sample[] =>
    directories.map(({ path }) => ({ labels: { logDirectory: path }, value: dirtyLogs.uncleanable.get(path)?.[field] ?? 0 }));
  return [
    gauge('kafka_log_logcleanermanager_max_dirty_percent', 'Highest dirty ratio of a compacted log', () =>
      percent(dirtyLogs.maxDirtyRatio),
    ),
    gauge('kafka_log_logcleanermanager_time_since_last_run_ms', 'Time since the cleaner began a round or finished a log', () =>
      Math.round(cleaner.msSinceLastRun),
    ),
    gauge('kafka_log_logcleanermanager_uncleanable_partitions_count', 'Logs that the cleaner cannot read', () =>
      uncleanable('partitions'),
    ),
    gauge('kafka_log_logcleanermanager_uncleanable_bytes', 'Dirty bytes of the uncleanable logs', () => uncleanable('bytes')),
    gauge('kafka_log_logcleaner_max_clean_time_secs', 'Longest compaction of the last round', () =>
      seconds(lastRound.maxDurationMs),
    ),
    gauge('kafka_log_logcleaner_max_compaction_delay_secs', 'Longest time by which a log exceeds max.compaction.lag.ms', () =>
      seconds(dirtyLogs.maxOverdueMs),
    ),
    gauge('kafka_log_logcleaner_max_buffer_utilization_percent', 'Highest use of the dedupe buffer in the last round', () =>
      percent(lastRound.maxBufferUtilization),
    ),
    gauge('kafka_log_logcleaner_cleaner_recopy_percent', 'Share of the compacted bytes that the last round kept', () =>
      percent(lastRound.bytesAfter / Math.max(1, lastRound.bytesBefore)),
    ),
    gauge('jackdaw_log_cleaner_backlog_bytes', 'Uncompacted bytes of the logs that are due', () => backlog.pendingBytes),
  ];
}

function percent(fraction: number): number {
  return Math.floor(100 * fraction);
}

function seconds(ms: number): number {
  return Math.round(ms) / 1_000;
}

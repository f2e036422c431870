/**
 * Metric families for schedule topics: how many records are pending, and whether they are delivered on time.
 */
import type { Family } from '../../runtime/metrics/family.ts';

/** Statistics for the pending records of a schedule partition. */
export interface SchedulePartitionStats {
  readonly topic: string;
  readonly partition: number;
  /** Null until the leader has loaded the partition. Unknown values are left out of the metrics. */
  readonly waitingRecords: number | null;
  readonly lateMs: number | null;
}

export function scheduleFamilies(schedules: readonly SchedulePartitionStats[]): Family[] {
  const ofEach = (name: string, help: string, read: (stats: SchedulePartitionStats) => number | null): Family => ({
    name: `jackdaw_schedule_${name}`,
    help,
    type: 'gauge',
    samples: () =>
      schedules.flatMap((stats) => {
        const value = read(stats);
        return value === null ? [] : [{ labels: { topic: stats.topic, partition: stats.partition }, value }];
      }),
  });
  return [
    ofEach('waiting_records', 'Scheduled records that have not been delivered yet', ({ waitingRecords }) => waitingRecords),
    ofEach('late_seconds', 'Time since the oldest undelivered record became due', ({ lateMs }) =>
      lateMs === null ? null : lateMs / 1_000,
    ),
  ];
}

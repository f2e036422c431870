/**
 * Metric families for schedule topics: how many records are pending, and whether they are delivered on time.
 */
import type { Family } from '../metrics/family.ts';

/** Statistics for the pending records of a schedule partition. */
export interface SchedulePartitionStats {
  readonly topic: string;
  readonly partition: number;
  readonly waitingRecords: number;
  readonly lateMs: number;
}

export function scheduleFamilies(schedules: readonly SchedulePartitionStats[]): Family[] {
  const ofEach = (name: string, help: string, read: (stats: SchedulePartitionStats) => number): Family => ({
    name: `jackdaw_schedule_${name}`,
    help,
    type: 'gauge',
    samples: () => schedules.map((stats) => ({ labels: { topic: stats.topic, partition: stats.partition }, value: read(stats) })),
  });
  return [
    ofEach('waiting_records', 'Scheduled records that have not been delivered yet', ({ waitingRecords }) => waitingRecords),
    ofEach('late_seconds', 'Time since the oldest undelivered record became due', ({ lateMs }) => lateMs / 1_000),
  ];
}

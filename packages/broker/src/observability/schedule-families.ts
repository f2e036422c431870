/**
 * Metric families for schedule topics: how many records are pending, and whether they are delivered on time.
 */
import type { CountedSources, SchedulePartitionStats } from './metric-sources.ts';
import type { Family } from './family.ts';

export function scheduleFamilies({ schedules }: CountedSources): Family[] {
  const ofEach = (name: string, help: string, read: (stats: SchedulePartitionStats) => number): Family => ({
    name: `jackdaw_schedule_${name}`,
    help,
    type: 'gauge',
    samples: () =>
      schedules().map((stats) => ({ labels: { topic: stats.topic, partition: stats.partition }, value: read(stats) })),
  });
  return [
    ofEach('waiting_records', 'Scheduled records that have not been delivered yet', ({ waitingRecords }) => waitingRecords),
    ofEach('late_seconds', 'Time since the oldest undelivered record became due', ({ lateMs }) => lateMs / 1_000),
  ];
}

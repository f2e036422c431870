/** Metric families for the lag of the groups that this broker coordinates, as of the last sample. */
import { catchUpMsOf } from '@jackdaw/client';
import type { MetadataImage } from '@jackdaw/metadata';
import type { Family, Sample } from '../../runtime/metrics/family.ts';
import { groupLabel } from '../../runtime/metrics/group-label.ts';
import { countOmitted } from './omitted-partitions.ts';
import type { Lag } from './partition-lag.ts';
import type { TrackedGroup } from './tracked-group.ts';

type Row = readonly [name: string, help: string, read: (lag: Lag, group: TrackedGroup, image: MetadataImage) => number];

const rows: readonly Row[] = [
  ['lag_records', 'Unread records in all partitions of the group', ({ lagRecords }) => lagRecords],
  ['lag_seconds', "Age of the group's oldest unread record", ({ lagMs }) => lagMs / 1_000],
  ['lag_growth_rate', 'Change of the lag in records per second', (_lag, { trend }) => trend.growthRate],
  [
    'catch_up_seconds',
    'Estimated time until the group has caught up, or +Inf if its lag is not shrinking',
    (lag, { trend }) => catchUpMsOf({ ...lag, ...trend }) / 1_000,
  ],
  ['stalled_seconds', 'Longest time that a partition has had unread records without progress', (lag) => lag.stalledMs / 1_000],
  ['retention_used_ratio', 'How close an unread record is to the retention limit, from 0 to 1', (lag) => lag.retentionUsed],
  ['deleted_records', "Records between the group's offsets and the log start offsets", (lag) => lag.deletedRecords],
  ['skipped_records', 'Records that the group has skipped, and that its topics still have', (lag) => lag.skippedRecords],
  [
    'pending_replay_records',
    'Committed records that a new owner would read again, because the replay after a live reset is not confirmed',
    (lag) => lag.pendingReplayRecords,
  ],
  ['offsets_beyond_end', "How far the group's offsets are above the ends of their partitions", (lag) => lag.offsetsBeyondEnd],
  [
    'omitted_partitions',
    "Partitions of the group's topics that its lag leaves out",
    (_lag, { measured }, image) => countOmitted(measured.partitions, image),
  ],
  [
    'may_omit_topics',
    "1 if the group's subscription is unknown, so that its lag covers only topics with committed offsets",
    (_lag, { measured }) => (measured.hasKnownTopics ? 0 : 1),
  ],
];

/** An unknown value is NaN, because a missing series would count as 0 in a sum. */
export function lagFamilies(groups: ReadonlyMap<string, TrackedGroup>, image: MetadataImage): Family[] {
  function* samplesOf(read: Row[2]): Generator<Sample> {
    for (const [id, group] of groups) {
      if (group.sampled !== null) yield { labels: { group: groupLabel(id) }, value: read(group.sampled, group, image) };
    }
  }
  return rows.map(([name, help, read]) => ({
    name: `jackdaw_group_${name}`,
    help,
    type: 'gauge',
    samples: () => samplesOf(read),
  }));
}

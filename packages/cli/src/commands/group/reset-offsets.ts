/**
 * `jackdaw group reset-offsets`: shows the new offset for each partition, and commits them with `--execute`.
 *
 * As with Kafka's tool, the group must be empty, unless `--live` has the coordinator evict the members that own the partitions.
 */
import {
  applyOffsetReset,
  describeGroupActivity,
  epochTimeProblem,
  expectInactive,
  fetchGroupPositions,
  partitionKey,
  OffsetChangeError,
  planOffsetReset,
  replacedOffsets,
  resetLiveOffsets,
  type Cluster,
  type ResetTarget,
  type TopicPartition,
} from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { exitCodes, MissingName, UsageError } from '../../failure.ts';
import { selectPartitions } from '../../find-topic.ts';
import { duration, flag, integer, repeated, text } from '../../input/options.ts';
import {
  applicableSettings,
  liveOption,
  liveSettingsOf,
  reportEffects,
  reportOwners,
  uncommittedOption,
} from '../../live-reset.ts';
import { reportFailures } from '../../outcomes.ts';
import type { Output } from '../../output/output.ts';
import { expectWritten } from '../../output/stdout.ts';
import { readPlanFile } from '../../offset-plan.ts';
import { offerUndo, warnOfPlan, warnOfUnconfirmedReplay } from '../../reset-notes.ts';
import { parseDuration, parseZonedTimestamp } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('group', { type: 'string', describe: 'Group id' })
      .option('topic', { ...repeated('A topic, or topic:0,1 for specific partitions'), alias: 't' })
      .option('all-topics', flag('All topics for which the group has committed offsets'))
      .option('to-earliest', flag('Reset to the earliest offset'))
      .option('to-latest', flag('Reset to the latest offset'))
      .option('to-current', flag('Keep the current offsets; useful with --export'))
      .option('to-offset', integer('to-offset', 'Reset to this offset', { min: 0 }))
      .option('shift-by', integer('shift-by', 'Shift by this many records; a negative value moves back'))
      .option(
        'to-datetime',
        text('to-datetime', 'Reset to the first record at or after this time, such as -1h or 2026-11-22T09:00Z'),
      )
      .option('by-duration', text('by-duration', 'Reset to this long ago, such as PT1H30M or 90m'))
      .option('from-file', text('from-file', 'A CSV file of topic,partition,offset'))
      .option('to-group', text('to-group', 'Copy the offsets of another group'))
      .option('live', liveOption)
      .option('uncommitted', uncommittedOption)
      .option('wait', duration('wait', 'With --live: wait this long for the members to read the new offsets (default: 1m)'))
      .option('execute', flag('Apply the reset'))
      .option('dry-run', flag('Show the plan without applying it (the default)'))
      .option('export', flag('Print the plan as CSV of topic,partition,offset')),
  run: async (args, context) => {
    const { group } = args;
    if (group === undefined) throw new MissingName('group');
    if (args.execute && args['dry-run']) throw new UsageError('--dry-run and --execute are mutually exclusive');
    if (args['all-topics'] && args.topic !== undefined) throw new UsageError('--topic and --all-topics are mutually exclusive');
    if (args.wait !== undefined && !args.live) throw new UsageError('--wait needs --live');
    const requested = liveSettingsOf(args);
    const target = targetOf(args, group, context.out);
    const timeProblem = epochTimeProblem(args['to-datetime'] ?? '');
    if (timeProblem !== null) context.out.warn(`--to-datetime: ${timeProblem}`);
    const cluster = await context.connect();
    const activity = await describeGroupActivity(cluster, group);
    const live = await applicableSettings(cluster, activity, requested);
    if (live === null) expectInactive(activity);
    const partitions = await partitionsOf(cluster, { ...args, group }, target);
    const plan = await planOffsetReset(cluster, group, partitions, target);
    warnOfPlan(context.out, group, target, plan);
    if (target.kind === 'shift') await warnOfUnconfirmedReplay(context.out, cluster, group, plan);
    if (target.kind === 'group') {
      const copied = plan.map((row) => ({ ...row, currentOffset: row.newOffset }));
      await warnOfUnconfirmedReplay(context.out, cluster, target.groupId, copied);
    }
    if (activity.state === 'Dead' && !activity.isShare && !args.export && plan.length > 0)
      context.out.warn(`group "${group}" does not exist; ${args.execute ? 'it is being' : 'it would be'} created`);
    const uncommitted = plan.filter((row) => row.currentOffset === null).length;
    if (target.kind === 'current' && uncommitted > 0)
      context.out.warn(`--to-current: ${uncommitted} partition(s) have no committed offset, so the plan skips to their end`);
    if (args.export) {
      for (const row of plan) context.out.line(`"${row.topic}",${row.partition},${row.newOffset}`);
    } else {
      await context.out.listing({
        rows: plan,
        columns: [
          { header: 'GROUP', value: () => group },
          { header: 'TOPIC', value: (row) => row.topic },
          { header: 'PARTITION', align: 'right', value: (row) => row.partition },
          { header: 'CURRENT', align: 'right', value: (row) => row.currentOffset },
          { header: 'NEW-OFFSET', align: 'right', value: (row) => row.newOffset, tone: () => 'accent' },
        ],
        name: (row) => `${row.topic}-${row.partition}`,
        whenEmpty: 'nothing was changed',
      });
    }
    if (plan.length === 0) return exitCodes.done;
    const changes = plan.map(({ topic, partition, newOffset: offset }) => ({ topic, partition, offset }));
    if (live !== null) {
      const preview = await resetLiveOffsets(cluster, group, changes, { ...live, validateOnly: true });
      reportEffects(context.out, preview, { isDryRun: !args.execute });
    }
    if (!args.execute) {
      if (!args.export) context.out.note('nothing was changed; add --execute to apply the reset');
      return exitCodes.done;
    }
    // Make sure that the printed plan has been written before changing anything, because a script may keep it as its record
    // of the old offsets.
    await context.out.flush();
    expectWritten(context.out.failure);
    if (live !== null) {
      const reset = await resetLiveOffsets(cluster, group, changes, live).catch((error: unknown) => {
        if (!(error instanceof OffsetChangeError)) offerUndo(context.out, group, plan, true);
        throw error;
      });
      offerUndo(context.out, group, replacedOffsets(plan, reset), true);
      context.out.note(`reset ${plan.length} partition(s) of group ${group}`);
      return reportOwners(context.out, cluster, { groupId: group, reset, waitMs: live.waitMs });
    }
    offerUndo(context.out, group, plan);
    const outcomes = await applyOffsetReset(cluster, activity, plan);
    const failed = outcomes.filter(({ error }) => error !== undefined);
    reportFailures(context.out, failed);
    if (failed.length === 0) context.out.note(`reset ${outcomes.length} partition(s) of group ${group}`);
    return failed.length === 0 ? exitCodes.done : failed.length === outcomes.length ? exitCodes.failed : exitCodes.partial;
  },
});

interface TargetArgs {
  readonly 'to-earliest': boolean;
  readonly 'to-latest': boolean;
  readonly 'to-current': boolean;
  readonly 'to-offset': number | undefined;
  readonly 'shift-by': number | undefined;
  readonly 'to-datetime': string | undefined;
  readonly 'by-duration': string | undefined;
  readonly 'from-file': string | undefined;
  readonly 'to-group': string | undefined;
}

function targetOf(args: TargetArgs, group: string, out: Output): ResetTarget {
  const targets: ResetTarget[] = [];
  if (args['to-earliest']) targets.push({ kind: 'earliest' });
  if (args['to-latest']) targets.push({ kind: 'latest' });
  if (args['to-current']) targets.push({ kind: 'current' });
  if (args['to-offset'] !== undefined) targets.push({ kind: 'offset', offset: args['to-offset'] });
  if (args['shift-by'] !== undefined) targets.push({ kind: 'shift', by: args['shift-by'] });
  if (args['to-datetime'] !== undefined)
    targets.push({ kind: 'timestamp', timestamp: parseZonedTimestamp(args['to-datetime'], '--to-datetime') });
  if (args['by-duration'] !== undefined)
    targets.push({ kind: 'timestamp', timestamp: Date.now() - parseDuration(args['by-duration'], '--by-duration') });
  if (args['from-file'] !== undefined) {
    const { offsets, otherLines } = readPlanFile(args['from-file'], group);
    if (otherLines > 0) out.warn(`--from-file: ${otherLines} line(s) belong to other groups, which this command does not reset`);
    targets.push({ kind: 'offsets', offsets });
  }
  if (args['to-group'] !== undefined) targets.push({ kind: 'group', groupId: args['to-group'] });
  const target = targets[0];
  if (target === undefined || targets.length > 1) {
    throw new UsageError(
      target === undefined ? 'no reset target specified' : 'only one reset target can be specified',
      'one of --to-earliest --to-latest --to-current --to-offset --shift-by --to-datetime --by-duration --from-file --to-group',
    );
  }
  return target;
}

/** Returns the partitions selected by --topic, --from-file or --all-topics. */
async function partitionsOf(
  cluster: Cluster,
  args: {
    readonly group: string;
    readonly topic: string[] | undefined;
    readonly 'all-topics': boolean;
    readonly 'to-group': string | undefined;
  },
  target: ResetTarget,
): Promise<readonly TopicPartition[]> {
  if (target.kind === 'offsets' && args.topic === undefined) {
    for (const { topic, partition } of target.offsets) await selectPartitions(cluster, `${topic}:${partition}`);
    return target.offsets;
  }
  if (args['all-topics']) {
    const own = await fetchGroupPositions(cluster, args.group);
    // A new group has no offsets yet, so for `--all-topics` use the topics of the group that `--to-group` copies from.
    const source = own.length === 0 ? args['to-group'] : undefined;
    const committed = source === undefined ? own : await fetchGroupPositions(cluster, source);
    const topics = [...new Set(committed.map((one) => one.topic))];
    return (await Promise.all(topics.map((topic) => selectPartitions(cluster, topic)))).flat();
  }
  if (args.topic === undefined || args.topic.length === 0)
    throw new UsageError('which topics?', 'specify --topic NAME, --topic NAME:0,1 or --all-topics');
  const found = new Map<string, TopicPartition>();
  for (const given of args.topic) {
    for (const one of await selectPartitions(cluster, given)) found.set(partitionKey(one.topic, one.partition), one);
  }
  return [...found.values()];
}

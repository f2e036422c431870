/**
 * `kafka-consumer-groups --reset-offsets`: plans new offsets for one or several groups, and commits them with --execute.
 */
import { javaStringHash, maxOf } from '@jackdaw/base';
import {
  applyOffsetReset,
  describeGroupActivity,
  describeTopics,
  fetchOffsets,
  isInactive,
  listOffsets,
  planOffsetReset,
  type Cluster,
  type PlannedReset,
  type ResetTarget,
  type TopicPartition,
} from '@jackdaw/client';
import type { Context } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { parseDuration, parseLong, parseTimestamp } from '../../input/quantities.ts';
import { readGroupPlansFile } from '../../offset-plan.ts';
import { inHashOrder } from '../../output/java-hash-order.ts';
import { kafkaTable } from '../../output/kafka-table.ts';
import { offerUndo, warnOfPlan } from '../../reset-notes.ts';
import type { ScriptArgs, ScriptOptions } from '../script-args.ts';
import { GroupCommandFailure, javaExceptionText, javaMessage, printError } from './group-errors.ts';
import { distinctPartitions, inPartitionHashOrder, parseTopics, partitionName, selectGroups } from './group-selection.ts';

export const scenarioOptions = {
  'to-earliest': { takes: 'nothing', describe: 'Reset to the earliest offset' },
  'to-latest': { takes: 'nothing', describe: 'Reset to the latest offset' },
  'to-current': { takes: 'nothing', describe: 'Keep the current offsets; useful with --export' },
  'to-offset': { takes: 'value', describe: 'Reset to this offset' },
  'shift-by': { takes: 'value', describe: 'Shift by this many records; a negative value moves back' },
  'to-datetime': { takes: 'value', describe: 'Reset to the first record at or after this time, such as 2026-01-31T08:00:00.000' },
  'by-duration': { takes: 'value', describe: 'Reset to this long ago, such as PT1H30M' },
  'from-file': { takes: 'value', describe: 'Reset to the offsets in a CSV file that --export has written' },
} as const satisfies ScriptOptions;

/** Returns a group's target, or undefined if the file has no plan for it. */
type TargetOf = (groupId: string) => ResetTarget | undefined;

interface ResetRow extends PlannedReset {
  readonly groupId: string;
}

export async function resetOffsets(args: ScriptArgs, context: Context): Promise<void> {
  const { out } = context;
  if (args.has('dry-run') && args.has('execute')) throw new UsageError('--dry-run and --execute are mutually exclusive');
  const targetOf = parseScenario(args);
  const [scope, ...ignored] = ['from-file', 'all-topics', 'topic'].filter((name) => args.has(name));
  if (scope === undefined) throw new UsageError('which topics?', 'specify --topic NAME, --topic NAME:0,1 or --all-topics');
  for (const option of ignored) out.warn(`--${option} has no effect with --${scope}`);
  const groupIds = inHashOrder(await selectGroups(args, context), javaStringHash);
  const rows: ResetRow[] = [];
  for (const groupId of groupIds) {
    for (const row of await resetGroup(args, context, groupId, targetOf(groupId))) rows.push({ ...row, groupId });
  }
  const lines = args.has('export') ? csvLines(rows, args.values('group').length !== 1) : tableLines(groupIds, rows);
  for (const line of lines) out.line(line);
  if (!args.has('dry-run') && !args.has('execute')) out.warn('nothing was changed; add --execute to apply the reset');
}

function parseScenario(args: ScriptArgs): TargetOf {
  const names = Object.keys(scenarioOptions) as (keyof typeof scenarioOptions)[];
  const [name, other] = names.filter((one) => args.has(one));
  if (name === undefined || other !== undefined)
    throw new UsageError('exactly one reset target is required', `one of --${names.join(', --')}`);
  if (name === 'from-file') return readTargets(args.required(name), args.values('group').length === 1);
  const target = parseTarget(name, args.value(name) ?? '');
  return () => target;
}

function parseTarget(name: Exclude<keyof typeof scenarioOptions, 'from-file'>, text: string): ResetTarget {
  switch (name) {
    case 'to-earliest':
      return { kind: 'earliest' };
    case 'to-latest':
      return { kind: 'latest' };
    case 'to-current':
      return { kind: 'current' };
    case 'to-offset':
      return { kind: 'offset', offset: parseLong(text, '--to-offset') };
    case 'shift-by':
      return { kind: 'shift', by: parseLong(text, '--shift-by') };
    // The CLI's parsers would read a plain number as milliseconds, which Kafka's tool rejects.
    case 'to-datetime':
      if (!text.includes('T'))
        throw new UsageError(`--to-datetime: "${text}" has no time`, 'for example 2026-01-31T08:00:00.000');
      return { kind: 'timestamp', timestamp: Math.max(0, parseTimestamp(text, '--to-datetime')) };
    case 'by-duration':
      if (!/^P/i.test(text)) throw new UsageError(`--by-duration: "${text}" is not an ISO 8601 duration`, 'for example PT1H30M');
      return { kind: 'timestamp', timestamp: Math.max(0, Date.now() - parseDuration(text.toUpperCase(), '--by-duration')) };
  }
}

function readTargets(file: string, isOneGroup: boolean): TargetOf {
  const plans = readGroupPlansFile(file);
  if (Array.isArray(plans) && !isOneGroup)
    throw new UsageError(`--from-file: the lines of ${file} are not group,topic,partition,offset`, 'give exactly one --group');
  return (groupId) => {
    const offsets = Array.isArray(plans) ? plans : plans.get(groupId);
    return offsets && { kind: 'offsets', offsets };
  };
}

async function resetGroup(
  args: ScriptArgs,
  context: Context,
  groupId: string,
  target: ResetTarget | undefined,
): Promise<PlannedReset[]> {
  const cluster = await context.connect();
  const activity = await describeGroupActivity(cluster, groupId);
  if (activity.isShare) throw new UsageError(`"${groupId}" is a share group`, 'use `jackdaw group reset-offsets`');
  if (!isInactive(activity)) {
    const rule = `Assignments can only be reset if the group '${groupId}' is inactive`;
    printError(context, `${rule}, but the current state is ${activity.state}.`);
    return [];
  }
  if (target === undefined) {
    printError(context, `No reset plan for group ${groupId} found.`);
    return [];
  }
  const partitions = inPartitionHashOrder(distinctPartitions(await selectPartitions(args, cluster, groupId, target)));
  await expectLeaders(cluster, partitions);
  if (target.kind === 'timestamp') await warnOfLateTimestamp(context, cluster, partitions, target.timestamp);
  const plan = (await planOffsetReset(cluster, groupId, partitions, target)).map((row) =>
    // Kafka's tool keeps a current offset even if it is outside the log.
    target.kind === 'current' ? { ...row, newOffset: row.currentOffset ?? row.newOffset } : row,
  );
  warnOfPlan(context.out, groupId, target, plan);
  if (!args.has('execute') || plan.length === 0) return plan;
  offerUndo(context.out, groupId, plan);
  const error = (await applyOffsetReset(cluster, activity, plan)).find((outcome) => outcome.error !== undefined)?.error;
  if (error !== undefined) throw new GroupCommandFailure(javaMessage(error));
  return plan;
}

async function selectPartitions(
  args: ScriptArgs,
  cluster: Cluster,
  groupId: string,
  target: ResetTarget,
): Promise<readonly TopicPartition[]> {
  if (target.kind === 'offsets') return target.offsets;
  if (args.has('all-topics')) return fetchOffsets(cluster, groupId);
  const { partitions, wholeTopics } = parseTopics(args);
  const ofTopics = (await describeTopics(cluster, wholeTopics)).flatMap(({ name, topic, error }) => {
    if (error !== undefined) throw new GroupCommandFailure(javaMessage(error));
    return topic?.partitions.map(({ partition }) => ({ topic: name, partition })) ?? [];
  });
  return [...partitions, ...ofTopics];
}

async function expectLeaders(cluster: Cluster, partitions: readonly TopicPartition[]): Promise<void> {
  const leaders = new Map<string, number>();
  for (const { name, topic, error } of await describeTopics(cluster, [...new Set(partitions.map((one) => one.topic))])) {
    if (error !== undefined)
      throw new GroupCommandFailure(`java.util.concurrent.ExecutionException: ${javaExceptionText(error)}`);
    for (const { partition, leaderId } of topic?.partitions ?? [])
      leaders.set(partitionName({ topic: name, partition }), leaderId);
  }
  const missing = partitions.map(partitionName).filter((name) => !leaders.has(name));
  if (missing.length > 0) throw new GroupCommandFailure(`The partitions "${missing.join()}" do not exist`);
  const leaderless = partitions.map(partitionName).filter((name) => leaders.get(name) === -1);
  if (leaderless.length > 0) throw new GroupCommandFailure(`The partitions "${leaderless.join()}" have no leader`);
}

async function warnOfLateTimestamp(
  { out }: Context,
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestamp: number,
): Promise<void> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at: { timestamp } }));
  for (const { topic, partition } of inPartitionHashOrder(
    (await listOffsets(cluster, queries)).filter(({ offset }) => offset < 0),
  )) {
    out.line('');
    out.line(`Warn: Partition ${partition} from topic ${topic} is empty. Falling back to latest known offset.`);
  }
}

function tableLines(groupIds: readonly string[], rows: readonly ResetRow[]): string[] {
  if (groupIds.length === 0) return [''];
  return kafkaTable(rows, [
    {
      header: 'GROUP',
      width: maxOf(
        groupIds.map(({ length }) => length),
        15,
      ),
      value: (row) => row.groupId,
    },
    { header: 'TOPIC', minWidth: 15, value: (row) => row.topic },
    { header: 'PARTITION', width: 10, value: (row) => row.partition },
    { header: 'NEW-OFFSET', value: (row) => row.newOffset },
  ]);
}

function csvLines(rows: readonly ResetRow[], hasGroups: boolean): string[] {
  const lines = rows.map(({ groupId, topic, partition, newOffset }) =>
    [...(hasGroups ? [csvField(groupId)] : []), csvField(topic), partition, newOffset].join(),
  );
  return [...lines, ''];
}

/** Kafka's CSV library quotes a field that is longer than 24 characters, or has a character that precedes the dash. */
function csvField(text: string): string {
  return text.length > 24 || /[^\--\uffff]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

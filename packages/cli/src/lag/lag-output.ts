/** Formats a group's time lag, trend and warnings for `group list` and `group describe`. */
import { abridged } from '@jackdaw/base';
import type { GroupLag, LagStatus, LagWarning } from '@jackdaw/client';
import { formatDuration } from '../input/quantities.ts';
import { shellQuote } from '../invocation.ts';
import type { Output } from '../output/output.ts';

type Coverage = 'countedPartitions' | 'omittedPartitions';

export type LagFields = Omit<GroupLag, 'groupId' | 'lag' | 'partitions' | 'protectedOffsets' | Coverage> &
  Readonly<Record<Coverage, number | null>>;

/** The fields for JSON and YAML. Null means unknown. */
export function lagFieldsOf(lag: GroupLag | undefined): LagFields {
  return {
    lagSeconds: lag?.lagSeconds ?? null,
    trend: lag?.trend ?? null,
    growthRate: lag?.growthRate ?? null,
    catchUpSeconds: lag?.catchUpSeconds ?? null,
    stalledSeconds: lag?.stalledSeconds ?? null,
    retentionUsed: lag?.retentionUsed ?? null,
    expiresInSeconds: lag?.expiresInSeconds ?? null,
    deletedRecords: lag?.deletedRecords ?? null,
    skippedRecords: lag?.skippedRecords ?? null,
    pendingReplayRecords: lag?.pendingReplayRecords ?? null,
    offsetsBeyondEnd: lag?.offsetsBeyondEnd ?? null,
    countedPartitions: lag?.countedPartitions ?? null,
    omittedPartitions: lag?.omittedPartitions ?? null,
    mayOmitTopics: lag?.mayOmitTopics ?? false,
    warnings: lag?.warnings ?? [],
  };
}

/**
 * Formats the lag trend for a table cell. If some partitions or topics may not have been measured, the text says which part the
 * trend covers.
 */
export function trendCell({ trend, countedPartitions, omittedPartitions, mayOmitTopics }: LagFields): string | null {
  if (countedPartitions === null || omittedPartitions === null || omittedPartitions === 0) {
    return trend === 'caught-up' && mayOmitTopics ? 'caught-up in known topics' : trend;
  }
  return `${trend ?? 'unknown'} in ${countedPartitions} of ${countedPartitions + omittedPartitions} partitions`;
}

export function secondsText(seconds: number | null): string | null {
  if (seconds === null) return null;
  return seconds === 0 ? '0s' : formatDuration(seconds * 1_000);
}

/** Describes the trend in a sentence. Returns null if there is nothing to add to the table. */
export function trendSentence({ groupId, trend, growthRate, catchUpSeconds }: GroupLag): string | null {
  if (growthRate === null || trend === null || trend === 'caught-up' || trend === 'unconfirmed') return null;
  if (trend === 'steady') return `the lag of ${groupId} is steady, so the group is not catching up`;
  const rate = Math.abs(growthRate);
  const change = `the lag of ${groupId} is ${trend} by ${rate.toFixed(rate < 10 ? 1 : 0)} records/s`;
  return catchUpSeconds === null
    ? change
    : `${change}; the group will catch up in about ${secondsText(Math.ceil(catchUpSeconds))}`;
}

/** The maximum number of partitions named in one warning. */
const maxNamedPartitions = 5;

export function reportWarnings(out: Output, lag: GroupLag): void {
  for (const warning of lag.warnings) reportWarning(out, lag, warning);
}

export function reportWarning(out: Output, lag: GroupLag, warning: LagWarning): void {
  const names = lag.partitions.filter((one) => one.warnings.includes(warning)).map((one) => `${one.topic}-${one.partition}`);
  out.warn(warningText(warning, lag.groupId, abridged(names, maxNamedPartitions), lag));
  if (warning === 'skipped') {
    // The skipped records are the oldest in their partitions, so a reset to the earliest offset replays them.
    const command = resetCommand(lag, warning, '--to-earliest');
    out.note(`to replay them and the records after them, run \`${command}\`; to accept the loss, use --to-current instead`);
  } else if (warning === 'pending-replay') {
    out.note(`if the group has processed them, confirm the replay with \`${resetCommand(lag, warning, '--to-current')}\``);
  }
}

/** Returns the command that resets the partitions which have the warning. */
function resetCommand({ groupId, partitions }: GroupLag, warning: LagWarning, target: string): string {
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition, warnings } of partitions) {
    if (warnings.includes(warning)) byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  }
  const topics = Array.from(
    byTopic,
    ([topic, indexes]) => `--topic${topic.startsWith('-') ? '=' : ' '}${topic}:${indexes.join()}`,
  );
  const group = shellQuote(groupId.startsWith('-') ? `--group=${groupId}` : groupId);
  return `jackdaw group reset-offsets ${group} ${topics.join(' ')} ${target} --live --execute`;
}

function warningText(warning: LagWarning, group: string, partitions: string, lag: LagStatus): string {
  const stalled = secondsText(lag.stalledSeconds);
  if (warning === 'stuck') return `${group} is stuck: it has made no progress in ${partitions} for up to ${stalled}`;
  if (warning === 'slow')
    return `${group} is slow: its consumers work on other partitions, and have left ${partitions} waiting for up to ${stalled}`;
  if (warning === 'stopped') return `${group} has no members, and has made no progress in ${partitions} for up to ${stalled}`;
  if (warning === 'deleted') return `${lag.deletedRecords} record(s) in ${partitions} were deleted before ${group} read them`;
  if (warning === 'skipped') return `${group} skipped ${lag.skippedRecords} record(s) that are still in ${partitions}`;
  if (warning === 'pending-replay') {
    const repeated = `${lag.pendingReplayRecords} record(s) of ${partitions}`;
    return `${group} will read ${repeated} again after a restart or rebalance, because its replay is not confirmed`;
  }
  if (warning === 'beyond-end') {
    const remedy = 'see `jackdaw group reset-offsets --help`';
    return `the offset of ${group} is beyond the end of ${partitions}, so it may skip records; ${remedy}`;
  }
  const records = `records in ${partitions} that ${group} has not read`;
  if (lag.expiresInSeconds === null) {
    const percent = Math.floor((lag.retentionUsed ?? 0) * 100);
    return `${records} will soon be deleted, because newer ones fill ${percent}% of retention.bytes`;
  }
  const when = lag.expiresInSeconds === 0 ? 'have expired' : `expire in ${secondsText(lag.expiresInSeconds)}`;
  return `${records} ${when}; raise retention.ms to keep them`;
}

/** The warning for `--stuck-after` on a cluster whose coordinators keep no history of the groups' progress. */
export const noHistoryWarning = 'this cluster does not track the progress of groups, so --stuck-after has no effect';

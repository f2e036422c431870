// A group's lag in time, its trend, and the warnings about it.
import { Fragment } from 'preact';
import type { GroupDetail, GroupProgress, ListedLag, PartitionProgress } from '../../src/contract.ts';
import { count, duration, plural, short } from '../format.ts';
import { clusterCommand, quoted } from '../state/command.ts';
import { Badge, Command, type Tone } from './texts.tsx';

type Warning = GroupProgress['warnings'][number];

const badges: Readonly<Record<Warning, readonly [Tone, string]>> = {
  stuck: ['bad', 'stuck'],
  slow: ['warn', 'slow'],
  stopped: ['warn', 'stopped'],
  retention: ['warn', 'near retention'],
  deleted: ['bad', 'missed records'],
  skipped: ['bad', 'skipped records'],
  'pending-replay': ['warn', 'pending replay'],
  'beyond-end': ['bad', 'offset beyond end'],
};

export function seconds(value: number): string {
  if (value === 0) return '0 s';
  return value < 60 ? `${Number(value.toFixed(value < 10 ? 1 : 0))} s` : duration(value * 1000);
}

export function TimeLag({ lagSeconds, warnings }: PartitionProgress) {
  return (
    <span class="time-lag">
      {warnings.map((warning) => (
        <Badge key={warning} tone={badges[warning][0]}>
          {badges[warning][1]}
        </Badge>
      ))}
      <span class={lagSeconds === null || lagSeconds === 0 ? 'quiet' : ''} title="The age of the oldest unread record">
        {lagSeconds === null ? 'unknown' : seconds(lagSeconds)}
      </span>
    </span>
  );
}

export function Trend({ trend, catchUpSeconds, omittedPartitions, mayOmitTopics }: GroupProgress & ListedLag) {
  if (trend === 'caught-up' && (omittedPartitions > 0 || mayOmitTopics))
    return <span class="quiet">caught up where counted</span>;
  if (trend === 'shrinking' && catchUpSeconds !== null) return <span>catches up in {seconds(Math.ceil(catchUpSeconds))}</span>;
  return <span class={trend === 'growing' ? 'text-warn' : 'quiet'}>{trendText(trend)}</span>;
}

function trendText(trend: GroupProgress['trend']): string {
  return trend === 'caught-up' ? 'caught up' : (trend ?? 'unknown');
}

/** The summary at the top of a group's page. */
export function LagSummary({ group }: { group: GroupDetail }) {
  const { lag, lagSeconds, trend, growthRate, catchUpSeconds, warnings, omittedPartitions, offsets } = group;
  const isChanging = growthRate !== null && (trend === 'growing' || trend === 'shrinking');
  const figures: readonly (readonly [title: string, value: string, note: string])[] = [
    ['Time lag', lagSeconds === null ? 'unknown' : seconds(lagSeconds), 'age of the oldest unread record'],
    ['Lag', lag === null ? 'unknown' : count(lag), 'records'],
    ['Trend', trendText(trend), isChanging ? `by ${rateText(Math.abs(growthRate))} records/s` : 'last two minutes'],
    ['Catches up', catchUpText(trend, catchUpSeconds), 'at the current rates'],
  ];
  return (
    <div class="lag-summary">
      {warnings.map((warning) => (
        <Fragment key={warning}>
          <p class={badges[warning][0] === 'bad' ? 'problem' : 'note warn'} role="status">
            {warningText(warning, group)}
          </p>
          {warning === 'skipped' && <Command text={resetCommand(group, warning, '--to-earliest')} />}
          {warning === 'pending-replay' && <Command text={resetCommand(group, warning, '--to-current')} />}
        </Fragment>
      ))}
      {omittedPartitions > 0 && (
        <p class="note">
          The group has no committed offset for {count(omittedPartitions)} of{' '}
          {plural(omittedPartitions + offsets.length, 'partition')} in its topics. It has no subscription to them, so these
          figures leave them out.
        </p>
      )}
      {group.mayOmitTopics && (
        <p class="note">
          The group may also read topics that these figures leave out: its subscription is unknown, or you may not describe them.
        </p>
      )}
      <dl class="figures">
        {figures.map(([title, value, note]) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>
              <b>{value}</b>
              <small>{note}</small>
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}

/** Returns the command that resets the partitions which have the warning. */
function resetCommand({ id, offsets }: GroupDetail, warning: Warning, target: string): string {
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition, warnings } of offsets) {
    if (warnings.includes(warning)) byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  }
  const topics = Array.from(byTopic, ([topic, indexes]) => quoted(`--topic=${topic}:${indexes.join()}`));
  return clusterCommand(`group reset-offsets ${quoted(`--group=${id}`)} ${topics.join(' ')} ${target} --live --execute`);
}

function rateText(perSecond: number): string {
  return perSecond < 0.1 ? 'less than 0.1' : short(perSecond);
}

function catchUpText(trend: GroupProgress['trend'], catchUpSeconds: number | null): string {
  if (trend === null || trend === 'unconfirmed') return 'unknown';
  if (catchUpSeconds === null) return 'never';
  return trend === 'caught-up' ? '–' : `in ${seconds(Math.ceil(catchUpSeconds))}`;
}

function warningText(
  warning: Warning,
  { stalledSeconds, expiresInSeconds, retentionUsed, deletedRecords, skippedRecords, pendingReplayRecords }: GroupProgress,
): string {
  const stalled = seconds(stalledSeconds ?? 0);
  if (warning === 'stuck') return `The group is stuck: a partition with unread records has made no progress for ${stalled}.`;
  if (warning === 'slow')
    return `The group is slow: a partition has waited ${stalled} while its consumer works on other partitions.`;
  if (warning === 'stopped') return `The group has no members, and has made no progress for ${stalled}.`;
  if (warning === 'deleted') return `The group missed ${plural(deletedRecords ?? 0, 'record')}, deleted before it read them.`;
  if (warning === 'skipped') {
    const replay = 'This command replays them, and the records after them:';
    return `The group skipped ${plural(skippedRecords ?? 0, 'record')} that can still be read. ${replay}`;
  }
  if (warning === 'pending-replay') {
    const records = plural(pendingReplayRecords ?? 0, 'record');
    const remedy = 'If it has processed them, this command confirms the replay:';
    return `The group will read ${records} again after a restart or rebalance, because its replay is not confirmed. ${remedy}`;
  }
  if (warning === 'beyond-end')
    return 'A committed offset is beyond the end of its partition, so the group may skip records. Reset it.';
  if (expiresInSeconds === null) {
    return `Unread records will soon be deleted: newer ones fill ${Math.floor((retentionUsed ?? 0) * 100)} % of retention.bytes.`;
  }
  const when = expiresInSeconds === 0 ? 'have expired' : `expire in ${seconds(expiresInSeconds)}`;
  return `Unread records ${when}. Raise retention.ms to keep them.`;
}

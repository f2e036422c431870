/**
 * The output of `group describe --tasks` and `--topology` for streams groups.
 */
import { lagOfTask, partitionKey } from '@jackdaw/client';
import type { GroupLag, ProcessorGraph, ProcessorNode, StreamsDetails, StreamsTask, TopicPartition } from '@jackdaw/client';
import type { GroupView } from '../group-view.ts';
import { secondsText } from '../lag/lag-output.ts';
import type { Listing } from './output.ts';

export interface TaskRow extends StreamsTask {
  readonly group: string;
  readonly lag: number | null;
  readonly lagSeconds: number | null;
  readonly clientId: string | null;
  readonly host: string | null;
  readonly standbyClientIds: readonly string[];
}

export function taskRowsOf({ group, rows }: GroupView, measured: GroupLag | undefined): TaskRow[] {
  const keyOf = ({ topic, partition }: TopicPartition): string => partitionKey(topic, partition);
  const lags = new Map(rows.map((row) => [keyOf(row), row.lag]));
  const timeLags = new Map(measured?.partitions.map((one) => [keyOf(one), one.lagSeconds]));
  const members = new Map(group.members.map((member) => [member.memberId, member]));
  return (group.streams?.tasks ?? []).map((task) => {
    const seconds = task.partitions.map((partition) => timeLags.get(keyOf(partition)) ?? null);
    const owner = task.activeMemberId === null ? undefined : members.get(task.activeMemberId);
    return {
      group: group.groupId,
      ...task,
      lag: lagOfTask(task, (partition) => lags.get(keyOf(partition)) ?? null),
      lagSeconds: seconds.reduce((max, one) => (max === null || one === null ? null : Math.max(max, one)), 0),
      clientId: owner?.clientId ?? null,
      host: owner?.host ?? null,
      standbyClientIds: task.standbyMemberIds.map((memberId) => members.get(memberId)?.clientId ?? memberId),
    };
  });
}

export function tasksListing(rows: readonly TaskRow[]): Listing<TaskRow> {
  return {
    rows,
    columns: [
      { header: 'GROUP', value: (row) => row.group },
      { header: 'TASK', value: (row) => row.id },
      {
        header: 'LAG',
        align: 'right',
        value: (row) => row.lag,
        tone: (row) => (row.lag === null ? 'dim' : row.lag > 0 ? 'warn' : 'good'),
      },
      { header: 'TIME LAG', align: 'right', value: (row) => secondsText(row.lagSeconds) },
      { header: 'ACTIVE', value: (row) => row.clientId },
      { header: 'HOST', value: (row) => row.host, wide: true },
      { header: 'STANDBY', value: (row) => row.standbyClientIds.join(',') },
      {
        header: 'PARTITIONS',
        value: (row) => row.partitions.map((one) => `${one.topic}-${one.partition}`).join(','),
        wide: true,
      },
    ],
    name: (row) => row.id,
  };
}

/** Lists each subtopology's topics and, if they are known, its processors. */
export function topologyLines({ subtopologies, tasks }: StreamsDetails, processors: ProcessorGraph | null): string[] {
  const taskCounts = new Map<string, number>();
  for (const { subtopologyId } of tasks) taskCounts.set(subtopologyId, (taskCounts.get(subtopologyId) ?? 0) + 1);
  const nodes = new Map(processors?.subtopologies.map((one) => [one.id, one.nodes]));
  const labeled = (label: string, topics: readonly string[]): string[] =>
    topics.length === 0 ? [] : [`  ${label.padEnd(15)}${topics.join(', ')}`];
  return [
    ...subtopologies.flatMap(({ id, sourceTopics, repartitionSourceTopics, repartitionSinkTopics, changelogTopics }) => [
      `subtopology ${id}, ${taskCounts.get(id) ?? 0} task(s)`,
      ...labeled('reads', [...sourceTopics, ...repartitionSourceTopics]),
      ...labeled('repartitions', repartitionSinkTopics),
      ...labeled('changelogs', changelogTopics),
      ...(nodes.get(id) ?? []).map(nodeLine),
    ]),
    ...(processors?.globalStores ?? []).flatMap((store) => ['global store', ...store.nodes.map(nodeLine)]),
  ];
}

function nodeLine({ name, type, topics, stores, successors }: ProcessorNode): string {
  const details = [
    topics.length === 0 ? '' : ` (${topics.join(', ')})`,
    stores.length === 0 ? '' : ` [${stores.join(', ')}]`,
    successors.length === 0 ? '' : ` -> ${successors.join(', ')}`,
  ];
  return `  ${type.padEnd(15)}${name}${details.join('')}`;
}

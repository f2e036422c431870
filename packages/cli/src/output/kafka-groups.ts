/**
 * Reproduces the output of `kafka-consumer-groups` column for column, for scripts that parse it.
 */
import { grouped, maxOf } from '@jackdaw/base';
import type { GroupMember, ListedGroup, TopicPartition } from '@jackdaw/client';
import type { GroupView } from '../group-view.ts';
import type { Output } from './output.ts';

const missing = '-';

/**
 * Formats `--list`: only the group ids, unless states or types are requested. Share groups follow kafka-share-groups, which has
 * no type column.
 */
export function kafkaGroupList(
  groups: readonly Pick<ListedGroup, 'groupId' | 'type' | 'state'>[],
  { hasTypes, hasStates, isOfShares }: { readonly hasTypes: boolean; readonly hasStates: boolean; readonly isOfShares: boolean },
): string[] {
  const longest = maxOf(
    groups.map(({ groupId }) => groupId.length),
    15,
  );
  if (isOfShares && hasStates) {
    return [['GROUP', 'STATE'], ...groups.map(({ groupId, state }) => [groupId, state])].map((cells) =>
      joinCells(cells, [longest]),
    );
  }
  if (isOfShares || (!hasTypes && !hasStates)) return groups.map(({ groupId }) => groupId);
  const cellsOf = (groupId: string, type: string, state: string): string[] => [
    groupId,
    ...(hasTypes ? [type] : []),
    ...(hasStates ? [state] : []),
  ];
  const rows = groups.map(({ groupId, type, state }) => cellsOf(groupId, typeNames.get(type) ?? type, state));
  return [cellsOf('GROUP', 'TYPE', 'STATE'), ...rows].map((cells) => joinCells(cells, [longest + 10, 20, 20]));
}

/** The group type names as Kafka's tool prints them. */
const typeNames: ReadonlyMap<string, string> = new Map([
  ['classic', 'Classic'],
  ['consumer', 'Consumer'],
  ['share', 'Share'],
  ['streams', 'Streams'],
]);

export type GroupAspect = 'offsets' | 'members' | 'state';

/** Prints `--describe` for one consumer group. As with Kafka's tool, the note about its state goes to standard error. */
export function printKafkaGroup(out: Output, view: GroupView, aspect: GroupAspect, isVerbose: boolean): void {
  const format = { offsets: kafkaGroupOffsets, members: kafkaGroupMembers, state: kafkaGroupState }[aspect];
  for (const line of kafkaStateNote(view.group)) out.note(line);
  for (const line of format(view, { isVerbose })) out.line(line);
}

/** Formats the offsets table: a blank line, the header and the rows, with Kafka's minimum column widths. */
export function kafkaGroupOffsets({ group, rows: all }: GroupView, options: { readonly isVerbose: boolean }): string[] {
  // Kafka's tool lists only committed or assigned partitions: by member, starting with the largest assignment, and then the rest.
  const byMember = grouped(all, ({ consumerId }) => consumerId);
  const rows = [
    ...group.members
      .toSorted((one, other) => other.partitions.length - one.partitions.length)
      .flatMap(({ memberId }) => byMember.get(memberId) ?? []),
    ...(byMember.get(null) ?? []).filter(({ currentOffset }) => currentOffset !== null),
  ];
  if (rows.length === 0) return [];
  return kafkaTable(rows, [
    { header: 'GROUP', minWidth: 15, value: (row) => row.group },
    { header: 'TOPIC', minWidth: 15, value: (row) => row.topic },
    { header: 'PARTITION', width: 10, value: (row) => row.partition },
    { header: 'LEADER-EPOCH', width: 15, value: (row) => row.leaderEpoch, isShown: options.isVerbose },
    { header: 'CURRENT-OFFSET', width: 15, value: (row) => row.currentOffset },
    { header: 'LOG-END-OFFSET', width: 15, value: (row) => row.logEndOffset },
    {
      header: 'LAG',
      width: 15,
      // Unlike `row.lag`, this is negative for an offset beyond the end, and unknown without a committed offset.
      value: (row) => (row.currentOffset === null || row.logEndOffset === null ? null : row.logEndOffset - row.currentOffset),
    },
    { header: 'CONSUMER-ID', minWidth: 15, value: (row) => row.consumerId },
    { header: 'HOST', minWidth: 15, value: (row) => row.host },
    { header: 'CLIENT-ID', value: (row) => row.clientId },
  ]);
}

export function kafkaGroupMembers({ group }: GroupView, { isVerbose }: { readonly isVerbose: boolean }): string[] {
  const members: readonly GroupMember[] = group.members;
  const hasInstances = members.some(({ groupInstanceId }) => (groupInstanceId ?? '') !== '');
  const isMigrating = new Set(members.map(({ assigned }) => assigned?.isClassic)).size > 1;
  const verbose: KafkaColumn<GroupMember>[] = [
    { header: 'CURRENT-EPOCH', width: 15, value: ({ assigned }) => assigned?.memberEpoch ?? null },
    { header: 'CURRENT-ASSIGNMENT', minWidth: 20, value: ({ partitions }) => assignmentText(partitions) },
    { header: 'TARGET-EPOCH', width: 15, value: () => group.assignmentEpoch },
    { header: 'TARGET-ASSIGNMENT', minWidth: 20, value: ({ assigned }) => assignmentText(assigned?.targetPartitions ?? []) },
    { header: 'UPGRADED', value: ({ assigned }) => String(assigned?.isClassic !== true), isShown: isMigrating },
  ];
  return kafkaTable(members, [
    { header: 'GROUP', minWidth: 15, value: () => group.groupId },
    { header: 'CONSUMER-ID', minWidth: 15, value: (member) => member.memberId },
    { header: 'GROUP-INSTANCE-ID', minWidth: 17, value: (member) => member.groupInstanceId ?? '', isShown: hasInstances },
    { header: 'HOST', minWidth: 15, value: (member) => member.host },
    { header: 'CLIENT-ID', minWidth: 15, value: (member) => member.clientId },
    { header: '#PARTITIONS', width: 15, value: (member) => member.partitions.length },
    // Without --verbose, each line ends with a space.
    ...(isVerbose ? verbose : [{ header: '', value: () => '' }]),
  ]);
}

export interface KafkaColumn<Row> {
  readonly header: string;
  /** Null prints a dash. */
  readonly value: (row: Row) => string | number | null;
  /** A fixed width, which a longer value exceeds. */
  readonly width?: number;
  /** The width unless a value is longer. */
  readonly minWidth?: number;
  readonly isShown?: boolean;
}

/** Formats a blank line, the header and the rows. */
export function kafkaTable<Row>(rows: readonly Row[], all: readonly KafkaColumn<Row>[]): string[] {
  const columns = all.filter(({ isShown }) => isShown !== false);
  const lines = rows.map((row) => columns.map(({ value }) => String(value(row) ?? missing)));
  const widths = columns.map(({ width = 0, minWidth }, i) =>
    minWidth === undefined
      ? width
      : maxOf(
          lines.map((cells) => cells[i]?.length ?? 0),
          minWidth,
        ),
  );
  return ['', ...[columns.map(({ header }) => header), ...lines].map((cells) => joinCells(cells, widths))];
}

/** Formats an assignment like `orders:0,1;payments:2`. */
export function assignmentText(partitions: readonly TopicPartition[]): string {
  const byTopic = new Map<string, number[]>();
  for (const { topic, partition } of partitions) byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition]);
  const topics = Array.from(byTopic, ([topic, numbers]) => `${topic}:${numbers.toSorted((one, other) => one - other).join()}`);
  return topics.length === 0 ? missing : topics.toSorted().join(';');
}

export function kafkaGroupState({ group, coordinator: address }: GroupView, options: { readonly isVerbose: boolean }): string[] {
  const coordinator = `${address}  (${group.coordinatorId})`;
  const widths = [
    Math.max(15, group.groupId.length),
    Math.max(25, coordinator.length),
    20,
    20,
    ...(options.isVerbose ? [15, 25] : []),
  ];
  const epochs = options.isVerbose ? ['GROUP-EPOCH', 'TARGET-ASSIGNMENT-EPOCH'] : [];
  const header = ['GROUP', 'COORDINATOR (ID)', 'ASSIGNMENT-STRATEGY', 'STATE', ...epochs, '#MEMBERS'];
  const row = [
    group.groupId,
    coordinator,
    group.protocol === '' ? missing : group.protocol,
    group.state,
    ...(options.isVerbose ? [group.groupEpoch, group.assignmentEpoch].map((epoch) => String(epoch ?? missing)) : []),
    String(group.members.length),
  ];
  return ['', joinCells(header, widths), joinCells(row, widths)];
}

const rebalancing: ReadonlySet<string> = new Set(['PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling']);

export function kafkaStateNote({ groupId, state }: Pick<GroupView['group'], 'groupId' | 'state'>): string[] {
  if (state === 'Empty') return ['', `Consumer group '${groupId}' has no active members.`];
  if (rebalancing.has(state)) return ['', `Warning: Consumer group '${groupId}' is rebalancing.`];
  return [];
}

/** Pads and joins cells. As in Kafka's output, a final cell without a width is not padded. */
export function joinCells(cells: readonly string[], widths: readonly number[]): string {
  return cells.map((cell, i) => (i < widths.length ? cell.padEnd(widths[i] as number) : cell)).join(' ');
}

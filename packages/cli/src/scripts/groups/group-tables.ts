/**
 * The tables of Kafka 4.4's kafka-consumer-groups. `jackdaw group describe -o kafka` has fewer columns and another order of rows,
 * which programs may rely on.
 */
import { grouped, maxOf } from '@jackdaw/base';
import type { GroupMember } from '@jackdaw/client';
import type { GroupView } from '../../group-view.ts';
import { assignmentText, joinCells, kafkaGroupState, stateNote } from '../../output/kafka-groups.ts';
import type { Output } from '../../output/output.ts';

type GroupAspect = 'offsets' | 'members' | 'state';

/** Prints `--describe` for one consumer group. As with Kafka's tool, the note about its state goes to standard error. */
export function printKafkaGroup(out: Output, view: GroupView, aspect: GroupAspect, isVerbose: boolean): void {
  const format = { offsets: offsetsTable, members: membersTable, state: kafkaGroupState }[aspect];
  for (const line of stateNote(view.group.groupId, view.group.state)) out.note(line);
  for (const line of format(view, { isVerbose })) out.line(line);
}

/** Formats the offsets table: a blank line, the header and the rows, with Kafka's minimum column widths. */
function offsetsTable({ group, rows: all }: GroupView, options: { readonly isVerbose: boolean }): string[] {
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

function membersTable({ group }: GroupView, { isVerbose }: { readonly isVerbose: boolean }): string[] {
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
  const lines = rows.map((row) => columns.map(({ value }) => String(value(row) ?? '-')));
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

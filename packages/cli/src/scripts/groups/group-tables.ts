/**
 * The tables of Kafka 4.4's kafka-consumer-groups. `jackdaw group describe -o kafka` has fewer columns and another order of rows,
 * which programs may rely on.
 */
import type { GroupView } from '../../group-view.ts';
import { kafkaGroupState, membersTable, offsetsTable, stateNote } from '../../output/kafka-groups.ts';
import type { Output } from '../../output/output.ts';

type GroupAspect = 'offsets' | 'members' | 'state';

/** Prints `--describe` for one consumer group. As with Kafka's tool, the note about its state goes to standard error. */
export function printKafkaGroup(out: Output, view: GroupView, aspect: GroupAspect, isVerbose: boolean): void {
  const format = { offsets: offsetsByMember, members: membersTable, state: kafkaGroupState }[aspect];
  for (const line of stateNote(view.group.groupId, view.group.state)) out.note(line);
  for (const line of format(view, { isVerbose })) out.line(line);
}

function offsetsByMember({ group, rows: all }: GroupView, options: { readonly isVerbose: boolean }): string[] {
  // Kafka's tool lists only committed or assigned partitions: by member, starting with the largest assignment, and then the rest.
  const byMember = Map.groupBy(all, ({ consumerId }) => consumerId);
  const rows = [
    ...group.members
      .toSorted((one, other) => other.partitions.length - one.partitions.length)
      .flatMap(({ memberId }) => byMember.get(memberId) ?? []),
    ...(byMember.get(null) ?? []).filter(({ currentOffset }) => currentOffset !== null),
  ];
  // Kafka's lag is negative for an offset beyond the end.
  const withLag = rows.map((row) => ({
    ...row,
    lag: row.currentOffset === null || row.logEndOffset === null ? null : row.logEndOffset - row.currentOffset,
  }));
  return offsetsTable(withLag, options);
}

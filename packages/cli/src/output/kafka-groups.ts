/**
 * Reproduces the output of `kafka-consumer-groups` column for column, for scripts that parse it.
 */
import { maxOf } from '@jackdaw/base';
import type { ListedGroup, TopicPartition } from '@jackdaw/client';
import type { GroupView } from '../group-view.ts';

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

/** Formats the offsets table: a blank line, the header and the rows, with Kafka's minimum column widths. */
export function kafkaGroupOffsets({ group, rows: all }: GroupView, options: { readonly isVerbose: boolean }): string[] {
  // Kafka's tool lists only committed or assigned partitions, and shows no lag without a committed offset.
  const rows = all.filter(({ currentOffset, consumerId }) => currentOffset !== null || consumerId !== null);
  const text = (value: string | number | null): string => (value === null ? missing : String(value));
  const note = stateNote(group.groupId, group.state);
  if (rows.length === 0) return note;
  const wide = (minimum: number, values: readonly string[]): number =>
    maxOf(
      values.map((value) => value.length),
      minimum,
    );
  const widths = [
    wide(15, [group.groupId]),
    wide(
      15,
      rows.map((row) => row.topic),
    ),
    10,
    ...(options.isVerbose ? [15] : []),
    15,
    15,
    15,
    wide(
      15,
      rows.map((row) => text(row.consumerId)),
    ),
    wide(
      15,
      rows.map((row) => text(row.host)),
    ),
  ];
  const epochHeader = options.isVerbose ? ['LEADER-EPOCH'] : [];
  const header = [
    'GROUP',
    'TOPIC',
    'PARTITION',
    ...epochHeader,
    'CURRENT-OFFSET',
    'LOG-END-OFFSET',
    'LAG',
    'CONSUMER-ID',
    'HOST',
    'CLIENT-ID',
  ];
  const lines = rows.map((row) => [
    row.group,
    row.topic,
    String(row.partition),
    ...(options.isVerbose ? [text(row.leaderEpoch)] : []),
    text(row.currentOffset),
    text(row.logEndOffset),
    text(row.currentOffset === null ? null : row.lag),
    text(row.consumerId),
    text(row.host),
    text(row.clientId),
  ]);
  return [...note, '', ...[header, ...lines].map((cells) => joinCells(cells, widths))];
}

export function kafkaGroupMembers({ group }: GroupView, options: { readonly isVerbose: boolean }): string[] {
  const note = stateNote(group.groupId, group.state);
  if (group.members.length === 0) return note;
  const wide = (minimum: number, values: readonly string[]): number =>
    maxOf(
      values.map((value) => value.length),
      minimum,
    );
  const assignments = group.members.map(({ partitions, assigned }) => [
    String(assigned?.memberEpoch ?? missing),
    assignmentText(partitions),
    String(assigned === null ? missing : (group.assignmentEpoch ?? missing)),
    assigned === null ? missing : assignmentText(assigned.targetPartitions),
  ]);
  const widths = [
    ...[[group.groupId], ...fieldsOf(group.members)].map((values) => wide(15, values)),
    15,
    ...(options.isVerbose
      ? [
          15,
          wide(
            20,
            assignments.map(([, text = '']) => text),
          ),
          15,
          wide(
            20,
            assignments.map((all) => all[3] ?? ''),
          ),
        ]
      : []),
  ];
  const more = options.isVerbose ? ['CURRENT-EPOCH', 'CURRENT-ASSIGNMENT', 'TARGET-EPOCH', 'TARGET-ASSIGNMENT'] : [''];
  const header = ['GROUP', 'CONSUMER-ID', 'HOST', 'CLIENT-ID', '#PARTITIONS', ...more];
  const rows = group.members.map(({ memberId, host, clientId, partitions }, index) => [
    group.groupId,
    memberId,
    host,
    clientId,
    String(partitions.length),
    ...(options.isVerbose ? (assignments[index] ?? []) : ['']),
  ]);
  return [...note, '', ...[header, ...rows].map((cells) => joinCells(cells, widths))];
}

function fieldsOf(members: GroupView['group']['members']): string[][] {
  return [members.map(({ memberId }) => memberId), members.map(({ host }) => host), members.map(({ clientId }) => clientId)];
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

export function stateNote(groupId: string, state: string): string[] {
  if (state === 'Empty') return ['', `Consumer group '${groupId}' has no active members.`];
  if (rebalancing.has(state)) return ['', `Warning: Consumer group '${groupId}' is rebalancing.`];
  return [];
}

/** Pads and joins cells. As in Kafka's output, a final cell without a width is not padded. */
export function joinCells(cells: readonly string[], widths: readonly number[]): string {
  return cells.map((cell, i) => (i < widths.length ? cell.padEnd(widths[i] as number) : cell)).join(' ');
}

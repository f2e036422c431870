/** `jackdaw group peek`: shows the records that a consumer group reads next, without changing its offsets. */
import {
  describeGroupLag,
  describeGroupPositions,
  explainUnreadRecords,
  fetchOffsets,
  maxUnreadRecords,
  partitionKey,
  readUnreadRecords,
  type Cluster,
  type GroupActivity,
  type GroupPosition,
  type TopicPartition,
  type UnreadRecords,
} from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { exitCodes, MissingName } from '../../failure.ts';
import { selectPartitions } from '../../find-topic.ts';
import { integer, repeated } from '../../input/options.ts';
import { secondsText } from '../../lag/lag-output.ts';
import { decoderOptions } from '../../schema/decoder-options.ts';
import { SchemaDecoder } from '../../schema/schema-decoder.ts';
import { unreadRecordData, unreadRecordLines } from '../../unread-output.ts';
import { findConsumerGroup, maxUnreadBytes, pageReaderOf, partitionArgs } from '../../unread-records.ts';

interface Peeked extends UnreadRecords {
  readonly position: GroupPosition;
  readonly stalledSeconds: number | null;
  readonly notes: readonly string[];
}

/** Without --topic, only the partitions that have been stalled the longest are read. */
const maxPartitions = 10;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('group', { type: 'string', describe: 'Group id' })
      .option('topic', { ...repeated('A topic, or topic:0,1. The default is the partitions with lag'), alias: 't' })
      .option('max-messages', {
        ...integer('max-messages', 'The number of records of each partition. The default is 1', {
          min: 1,
          max: maxUnreadRecords,
        }),
        alias: 'n',
      })
      .options(decoderOptions),
  run: async (args, context) => {
    const { out } = context;
    const { group: groupId } = args;
    if (groupId === undefined) throw new MissingName('group');
    const cluster = await context.connect({ withCodecs: true });
    const group = await findConsumerGroup(cluster, groupId);
    const lags = (await describeGroupLag(cluster, groupId))?.partitions ?? [];
    const stalls = new Map(lags.map((lag) => [partitionKey(lag.topic, lag.partition), lag.stalledSeconds]));
    const stallOf = ({ topic, partition }: TopicPartition) => stalls.get(partitionKey(topic, partition)) ?? null;
    const partitions = await (args.topic === undefined ? partitionsOf(cluster, group, lags) : selected(cluster, args.topic));
    let positions = await describeGroupPositions(cluster, groupId, distinct(partitions));
    if (args.topic === undefined) {
      const behind = positions.filter(
        ({ committedOffset, startOffset, endOffset }) => (committedOffset ?? startOffset) !== endOffset,
      );
      positions = behind.toSorted((a, b) => (stallOf(b) ?? 0) - (stallOf(a) ?? 0)).slice(0, maxPartitions);
      if (behind.length > maxPartitions)
        out.warn(`showing ${maxPartitions} of ${behind.length} partitions with lag; select others with --topic`);
    }
    const limits = { maxRecords: args['max-messages'] ?? 1, maxBytes: maxUnreadBytes };
    const decoder = new SchemaDecoder(context, args);
    const peeked: Peeked[] = [];
    for (const position of positions) {
      const unread = await readUnreadRecords(pageReaderOf(cluster), position, limits);
      await decoder.decode(unread.records);
      peeked.push({ ...unread, position, stalledSeconds: stallOf(position), notes: explainUnreadRecords(position, unread) });
    }
    await out.sheet({
      name: peeked.map(({ position }) => `${position.topic}-${position.partition}`).join('\n'),
      data: peeked.map(({ position, stalledSeconds, records, hasMore, notes }) => {
        return { ...position, stalledSeconds, records: records.map((one) => unreadRecordData(one, decoder)), hasMore, notes };
      }),
      lines: () => peeked.flatMap((one, i) => [...(i === 0 ? [] : ['']), ...linesOf(one, decoder)]),
    });
    const first = peeked.find(({ records }) => records.length > 0);
    if (peeked.length === 0) out.note(`${groupId} has no unread records`);
    if (first?.hasMore === true && limits.maxRecords === 1)
      out.note('consumers commit once per poll, so the record that fails may be a later one; -n 20 shows more');
    if (first !== undefined)
      out.note(`to copy or skip a record, start with \`jackdaw ${partitionArgs('skip', groupId, first.position)}\``);
    return decoder.isIncomplete ? exitCodes.failed : exitCodes.done;
  },
});

/**
 * Returns the partitions that the group consumes: those with committed offsets, with a measured lag, or assigned to a member.
 * Committed offsets alone would miss a consumer that fails in its first poll.
 */
async function partitionsOf(
  cluster: Cluster,
  group: GroupActivity,
  measured: readonly TopicPartition[],
): Promise<TopicPartition[]> {
  const assigned = group.members.flatMap(({ partitions }) => partitions);
  return [...(await fetchOffsets(cluster, group.groupId)), ...measured, ...assigned];
}

async function selected(cluster: Cluster, selectors: readonly string[]): Promise<TopicPartition[]> {
  return (await Promise.all(selectors.map((selector) => selectPartitions(cluster, selector)))).flat();
}

function distinct(partitions: readonly TopicPartition[]): TopicPartition[] {
  return [...new Map(partitions.map((one) => [partitionKey(one.topic, one.partition), one])).values()];
}

function linesOf({ position, stalledSeconds, records, notes }: Peeked, decoder: SchemaDecoder): string[] {
  const { topic, partition, committedOffset, endOffset } = position;
  const stall = (stalledSeconds ?? 0) >= 1 ? `, no progress for ${secondsText(stalledSeconds)}` : '';
  return [
    `${topic}-${partition}: committed offset ${committedOffset ?? 'none'}, end offset ${endOffset}${stall}`,
    ...notes,
    ...records.flatMap((record) => unreadRecordLines(record, decoder)),
  ];
}

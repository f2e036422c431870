/**
 * `jackdaw topic describe`: shows each partition's leader, replicas, ISR, offsets and size, and the non-default configs.
 *
 * With `--watch`, the output is refreshed every second, in place on a terminal.
 */
import { pushAll } from '@jackdaw/base';
import { listTopics, partitionKey, type Cluster, type ConfigEntry, type PartitionMetadata } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { exitCodes, type ExitCode } from '../../failure.ts';
import { duration, flag, namesFrom, repeated } from '../../input/options.ts';
import { readableValue } from '../../input/config-values.ts';
import { formatBytes } from '../../input/quantities.ts';
import { exitCodeOfOutcomes, reportFailures } from '../../outcomes.ts';
import { readUsage, unknownUsage, type PartitionUsage } from '../../partition-usage.ts';
import { chosenFilters, readTopicViews, type PartitionView, type TopicView } from '../../topic-view.ts';
import { noTopics } from './list.ts';
import { escapeControls, renderTable, type Column } from '../../output/table.ts';
import type { Paint } from '../../output/style.ts';
import { kafkaPartitionLine, kafkaTopicLine } from '../../output/kafka-topics.ts';
import { sheetLines } from '../../output/output.ts';
import { watch } from '../../output/watch.ts';

interface DescribedTopic extends TopicView {
  readonly partitions: readonly DescribedPartition[];
}

type DescribedPartition = PartitionView & PartitionUsage;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topics', { type: 'string', array: true, describe: 'Topic names; default all non-internal topics' })
      .option('topic', repeated('Topic name, as in kafka-topics'))
      .option('configs', { ...flag('Only the configs'), alias: 'c' })
      .option('partitions', { ...flag('Only the partitions'), alias: 'p' })
      .option('all', { ...flag('Show all configs, including defaults'), alias: 'a' })
      .option('under-replicated-partitions', flag('Only under-replicated partitions'))
      .option('unavailable-partitions', flag('Only partitions without a leader'))
      .option('under-min-isr-partitions', flag('Only partitions whose ISR is smaller than min.insync.replicas'))
      .option('at-min-isr-partitions', flag('Only partitions whose ISR size equals min.insync.replicas'))
      .option('topics-with-overrides', flag('Only topics with config overrides, without their partitions'))
      .option('watch', { ...flag('Refresh until Ctrl-C'), alias: 'w' })
      .option('interval', { ...duration('interval', 'Refresh interval for --watch'), default: '1s' }),
  run: async (args, context) => {
    const cluster = await context.connect();
    const names = namesFrom(args.topics, args.topic);
    const filters = chosenFilters((option) => args[option]);
    const view: View = {
      names,
      filters,
      withConfigs: !args.partitions && filters.length === 0,
      withPartitions: !args.configs && !args['topics-with-overrides'],
      withDefaults: args.all,
      usageTimeoutMs: Math.min(args.watch ? 500 : 3_000, context.timeoutMs),
      onlyOverridden: args['topics-with-overrides'],
    };
    if (args.watch) {
      await watch(context, Number(args.interval ?? 1000), async (paint) => {
        const { lines } = await describeLines(cluster, view, { context, paint });
        return lines.length === 0 ? [context.out.expandCommands(whenEmpty(view))] : lines;
      });
      return exitCodes.done;
    }
    const { lines, code } = await describeLines(cluster, view, { context, paint: context.out.paint });
    for (const line of lines) context.out.line(line);
    if (lines.length === 0 && context.out.isHumanReadable && code === exitCodes.done) context.out.note(whenEmpty(view));
    return code;
  },
});

function whenEmpty({ filters, onlyOverridden }: View): string {
  if (filters.length > 0) return 'no matching partitions';
  return onlyOverridden ? 'no topic has config overrides' : noTopics;
}

interface View {
  readonly names: readonly string[];
  /** A partition is shown if it passes all of them. */
  readonly filters: readonly ((partition: PartitionView) => boolean)[];
  readonly withConfigs: boolean;
  readonly withPartitions: boolean;
  readonly withDefaults: boolean;
  readonly onlyOverridden: boolean;
  /** How long to wait for offsets and sizes. */
  readonly usageTimeoutMs: number;
}

async function describeLines(
  cluster: Cluster,
  view: View,
  to: { context: Context; paint: Paint },
): Promise<{ lines: string[]; code: ExitCode }> {
  const names =
    view.names.length > 0
      ? view.names
      : (await listTopics(cluster)).filter((topic) => !topic.isInternal).map((topic) => topic.name);
  const { outcomes: described, views } = await readTopicViews(cluster, names);
  const { out } = to.context;
  const hasUsage = view.withPartitions && out.format !== 'name' && out.format !== 'kafka';
  const usage = await readUsage(cluster, hasUsage ? views.map(({ topic }) => topic) : [], view.usageTimeoutMs);
  const topics = views
    .map((item) => ({ ...item, partitions: keptPartitions(item, view, usage) }))
    .filter((item) => !view.onlyOverridden || item.configs.some((entry) => entry.source === 'topic'))
    .filter((item) => view.filters.length === 0 || item.partitions.length > 0);
  reportFailures(out, described);
  const sheet = {
    data: topics.map((item) => toData(item, view)),
    name: topics.map((item) => item.topic.name).join('\n'),
    lines: (paint: Paint, isWide: boolean) =>
      topics.flatMap((item, i) => [...(i === 0 ? [] : ['']), ...humanLines(item, view, { paint, isWide })]),
    kafka: () => topics.flatMap((item) => kafkaLines(item, view)),
  };
  if (out.format === 'ndjson')
    return { lines: sheet.data.map((item) => JSON.stringify(item)), code: exitCodeOfOutcomes(described) };
  const lines =
    topics.length === 0 && (out.format === 'name' || out.format === 'kafka') ? [] : await sheetLines(sheet, out.format, to.paint);
  return { lines, code: exitCodeOfOutcomes(described) };
}

function keptPartitions(
  { topic, partitions }: TopicView,
  view: View,
  usage: ReadonlyMap<string, PartitionUsage>,
): DescribedPartition[] {
  return partitions
    .filter((partition) => view.filters.every((passes) => passes(partition)))
    .map((partition) => ({ ...partition, ...(usage.get(partitionKey(topic.name, partition.partition)) ?? unknownUsage) }));
}

function toData({ topic, configs, partitions, replicationFactor: factor }: DescribedTopic, view: View): object {
  return {
    name: topic.name,
    topicId: topic.topicId,
    internal: topic.isInternal,
    partitionCount: topic.partitions.length,
    replicationFactor: factor,
    configs: Object.fromEntries(shownConfigs(configs, view).map((entry) => [entry.name, entry.value])),
    partitions: view.withPartitions
      ? partitions.map((one) => ({
          partition: one.partition,
          leader: one.leaderId,
          leaderEpoch: one.leaderEpoch,
          replicas: one.replicas,
          isr: one.isr,
          offlineReplicas: one.offlineReplicas,
          elr: one.elr,
          lastKnownElr: one.lastKnownElr,
          startOffset: one.startOffset,
          endOffset: one.endOffset,
          sizeBytes: one.sizeBytes,
        }))
      : [],
  };
}

function shownConfigs(configs: readonly ConfigEntry[], view: View): ConfigEntry[] {
  return configs.filter((entry) => view.withDefaults || !entry.isDefault);
}

function humanLines(item: DescribedTopic, view: View, { paint, isWide }: { paint: Paint; isWide: boolean }): string[] {
  const { topic, replicationFactor: factor } = item;
  const lines = [
    `${paint('bold', topic.name)}  ${topic.partitions.length} partition(s), ${factor} replica(s)` +
      paint('dim', `  id ${topic.topicId}`),
  ];
  if (view.withConfigs) {
    const shown = shownConfigs(item.configs, view);
    for (const { name, value, source } of shown) {
      const notes = [readableValue(name, value) ?? [], source].flat().join(', ');
      lines.push(`  ${name}=${escapeControls(value ?? '(secret)')}  ${paint('dim', `(${notes})`)}`);
    }
  }
  if (view.withPartitions) pushAll(lines, renderTable(item.partitions, partitionColumns, { wide: isWide, paint }));
  return lines;
}

const partitionColumns: readonly Column<DescribedPartition>[] = [
  { header: 'PARTITION', align: 'right', value: (one) => one.partition },
  { header: 'LEADER', value: leaderText, tone: (one) => (one.leaderId < 0 ? 'bad' : 'plain') },
  { header: 'EPOCH', align: 'right', value: (one) => one.leaderEpoch },
  { header: 'REPLICAS', value: (one) => one.replicas.join(',') },
  { header: 'ISR', value: (one) => one.isr.join(','), tone: (one) => (one.missing.length > 0 ? 'warn' : 'good') },
  { header: 'OUT OF SYNC', value: (one) => one.missing.join(','), tone: () => 'warn' },
  { header: 'START', align: 'right', value: (one) => one.startOffset },
  { header: 'END', align: 'right', value: (one) => one.endOffset },
  { header: 'SIZE', align: 'right', value: ({ sizeBytes }) => (sizeBytes === null ? null : formatBytes(sizeBytes)) },
  { header: 'ELR', value: (one) => one.elr?.join(','), wide: true },
  { header: 'LAST KNOWN ELR', value: (one) => one.lastKnownElr?.join(','), wide: true },
  { header: 'OFFLINE', value: (one) => one.offlineReplicas.join(','), tone: () => 'bad', wide: true },
];

/** Formats the leader id, with a star if it is the preferred leader. */
function leaderText(one: PartitionMetadata): string {
  if (one.leaderId < 0) return 'none';
  return one.leaderId === one.replicas[0] ? `${one.leaderId} ★` : String(one.leaderId);
}

function kafkaLines(item: DescribedTopic, view: View): string[] {
  // Programs read the fields by position, so a reassignment adds none.
  const rows = item.partitions.map((one) => kafkaPartitionLine(item.topic.name, { ...one, reassignment: undefined }));
  return [...(view.withConfigs ? [kafkaTopicLine(item)] : []), ...(view.withPartitions ? rows : [])];
}

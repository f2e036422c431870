/**
 * `jackdaw topic describe`: shows each partition's leader, replicas, ISR, offsets and size, and the non-default configs.
 *
 * With `--watch`, the output is refreshed every second, in place on a terminal.
 */
import { pushAll } from '@jackdaw/base';
import {
  describeConfigs,
  describeTopics,
  listTopics,
  partitionKey,
  type Cluster,
  type ConfigEntry,
  type PartitionMetadata,
  type TopicMetadata,
} from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { exitCodes, type ExitCode } from '../../failure.ts';
import { duration, flag, namesFrom, repeated } from '../../input/options.ts';
import { readableValue } from '../../input/config-values.ts';
import { formatBytes } from '../../input/quantities.ts';
import { addingReplicasOf, missingReplicas, replicationFactor, type AddingReplicas } from '../../moves/adding-replicas.ts';
import { whileMoving } from '../../moves/moving-topics.ts';
import { exitCodeOfOutcomes, reportFailures } from '../../outcomes.ts';
import { readUsage, unknownUsage, type PartitionUsage } from '../../partition-usage.ts';
import { noTopics } from './list.ts';
import { escapeControls, renderTable, type Column } from '../../output/table.ts';
import type { Paint } from '../../output/style.ts';
import { sheetLines } from '../../output/output.ts';
import { watch } from '../../output/watch.ts';

interface DescribedTopic {
  readonly topic: TopicMetadata;
  readonly configs: readonly ConfigEntry[];
  readonly partitions: readonly DescribedPartition[];
  readonly replicationFactor: number;
}

interface DescribedPartition extends PartitionMetadata, PartitionUsage {
  /** The out-of-sync replicas, excluding those that a reassignment is still adding. */
  readonly missing: readonly number[];
}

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
    const filters = filtersOf(args);
    const view: View = {
      names,
      filters,
      withConfigs: !args.partitions && !filters.hasPartitionFilter,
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
  if (filters.hasPartitionFilter) return 'no matching partitions';
  return onlyOverridden ? 'no topic has config overrides' : noTopics;
}

interface Filters {
  readonly hasPartitionFilter: boolean;
  readonly keep: (partition: DescribedPartition, minIsr: number) => boolean;
}

interface View {
  readonly names: readonly string[];
  readonly filters: Filters;
  readonly withConfigs: boolean;
  readonly withPartitions: boolean;
  readonly withDefaults: boolean;
  readonly onlyOverridden: boolean;
  /** How long to wait for offsets and sizes. */
  readonly usageTimeoutMs: number;
}

function filtersOf(args: {
  readonly 'under-replicated-partitions': boolean;
  readonly 'unavailable-partitions': boolean;
  readonly 'under-min-isr-partitions': boolean;
  readonly 'at-min-isr-partitions': boolean;
}): Filters {
  const tests: ((partition: DescribedPartition, minIsr: number) => boolean)[] = [];
  if (args['under-replicated-partitions']) tests.push(({ missing }) => missing.length > 0);
  if (args['unavailable-partitions']) tests.push((partition) => partition.leaderId < 0);
  if (args['under-min-isr-partitions'])
    tests.push((partition, minIsr) => partition.leaderId < 0 || partition.isr.length < minIsr);
  if (args['at-min-isr-partitions']) tests.push((partition, minIsr) => partition.isr.length === minIsr);
  return { hasPartitionFilter: tests.length > 0, keep: (partition, minIsr) => tests.every((test) => test(partition, minIsr)) };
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
  let described: Awaited<ReturnType<typeof describeTopics>> = [];
  const { ongoing, topics: found } = await whileMoving(cluster, async () => {
    described = await describeTopics(cluster, names);
    return described.flatMap(({ topic }) => (topic === undefined ? [] : [topic]));
  });
  const configs = await describeConfigs(
    cluster,
    found.map((topic) => ({ type: 'topic' as const, name: topic.name })),
  );
  const arriving = addingReplicasOf(ongoing);
  const { out } = to.context;
  const hasUsage = view.withPartitions && out.format !== 'name' && out.format !== 'kafka';
  const usage = await readUsage(cluster, hasUsage ? found : [], view.usageTimeoutMs);
  const topics = found
    .map((topic, i) => ({
      topic,
      configs: configs[i]?.entries ?? [],
      partitions: keptPartitions(topic, { configs: configs[i]?.entries ?? [], view, arriving, usage }),
      replicationFactor: replicationFactor(topic, arriving),
    }))
    .filter((item) => !view.onlyOverridden || item.configs.some((entry) => entry.source === 'topic'))
    .filter((item) => !view.filters.hasPartitionFilter || item.partitions.length > 0);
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

interface TopicDetails {
  readonly configs: readonly ConfigEntry[];
  readonly view: View;
  readonly arriving: AddingReplicas;
  readonly usage: ReadonlyMap<string, PartitionUsage>;
}

function keptPartitions(topic: TopicMetadata, { configs, view, arriving, usage }: TopicDetails): DescribedPartition[] {
  const minIsr = Number(configs.find((entry) => entry.name === 'min.insync.replicas')?.value ?? 1);
  return topic.partitions
    .map((partition) => ({
      ...partition,
      ...(usage.get(partitionKey(topic.name, partition.partition)) ?? unknownUsage),
      missing: missingReplicas(topic.name, partition, arriving),
    }))
    .filter((partition) => view.filters.keep(partition, minIsr));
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

function kafkaLines({ topic, configs, partitions, replicationFactor: factor }: DescribedTopic, view: View): string[] {
  const overrides = configs.filter((entry) => !entry.isDefault).map((entry) => `${entry.name}=${entry.value ?? 'null'}`);
  const counts = `PartitionCount: ${topic.partitions.length}\tReplicationFactor: ${factor}`;
  const head = `Topic: ${topic.name}\tTopicId: ${topic.topicId}\t${counts}\tConfigs: ${overrides.join(',')}`;
  const list = (ids: readonly number[] | null): string => (ids === null ? 'N/A' : ids.join(','));
  const rows = partitions.map((one) => {
    const leader = one.leaderId < 0 ? 'none' : String(one.leaderId);
    const elrs = `Elr: ${list(one.elr)}\tLastKnownElr: ${list(one.lastKnownElr)}`;
    const sets = `Replicas: ${list(one.replicas)}\tIsr: ${list(one.isr)}\t${elrs}`;
    return `\tTopic: ${topic.name}\tPartition: ${one.partition}\tLeader: ${leader}\t${sets}`;
  });
  return [...(view.withConfigs ? [head] : []), ...(view.withPartitions ? rows : [])];
}

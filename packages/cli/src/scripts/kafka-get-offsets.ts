/**
 * `kafka-get-offsets`: prints `topic:partition:offset` for the end, the start or a timestamp of each matching partition.
 */
import { listOffsets, listTopics, type TopicPartition } from '@jackdaw/client';
import { CommandError, UsageError } from '../failure.ts';
import { parseInteger, parseLong } from '../input/quantities.ts';
import { adminConnection, connectionOptions } from './connection-options.ts';
import { partitionName } from './groups/group-selection.ts';
import { expectWithout, warnOfOperands } from './option-rules.ts';
import type { ScriptArgs } from './script-args.ts';
import type { KafkaScript } from './script.ts';
import { parseTopicFilter } from './topic-filter.ts';

/** The names of the special timestamps of ListOffsets, from -1 downwards. */
const timeNames = ['latest', 'earliest', 'max-timestamp', 'earliest-local', 'latest-tiered', 'earliest-pending-upload'];

type PartitionFilter = (topicPartition: TopicPartition) => boolean;

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT [--topic PATTERN] [--time TIME] [OPTION…]',
  options: {
    ...connectionOptions,
    'bootstrap-server': { ...connectionOptions['bootstrap-server'], aliases: ['broker-list'] },
    topic: { takes: 'value', describe: 'A topic, or a regular expression; default all topics' },
    partitions: { takes: 'value', describe: 'Partition numbers, as 0,1,…' },
    'topic-partitions': { takes: 'value', describe: 'Patterns with a partition or a half-open range, as orders:1,logs.*:0-3' },
    time: { takes: 'value', describe: `A timestamp in milliseconds, or -1 to -6 for ${timeNames.join(', ')}` },
    'exclude-internal-topics': { takes: 'nothing', describe: 'Omit internal topics' },
    offsets: { takes: 'value', describe: 'Deprecated; must be 1' },
  },
  connection: adminConnection,
  run: async (args, context) => {
    warnOfOperands(args, context);
    if ((args.integer('offsets') ?? 1) !== 1)
      throw new UsageError('--offsets must be 1', 'omit it; one offset is printed for each partition');
    const timestamp = parseTime(args.value('time') ?? 'latest');
    const filters = filtersOf(args);
    const cluster = await context.connect();
    const queries = (await listTopics(cluster))
      .filter(({ isInternal }) => !isInternal || !args.has('exclude-internal-topics'))
      .flatMap(({ name, partitions }) => partitions.map((partition) => ({ ...partition, topic: name, at: { timestamp } })))
      .filter((query) => filters.some((matches) => matches(query)))
      .sort((a, b) => (partitionName(a) < partitionName(b) ? -1 : 1));
    if (queries.length === 0)
      throw new CommandError('NO_MATCH', 'Could not match any topic-partitions with the specified filters');
    for (const query of queries)
      if (query.leaderId < 0) context.out.warn(`skipping ${partitionName(query)}, which has no leader`);
    const online = queries.filter(({ leaderId }) => leaderId >= 0);
    for (const { topic, partition, offset } of await listOffsets(cluster, online))
      if (offset !== -1) context.out.line(`${topic}:${partition}:${offset}`);
  },
};

function parseTime(text: string): number {
  if (timeNames.includes(text)) return -1 - timeNames.indexOf(text);
  if (/^-?\d+$/.test(text)) return parseLong(text, '--time', { min: -timeNames.length });
  throw new UsageError(`--time: "${text}" is not a time`, `use milliseconds since 1970, or one of ${timeNames.join(', ')}`);
}

function filtersOf(args: ScriptArgs): PartitionFilter[] {
  expectWithout(args, 'topic-partitions', ['topic', 'partitions']);
  const listOf = (option: string): string[] => (args.value(option) ?? '').split(',').filter((text) => text !== '');
  const rules = listOf('topic-partitions');
  if (rules.length > 0) return rules.map(parseRule);
  const pattern = parseTopicFilter(args.value('topic') ?? '.*');
  const numbers = listOf('partitions').map((text) => parseInteger(text, '--partitions'));
  return [({ topic, partition }) => pattern.test(topic) && (numbers.length === 0 || numbers.includes(partition))];
}

function parseRule(rule: string): PartitionFilter {
  const [, topics, only, from, to] = /^([^:]*)(?::(?:(\d*)|(\d*)-(\d*)))?$/.exec(rule) ?? [];
  if (topics === undefined)
    throw new UsageError(`--topic-partitions: "${rule}" is not a topic with partitions`, 'for example orders:1 or orders:0-3');
  const pattern = parseTopicFilter(topics || '.*');
  const [start, end] = only ? [Number(only), Number(only) + 1] : [Number(from || 0), Number(to || Infinity)];
  return ({ topic, partition }) => pattern.test(topic) && partition >= start && partition < end;
}

/**
 * Chooses what the console consumer reads: one partition, or its share of a group's topics. Without --group it joins a group with
 * a random id and commits nothing, as Kafka's tool does.
 */
import { randomInt } from 'node:crypto';
import {
  Consumer,
  KafkaError,
  TimeoutError,
  type Cluster,
  type ConsumerOptions,
  type GroupConsumerOptions,
  type StartPosition,
  type TopicMetadata,
} from '@jackdaw/client';
import { assignedSource, groupSource, resetWithWarning, type RecordSource } from '../../consume/record-source.ts';
import { UsageError } from '../../failure.ts';
import { parseInteger, parsePattern } from '../../input/quantities.ts';
import type { ScriptArgs } from '../script-args.ts';
import type { ClientConfig } from './client-config.ts';

type OpenSource = (cluster: Cluster, listener?: Pick<GroupConsumerOptions, 'onAssigned' | 'onRevoked'>) => Promise<RecordSource>;

/** Validates the options and properties, and returns a function that opens the source. */
export function chooseSource(args: ScriptArgs, config: ClientConfig, warn: (text: string) => void): OpenSource {
  const [topic, include, partition] = [args.value('topic'), args.value('include'), args.integer('partition')];
  if ((topic === undefined) === (include === undefined)) throw new UsageError('exactly one of --topic and --include is required');
  const options = consumerOptionsOf(args, config, warn);
  const groupId = groupIdOf(args, config);
  const autoCreate = config.boolean('allow.auto.create.topics', true);
  if (partition === undefined) {
    if (args.has('offset')) throw new UsageError('--offset requires --partition');
    const group = { ...options, ...groupOptionsOf(config, groupId, warn), ...subscriptionOf(topic, include, config) };
    return async (cluster, listener) =>
      groupSource(cluster, { ...group, ...listener }, topic === undefined ? [] : await checkTopic(cluster, topic, 0, autoCreate));
  }
  if (topic === undefined) throw new UsageError('--partition requires --topic');
  if (groupId !== undefined) throw new UsageError('--partition cannot be combined with a group, which assigns the partitions');
  if (partition < 0) throw new UsageError(`--partition: ${partition} is negative`, 'partitions are numbered from 0');
  const start = startOf(args);
  return async (cluster) => {
    const warnings = await checkTopic(cluster, topic, partition, autoCreate);
    const consumer = new Consumer(cluster, { ...options, readsAhead: true });
    consumer.assign([{ topic, partition, start }]);
    return assignedSource(consumer, warnings);
  };
}

function consumerOptionsOf(args: ScriptArgs, config: ClientConfig, warn: (text: string) => void): ConsumerOptions {
  const isFromBeginning = args.has('from-beginning');
  const reset = config.choice(
    'auto.offset.reset',
    isFromBeginning ? ['earliest', 'latest', 'none'] : ['latest', 'earliest', 'none'],
  );
  if (isFromBeginning && reset !== 'earliest')
    throw new UsageError(`--from-beginning contradicts auto.offset.reset=${reset}`, 'remove one of them');
  const isDefault = !isFromBeginning && config.text('auto.offset.reset') === undefined;
  return {
    ...(reset === 'none' ? { autoOffsetReset: reset } : resetWithWarning(isDefault ? 'nearest' : reset, warn)),
    isolationLevel: config.choice('isolation.level', ['read_uncommitted', 'read_committed']),
    maxWaitMs: config.durationMs('fetch.max.wait.ms', 500),
    minBytes: config.integer('fetch.min.bytes', 1),
    maxBytes: config.integer('fetch.max.bytes', 50 * 1024 * 1024),
    maxPartitionBytes: config.integer('max.partition.fetch.bytes', 1024 * 1024),
    maxPollRecords: config.integer('max.poll.records', 500, 1),
    rack: config.text('client.rack') ?? '',
  };
}

function groupIdOf(args: ScriptArgs, config: ClientConfig): string | undefined {
  const [option, property] = [args.value('group'), config.text('group.id')];
  if (option !== undefined && property !== undefined && option !== property)
    throw new UsageError(`--group ${option} contradicts group.id=${property}`, 'remove one of them');
  return option ?? property;
}

const assignorsByClass: ReadonlyMap<string, 'range' | 'roundrobin'> = new Map([
  ['org.apache.kafka.clients.consumer.RangeAssignor', 'range'],
  ['org.apache.kafka.clients.consumer.RoundRobinAssignor', 'roundrobin'],
]);

function groupOptionsOf(
  config: ClientConfig,
  groupId: string | undefined,
  warn: (text: string) => void,
): Omit<GroupConsumerOptions, 'topics'> {
  if (config.choice('group.protocol', ['classic', 'consumer']) === 'consumer')
    warn('group.protocol=consumer has no effect: this consumer uses the classic protocol, which consumer groups also accept');
  const classes = config.text('partition.assignment.strategy')?.split(',') ?? [];
  const assignors = classes.flatMap((name) => assignorsByClass.get(name.trim()) ?? []);
  if (assignors.length < classes.length)
    warn('partition.assignment.strategy: only RangeAssignor and RoundRobinAssignor are available');
  const groupInstanceId = config.text('group.instance.id');
  return {
    groupId: groupId ?? `console-consumer-${randomInt(100_000)}`,
    ...(groupInstanceId !== undefined && { groupInstanceId }),
    ...(assignors.length > 0 && { assignors }),
    autoCommit: config.boolean('enable.auto.commit', groupId !== undefined),
    autoCommitIntervalMs: config.durationMs('auto.commit.interval.ms', 5_000),
    sessionTimeoutMs: config.durationMs('session.timeout.ms', 45_000),
    heartbeatIntervalMs: config.durationMs('heartbeat.interval.ms', 3_000),
    // The client adds a margin to this timeout, and the sum must fit a timer.
    rebalanceTimeoutMs: Math.min(config.durationMs('max.poll.interval.ms', 300_000), 2 ** 30),
  };
}

function subscriptionOf(
  topic: string | undefined,
  include: string | undefined,
  config: ClientConfig,
): Pick<GroupConsumerOptions, 'topics' | 'includesTopic'> {
  const excludesInternal = config.boolean('exclude.internal.topics', true);
  if (topic !== undefined) return { topics: [topic] };
  const pattern = parsePattern(include ?? '', '--include');
  return { topics: [], includesTopic: ({ name, isInternal }) => pattern.test(name) && !(isInternal && excludesInternal) };
}

function startOf(args: ScriptArgs): StartPosition {
  const offset = args.value('offset')?.toLowerCase();
  if (offset === undefined) return args.has('from-beginning') ? 'earliest' : 'latest';
  if (args.has('from-beginning')) throw new UsageError('--from-beginning and --offset cannot be combined');
  return offset === 'earliest' || offset === 'latest' ? offset : parseInteger(offset, '--offset', { min: 0 });
}

/** How long to wait for a topic that the broker may be creating. The consumer also finds a topic that takes longer. */
const creationTimeoutMs = 1_000;

/** Lets the broker create a missing topic, and returns a warning if the topic or the partition still does not exist. */
async function checkTopic(cluster: Cluster, name: string, partition: number, autoCreate: boolean): Promise<string[]> {
  let topic: TopicMetadata;
  try {
    const retry = { what: `find topic ${name}`, deadlineMs: creationTimeoutMs };
    topic = await cluster.retrying(() => cluster.topic(name, { autoCreate }), retry);
  } catch (error) {
    if (!(error instanceof TimeoutError)) throw error;
    return [error.cause instanceof KafkaError ? `topic "${name}" does not exist; waiting for it to be created` : error.message];
  }
  return partition < topic.partitions.length ? [] : [`${name} has no partition ${partition}; waiting for it to be created`];
}

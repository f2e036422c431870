/**
 * `kafka-topics`: creates, lists, describes, grows and deletes topics.
 */
import { javaStringHash } from '@jackdaw/base';
import { createPartitions, createTopics, deleteTopics, listTopics, type Outcome, type TopicMetadata } from '@jackdaw/client';
import { zeroUuid } from '@jackdaw/protocol';
import type { Context } from '../command.ts';
import { parseAssignment } from '../commands/topic/create.ts';
import { CommandError, describeFailure, UsageError } from '../failure.ts';
import { inHashOrder } from '../output/java-hash-order.ts';
import { kafkaPartitionLine, kafkaTopicLine, withConfigsInKafkaOrder } from '../output/kafka-topics.ts';
import { chosenFilters, partitionFilters, readTopicViews } from '../topic-view.ts';
import { warnOfUncommittedGroups } from '../uncommitted-groups.ts';
import { warnBeforeDeletion } from '../topic-users.ts';
import { adminConnection, connectionOptions } from './connection-options.ts';
import { expectOneAction, expectWith, expectWithout, warnOfOperands } from './option-rules.ts';
import type { ScriptArgs } from './script-args.ts';
import type { KafkaScript } from './script.ts';
import { parseTopicFilter } from './topic-filter.ts';

const actions = { list, describe, create, alter, delete: remove };
type Action = keyof typeof actions;

const maxReplicationFactor = 32_767;
const collisionWarning =
  "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. " +
  'To avoid issues it is best to use either, but not both.';

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT --list|--describe|--create|--alter|--delete [OPTION…]',
  options: {
    ...connectionOptions,
    list: { takes: 'nothing', describe: 'List topics' },
    describe: { takes: 'nothing', describe: "Show topics' partitions and configs" },
    create: { takes: 'nothing', describe: 'Create a topic' },
    alter: { takes: 'nothing', describe: 'Add partitions' },
    delete: { takes: 'nothing', describe: 'Delete topics' },
    topic: { takes: 'value', describe: 'The name for --create, and otherwise a regular expression' },
    'topic-id': { takes: 'value', describe: 'The id of the topic to describe' },
    partitions: { takes: 'value', describe: 'The number of partitions' },
    'replication-factor': { takes: 'value', describe: 'The number of replicas of each partition' },
    'replica-assignment': { takes: 'value', describe: "Each partition's replicas, such as 1:2,2:3" },
    config: { takes: 'value', describe: 'A config of the new topic, as key=value' },
    'if-exists': { takes: 'nothing', describe: 'Succeed if no topic matches' },
    'if-not-exists': { takes: 'nothing', describe: 'Succeed if the topic already exists' },
    'exclude-internal': { takes: 'nothing', describe: 'Omit internal topics' },
    'under-replicated-partitions': { takes: 'nothing', describe: 'Describe partitions with out-of-sync replicas' },
    'unavailable-partitions': { takes: 'nothing', describe: 'Describe partitions without a leader' },
    'under-min-isr-partitions': { takes: 'nothing', describe: 'Describe partitions below min.insync.replicas' },
    'at-min-isr-partitions': { takes: 'nothing', describe: 'Describe partitions at min.insync.replicas' },
    'topics-with-overrides': { takes: 'nothing', describe: 'Describe only topics with non-default configs' },
    'delete-config': { alternative: 'use kafka-configs --alter --topic NAME --delete-config KEY' },
    'disable-rack-aware': { alternative: 'choose the replicas with --replica-assignment' },
    'partition-size-limit-per-response': { alternative: "omit it, or set the brokers' max.request.partition.size.limit" },
  },
  connection: adminConnection,
  run: async (args, context) => {
    const action = expectOneAction(args, Object.keys(actions) as Action[]);
    checkOptions(args);
    warnOfOperands(args, context);
    try {
      await actions[action](args, context);
    } catch (error) {
      context.out.line(`Error while executing topic command : ${kafkaMessage(error, action)}`);
      throw error;
    }
  },
};

function checkOptions(args: ScriptArgs): void {
  for (const action of ['create', 'alter', 'delete']) expectWith(args, action, ['topic']);
  expectWith(args, 'alter', ['partitions']);
  expectWithout(args, 'config', ['alter'], 'use kafka-configs --alter --topic NAME --add-config KEY=VALUE');
  for (const option of ['config', 'replication-factor', 'if-not-exists']) expectWith(args, option, ['create']);
  for (const option of ['partitions', 'replica-assignment']) expectWith(args, option, ['create', 'alter']);
  if (args.has('create')) expectWithout(args, 'replica-assignment', ['partitions', 'replication-factor']);
  const filters = Object.keys(partitionFilters);
  for (const option of [...filters, 'topics-with-overrides', 'topic-id']) expectWith(args, option, ['describe']);
  expectWithout(args, 'topics-with-overrides', filters);
  expectWith(args, 'exclude-internal', ['list', 'describe']);
  expectWith(args, 'if-exists', ['describe', 'alter', 'delete']);
  expectWith(args, 'if-exists', ['topic', 'topic-id']);
}

function kafkaMessage(error: unknown, action: Action): string {
  const { code, message } = describeFailure(error);
  if (code === 'TOPIC_AUTHORIZATION_FAILED' && action === 'create') return 'Authorization failed.';
  if (code !== 'CANNOT_CONNECT') return message;
  return `Timed out waiting for a node assignment. Call: ${action === 'create' ? 'createTopics' : 'listTopics'}`;
}

async function list(args: ScriptArgs, context: Context): Promise<void> {
  const topics = await matchingTopics(args, context);
  for (const { name } of topics) context.out.line(name);
  if (topics.length === 0) context.out.line('');
}

async function describe(args: ScriptArgs, context: Context): Promise<void> {
  const { out } = context;
  if (['if-exists', 'topic', 'topic-id'].every((option) => args.has(option)))
    out.line('Only topic id will be used when both --topic and --topic-id are specified and topicId is not Uuid.ZERO_UUID');
  const topicId = args.value('topic-id') ?? zeroUuid;
  const topics = topicId === zeroUuid ? await expectTopics(args, context) : await expectTopicWithId(topicId, args, context);
  const names = inHashOrder(
    topics.map(({ name }) => name),
    javaStringHash,
    topics.length,
  );
  const { outcomes, views } = await readTopicViews(await context.connect(), names);
  expectAllDone(outcomes);
  const filters = chosenFilters((option) => args.has(option));
  // Kafka's tool describes a topic id with a Metadata request, which has no eligible leader replicas.
  const omitted = topicId === zeroUuid ? {} : { elr: null, lastKnownElr: null };
  for (const view of views.map(withConfigsInKafkaOrder)) {
    if (view.configsError !== undefined) throw view.configsError;
    if (args.has('topics-with-overrides')) {
      if (view.configs.some(({ isDefault }) => !isDefault)) out.line(kafkaTopicLine(view));
      continue;
    }
    if (filters.length === 0) out.line(kafkaTopicLine(view));
    for (const partition of view.partitions) {
      if (filters.length === 0 || filters.some((matches) => matches(partition)))
        out.line(kafkaPartitionLine(view.topic.name, { ...partition, ...omitted }));
    }
  }
}

async function create(args: ScriptArgs, context: Context): Promise<void> {
  const name = args.required('topic');
  const partitions = args.integer('partitions');
  const replicationFactor = args.integer('replication-factor');
  const assignments = readAssignments(args);
  const configs = new Map(args.values('config').map(parseConfig));
  if (replicationFactor !== undefined && (replicationFactor < 1 || replicationFactor > maxReplicationFactor))
    throw new UsageError(`The replication factor must be between 1 and ${maxReplicationFactor} inclusive`);
  if (partitions !== undefined && partitions < 1) throw new UsageError('The partitions must be greater than 0');
  const [created] = await createTopics(await context.connect(), [
    { name, partitions: partitions ?? -1, replicationFactor: replicationFactor ?? -1, assignments, configs },
  ]);
  const error = created?.error;
  // Kafka's tool validates the configs itself, before it prints the warning.
  if (/[._]/.test(name) && error?.codeName !== 'INVALID_CONFIG') context.out.line(collisionWarning);
  if (error === undefined) context.out.line(`Created topic ${name}.`);
  else if (error.codeName !== 'TOPIC_ALREADY_EXISTS' || !args.has('if-not-exists')) throw error;
}

async function alter(args: ScriptArgs, context: Context): Promise<void> {
  const partitions = args.integer('partitions') ?? 0;
  const assignments = readAssignments(args);
  const increases = (await expectTopics(args, context)).map((topic) => ({
    name: topic.name,
    partitions,
    // The assignment covers the existing partitions too, which do not move.
    ...(assignments.length > 0 && { assignments: assignments.slice(topic.partitions.length) }),
  }));
  if (increases.length === 0) return;
  const cluster = await context.connect();
  const names = increases.map(({ name }) => name);
  await warnOfUncommittedGroups(context.out, cluster, names);
  expectAllDone(await createPartitions(cluster, increases));
}

async function remove(args: ScriptArgs, context: Context): Promise<void> {
  const names = (await expectTopics(args, context)).map(({ name }) => name);
  if (names.length === 0) return;
  const cluster = await context.connect();
  await warnBeforeDeletion(context.out, cluster, names, { mentionsUsers: false });
  expectAllDone(await deleteTopics(cluster, names));
}

async function visibleTopics(args: ScriptArgs, context: Context): Promise<TopicMetadata[]> {
  const topics = await listTopics(await context.connect());
  return topics.filter(({ isInternal }) => !isInternal || !args.has('exclude-internal'));
}

async function matchingTopics(args: ScriptArgs, context: Context): Promise<TopicMetadata[]> {
  const pattern = parseTopicFilter(args.value('topic') ?? '.*');
  return (await visibleTopics(args, context)).filter(({ name }) => pattern.test(name));
}

async function expectTopics(args: ScriptArgs, context: Context): Promise<TopicMetadata[]> {
  const topics = await matchingTopics(args, context);
  const given = args.value('topic') ?? '';
  if (topics.length === 0 && given !== '' && !args.has('if-exists')) throw notFound(`Topic '${given}'`);
  return topics;
}

async function expectTopicWithId(id: string, args: ScriptArgs, context: Context): Promise<TopicMetadata[]> {
  const topics = (await visibleTopics(args, context)).filter(({ topicId }) => topicId === id);
  if (topics.length === 0 && !args.has('if-exists')) throw notFound(`TopicId '${id}'`);
  return topics;
}

function notFound(subject: string): CommandError {
  return new CommandError('UNKNOWN_TOPIC_OR_PARTITION', `${subject} does not exist as expected`, {
    hint: 'see kafka-topics --list, or add --if-exists',
  });
}

function expectAllDone(outcomes: readonly Outcome[]): void {
  for (const { error } of outcomes) if (error !== undefined) throw error;
}

function parseConfig(pair: string): [string, string] {
  const [key = '', value = '', ...rest] = pair.split('=').map((part) => part.trim());
  if (value !== '' && rest.length === 0) return [key, value];
  throw new UsageError(
    'requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".',
    `correct --config ${pair}`,
  );
}

/** Returns an empty list if there is no assignment. */
function readAssignments(args: ScriptArgs): number[][] {
  const given = args.value('replica-assignment')?.replaceAll(' ', '');
  const assignments = parseAssignment(given === '' ? undefined : given) ?? [];
  for (const [partition, replicas] of assignments.entries()) {
    const duplicates = new Set(replicas.filter((id, i) => replicas.indexOf(id) !== i));
    if (duplicates.size > 0)
      throw new UsageError(`Partition replica lists may not contain duplicate entries: ${[...duplicates].join(',')}`);
    if (replicas.length !== assignments[0]?.length)
      throw new UsageError(`Partition ${partition} has different replication factor: [${replicas.join(', ')}]`);
  }
  return assignments;
}

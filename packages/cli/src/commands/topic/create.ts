/**
 * `jackdaw topic create`: creates the topics in one request and reports the result for each.
 */
import { createTopics, listTopics, type Cluster, type CreatedTopic, type NewTopic } from '@jackdaw/client';
import type { RequestedTopic, TopicDifference } from '../../apply/cluster-topics.ts';
import { parseConfigs } from '../../input/config-values.ts';
import { defineCommand } from '../../command.ts';
import { exitCodes, UsageError } from '../../failure.ts';
import { expectNames, flag, integer, repeated, text } from '../../input/options.ts';
import { printOutcomes } from '../../outcomes.ts';
import type { Output } from '../../output/output.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topics', { type: 'string', array: true, describe: 'Names' })
      .option('topic', repeated('Topic name, as in kafka-topics'))
      .option('partitions', {
        ...integer('partitions', 'The number of partitions; default the broker’s num.partitions', { min: 1, max: 200_000 }),
        alias: 'p',
      })
      .option('replication-factor', {
        ...integer(
          'replication-factor',
          'The replication factor; default 3 or the number of brokers, or default.replication.factor if set',
          {
            min: 1,
            max: 32_767,
          },
        ),
        alias: 'r',
      })
      .option('config', { ...repeated('Topic config, key=value'), alias: 'c' })
      .option('replica-assignment', text('replica-assignment', "Each partition's replicas, such as 1:2,2:3,3:1"))
      .option('if-not-exists', flag('Succeed if the topic already exists, and say how it differs'))
      .option('validate-only', { ...flag('Validate without creating'), alias: 'dry-run' }),
  run: async (args, context) => {
    const names = expectNames('topic', args.topics, args.topic);
    const assignments = parseAssignment(args['replica-assignment']);
    if (assignments !== undefined && (args.partitions !== undefined || args['replication-factor'] !== undefined)) {
      throw new UsageError('--replica-assignment cannot be combined with --partitions or --replication-factor');
    }
    const configs = parseConfigs(args.config ?? [], '--config');
    const topics: NewTopic[] = names.map((name) => ({
      name,
      configs,
      ...(assignments === undefined ? {} : { assignments }),
      ...(args.partitions === undefined ? {} : { partitions: args.partitions }),
      ...(args['replication-factor'] === undefined ? {} : { replicationFactor: args['replication-factor'] }),
    }));
    const cluster = await context.connect();
    await warnOfCollisions(
      names,
      async () => (await listTopics(cluster)).map((topic) => topic.name),
      (line) => context.out.warn(line),
    );
    const created = await createTopics(cluster, topics, { validateOnly: args['validate-only'] });
    const existing = new Set(args['if-not-exists'] ? created.filter(isExisting).map(({ name }) => name) : []);
    const differences = await compareExisting(context.out, cluster, existing, {
      partitions: args.partitions ?? assignments?.length,
      replicationFactor: args['replication-factor'] ?? assignments?.[0]?.length,
      configs,
    });
    const outcomes = created.map((topic) => (existing.has(topic.name) ? { ...topic, error: undefined } : topic));
    const code = await printOutcomes(context.out, outcomes, {
      done: (name) => {
        if (existing.has(name)) return (differences.get(name) ?? []).length > 0 ? 'differs' : 'exists';
        return args['validate-only'] ? 'valid' : 'created';
      },
      details: (name) => (existing.has(name) ? { exists: true, differences: differences.get(name) ?? null } : {}),
      kafkaDone: (name) => `Created topic ${name}.`,
      kafkaFailed: (_name, message) => `Error while executing topic command : ${message}`,
    });
    return code === exitCodes.done ? exitCodes.done : code;
  },
});

function isExisting({ error }: CreatedTopic): boolean {
  return error?.codeName === 'TOPIC_ALREADY_EXISTS';
}

/** Warns of each topic that is not as requested. The result lacks a topic that could not be compared in full. */
async function compareExisting(
  out: Output,
  cluster: Cluster,
  names: ReadonlySet<string>,
  requested: RequestedTopic,
): Promise<Map<string, TopicDifference[]>> {
  const { partitions, replicationFactor, configs } = requested;
  if (names.size === 0 || (partitions === undefined && replicationFactor === undefined && configs.size === 0))
    return new Map(names.values().map((name) => [name, []]));
  const { differencesOf, readTopics } = await import('../../apply/cluster-topics.ts');
  const topics = await readTopics(cluster.probing(), (name) => names.has(name));
  const found = new Map<string, TopicDifference[]>();
  for (const name of names) {
    const topic = topics.get(name);
    const differences = topic === undefined ? [] : differencesOf(topic, requested);
    const texts = differences.map(({ key, actual, requested: value }) => `${key} is ${actual ?? 'not set'}, not ${value}`);
    if (texts.length > 0) out.warn(`topic "${name}" already exists, and keeps its settings: ${texts.join('; ')}`);
    const isComplete = topic !== undefined && (topic.error === undefined || configs.size === 0);
    if (!isComplete) out.warn(`topic "${name}" already exists, but its settings could not be read, so they may differ`);
    if (isComplete || differences.length > 0) found.set(name, differences);
  }
  return found;
}

/** Parses a replica assignment such as "1:2,2:3" into [[1,2],[2,3]]. */
export function parseAssignment(given: string | undefined): number[][] | undefined {
  if (given === undefined) return undefined;
  return given.split(',').map((partition) =>
    partition.split(':').map((id) => {
      if (!/^\d+$/.test(id))
        throw new UsageError(`--replica-assignment: "${given}" is invalid; expected a format such as 1:2,2:3`);
      return Number(id);
    }),
  );
}

/** Warns about topic names that collide in metric names, as Kafka's tool does, and names the conflicting topic. */
async function warnOfCollisions(
  names: readonly string[],
  existing: () => Promise<string[]>,
  warn: (line: string) => void,
): Promise<void> {
  const risky = names.filter((name) => /[._]/.test(name));
  if (risky.length === 0) return;
  const mixes = risky.some((name) => name.includes('.') && name.includes('_'));
  const others = await existing();
  for (const name of risky) {
    const collision = others.find((other) => other !== name && other.replaceAll('.', '_') === name.replaceAll('.', '_'));
    if (collision !== undefined)
      warn(`topic "${name}" collides with "${collision}" in metric names, where "." and "_" are the same`);
    else if (mixes) warn(`topic "${name}": "." and "_" collide in metric names, so it is best to use only one of them`);
  }
}

/**
 * `jackdaw topic create`: creates the topics in one request and reports the result for each.
 */
import { createTopics, listTopics, type CreatedTopic, type NewTopic } from '@jackdaw/client';
import { parseConfigs } from '../../input/config-values.ts';
import { defineCommand } from '../../command.ts';
import { exitCodes, UsageError } from '../../failure.ts';
import { expectNames, flag, integer, repeated, text } from '../../input/options.ts';
import { printOutcomes } from '../../outcomes.ts';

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
      .option('if-not-exists', flag('Succeed if the topic already exists'))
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
    const outcomes = args['if-not-exists'] ? created.map(forgiveExisting) : created;
    const code = await printOutcomes(context.out, outcomes, {
      done: args['validate-only'] ? 'valid' : 'created',
      kafkaDone: (name) => `Created topic ${name}.`,
      kafkaFailed: (_name, message) => `Error while executing topic command : ${message}`,
    });
    return code === exitCodes.done ? exitCodes.done : code;
  },
});

function forgiveExisting(topic: CreatedTopic): CreatedTopic {
  return topic.error?.codeName === 'TOPIC_ALREADY_EXISTS' ? { ...topic, error: undefined } : topic;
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

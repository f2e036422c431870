/**
 * `jackdaw topic alter`: adds partitions, then sets and removes configs.
 */
import { alterConfigs, createPartitions, describeTopics, type Cluster, type ConfigChange, type Outcome } from '@jackdaw/client';
import { parseConfigs } from '../../input/config-values.ts';
import { confirmConfigChange } from '../../input/confirm-configs.ts';
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { expectNames, flag, integer, repeated } from '../../input/options.ts';
import { printOutcomes } from '../../outcomes.ts';
import { warnOfUncommittedGroups } from '../../uncommitted-groups.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topics', { type: 'string', array: true, describe: 'Names' })
      .option('topic', repeated('Topic name, as in kafka-topics'))
      .option('partitions', {
        ...integer('partitions', 'The new total number of partitions', { min: 1, max: 200_000 }),
        alias: 'p',
      })
      .option('config', { ...repeated('Set a config, key=value'), alias: 'c' })
      .option('delete-config', repeated('Remove a config override'))
      .option('validate-only', { ...flag('Validate without applying'), alias: 'dry-run' }),
  run: async (args, context) => {
    const names = expectNames('topic', args.topics, args.topic);
    const changes = changesOf(args.config ?? [], args['delete-config'] ?? []);
    if (changes.length === 0 && args.partitions === undefined) {
      throw new UsageError('nothing to alter', 'specify --partitions, --config or --delete-config');
    }
    const cluster = await context.connect();
    const validateOnly = args['validate-only'];
    const described = await describeTopics(cluster, names);
    for (const { name, error } of changes.length === 0 ? [] : described) {
      if (error?.codeName === 'UNKNOWN_TOPIC_OR_PARTITION') continue;
      await confirmConfigChange(context, cluster, { type: 'topic', name }, changes, { mayAsk: !validateOnly });
    }
    const { partitions } = args;
    const growing = described
      .filter(({ topic }) => partitions !== undefined && topic?.partitions.length !== partitions)
      .map(({ name }) => name);
    if (growing.length > 0) await warnOfUncommittedGroups(context.out, cluster, growing);
    const outcomes: Outcome[] = [];
    for (const name of names) {
      const change = { name, validateOnly, changes, partitions: growing.includes(name) ? partitions : undefined };
      outcomes.push(await alterOne(cluster, change));
    }
    return printOutcomes(context.out, outcomes, {
      done: (name) => (changes.length === 0 && !growing.includes(name) ? 'unchanged' : validateOnly ? 'valid' : 'altered'),
      kafkaDone: (name) => (changes.length > 0 ? `Completed updating config for topic ${name}.` : ''),
      kafkaFailed: (_name, message) => `Error while executing topic command : ${message}`,
    });
  },
});

export function changesOf(sets: readonly string[], deletes: readonly string[]): ConfigChange[] {
  const set = [...parseConfigs(sets, '--config')].map(([key, value]) => ({ key, operation: 'set' as const, value }));
  const removed = deletes
    .flatMap((list) => list.split(','))
    .map((key) => ({ key: key.trim(), operation: 'delete' as const, value: null }));
  return [...set, ...removed];
}

interface TopicChange {
  readonly name: string;
  /** Undefined if the number of partitions stays. */
  readonly partitions: number | undefined;
  readonly changes: readonly ConfigChange[];
  readonly validateOnly: boolean;
}

async function alterOne(cluster: Cluster, { name, partitions, changes, validateOnly }: TopicChange): Promise<Outcome> {
  if (partitions !== undefined) {
    // Partitions cannot be removed again, so add none if the configs would be rejected.
    if (changes.length > 0) {
      const checked = await alterConfigs(cluster, { type: 'topic', name }, changes, { validateOnly: true });
      if (checked.error !== undefined) return checked;
    }
    const [grown] = await createPartitions(cluster, [{ name, partitions }], { validateOnly });
    if (grown?.error !== undefined) return grown;
  } else {
    const [described] = await describeTopics(cluster, [name]);
    if (described?.error !== undefined) return { name, error: described.error };
  }
  return changes.length === 0
    ? { name, error: undefined }
    : alterConfigs(cluster, { type: 'topic', name }, changes, { validateOnly });
}

/**
 * `jackdaw topic delete`: deletes topics. If a topic contains records, the user must confirm by typing its name. A topic's
 * current users and its dependents only cause a warning.
 */
import { deleteTopics, describeConfigs, describeTopics, listOffsets, type Cluster, type DescribedTopic } from '@jackdaw/client';
import { internalTopics } from '@jackdaw/protocol';
import { defineCommand, type Context } from '../../command.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { expectNames, flag, repeated } from '../../input/options.ts';
import { printOutcomes } from '../../outcomes.ts';
import { warnBeforeDeletion } from '../../topic-users.ts';

/** What is lost with each internal topic. The brokers allow the deletion once an operator has lifted the topic's protection. */
const internalTopicLosses: ReadonlyMap<string, string> = new Map([
  [
    internalTopics.consumerOffsets,
    "every group's progress, so consumers can skip or repeat records, and finished jobs can run again",
  ],
  [internalTopics.shareGroupState, "every share group's progress, so records can be skipped, and finished jobs can run again"],
  [internalTopics.transactionState, "every transaction's state, so open transactions can block read_committed consumers"],
]);

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topics', { type: 'string', array: true, describe: 'Names' })
      .option('topic', repeated('Topic name, as in kafka-topics'))
      .option('if-exists', flag('Succeed if the topic does not exist')),
  run: async (args, context) => {
    const names = expectNames('topic', args.topics, args.topic);
    const cluster = await context.connect();
    const described = await describeTopics(cluster, names);
    const expectSameTopics = await pinTopics(context, cluster, names);
    const existing = described.flatMap(({ topic }) => topic?.name ?? []);
    if (existing.length > 0) await warnBeforeDeletion(context.out, cluster, existing);
    for (const [name, loss] of internalTopicLosses) {
      if (existing.includes(name)) context.out.warn(`deleting the internal topic "${name}" erases ${loss}`);
    }
    if (!context.globals.yes) for (const topic of described) await confirmTopic(context, cluster, topic);
    await expectSameTopics();
    const missing = described.filter(({ error }) => error?.codeName === 'UNKNOWN_TOPIC_OR_PARTITION');
    const present = names.filter((name) => !missing.some((topic) => topic.name === name));
    if (present.length > 0) context.out.note(`deleting ${present.length} topic(s) at ${describeTarget(context, cluster)}`);
    const deleted = present.length === 0 ? [] : await deleteTopics(cluster, present);
    const absent = missing.map(({ name, error }) => ({ name, error: args['if-exists'] ? undefined : error }));
    return printOutcomes(context.out, [...deleted, ...absent], {
      done: (name) => (present.includes(name) ? 'deleted' : 'did not exist'),
      kafkaFailed: (name, message) =>
        absent.some((topic) => topic.name === name)
          ? `Error while executing topic command : Topic '${name}' does not exist as expected`
          : `Error while executing topic command : ${message}`,
    });
  },
});

/** Asks for confirmation unless the topic is known to be empty. */
async function confirmTopic(context: Context, cluster: Cluster, described: DescribedTopic): Promise<void> {
  const records = await countRecords(cluster, described);
  const leaderless = described.topic?.partitions.filter((partition) => partition.leaderId < 0).length ?? 0;
  const isDelayed = described.topic !== undefined && (await hasDeliveryDelay(cluster, described.name));
  if (records + leaderless === 0 && !isDelayed) return;
  const unknown = leaderless === 0 ? '' : ` and ${leaderless} offline partition(s)`;
  const amount = `about ${records} record(s)${unknown}${isDelayed ? ', plus any that its delivery delay still hides' : ''}`;
  const target = describeTarget(context, cluster);
  const warning = `topic "${described.name}" at ${target} holds ${amount}, which will be permanently deleted`;
  await confirm(context, { warning, answer: described.name });
}

/**
 * Whether the topic has a delivery delay, in which case its offsets do not show how many records it holds. Returns false if the
 * user is not authorized to read the config.
 */
async function hasDeliveryDelay(cluster: Cluster, name: string): Promise<boolean> {
  const key = 'jackdaw.delivery.delay.ms';
  const [described] = await describeConfigs(cluster.probing(), [{ type: 'topic', name }], { keys: [key] });
  return Number(described?.entries.find((entry) => entry.name === key)?.value ?? 0) > 0;
}

async function countRecords(cluster: Cluster, { topic }: DescribedTopic): Promise<number> {
  const withLeader = (topic?.partitions ?? []).filter((partition) => partition.leaderId >= 0);
  const queries = withLeader.flatMap(({ partition }) => [
    { topic: topic?.name ?? '', partition, at: 'earliest' as const },
    { topic: topic?.name ?? '', partition, at: 'latest' as const },
  ]);
  const found = await listOffsets(cluster, queries);
  let records = 0;
  for (let i = 0; i + 1 < found.length; i += 2) records += (found[i + 1]?.offset ?? 0) - (found[i]?.offset ?? 0);
  return records;
}

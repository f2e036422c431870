/**
 * `jackdaw topic list`: lists topics with their partition count, replication factor and health.
 */
import {
  describeTopicUsage,
  explainUnobserved,
  minUnusedMs,
  type Cluster,
  type TopicDependent,
  type TopicMetadata,
} from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { duration, flag, text } from '../../input/options.ts';
import { formatDuration, parsePattern } from '../../input/quantities.ts';
import { describedMinIsr, minIsrByTopic } from '../../min-isr.ts';
import { addingReplicasOf, missingReplicas, replicationFactor, type AddingReplicas } from '../../moves/adding-replicas.ts';
import { readMovingTopics } from '../../moves/moving-topics.ts';
import type { Output } from '../../output/output.ts';
import type { Column } from '../../output/table.ts';
import { dependentsText } from '../../topic-users.ts';

/** With `--unused-for`, a topic has its dependents. */
type ListedTopic = TopicMetadata & { readonly dependents?: readonly TopicDependent[] };

const maxDependentsInCell = 2;
const dependentsColumn: Column<ListedTopic> = {
  header: 'NEEDED BY',
  value: ({ dependents = [] }) => (dependents.length === 0 ? null : dependentsText(dependents, maxDependentsInCell)),
  tone: ({ dependents = [] }) => (dependents.length === 0 ? 'plain' : 'warn'),
};

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('internal', flag('Include internal topics, such as __consumer_offsets'))
      .option('exclude-internal', flag('Exclude internal topics (the default), as in kafka-topics'))
      .option('regex', text('regex', 'Only names that match this regular expression'))
      .option('topic', text('topic', 'Same as --regex, as in kafka-topics'))
      .option('under-replicated-partitions', flag('Only topics with under-replicated partitions'))
      .option('unavailable-partitions', flag('Only topics with offline partitions'))
      .option('under-min-isr-partitions', flag('Only topics with a partition below min.insync.replicas'))
      .option('unused-for', duration('unused-for', 'Only topics that nobody has written to or read for this long, such as 7d')),
  run: async (args, context) => {
    const pattern = parsePattern(args.regex ?? args.topic ?? '.*', '--regex');
    const unusedMs = args['unused-for'];
    if (unusedMs !== undefined && unusedMs < minUnusedMs)
      throw new UsageError(`--unused-for is ${unusedMs} ms, but the minimum is ${minUnusedMs} ms`, 'add a unit, as in 7d');
    const cluster = await context.connect();
    const { ongoing, topics: all } = await readMovingTopics(cluster);
    const arriving = addingReplicasOf(ongoing);
    let topics: readonly ListedTopic[] = all;
    // kafka-topics includes internal topics by default, so `-o kafka` does too.
    const withInternal = args.internal || (context.out.format === 'kafka' && !args['exclude-internal']);
    if (!withInternal) topics = topics.filter((topic) => !topic.isInternal);
    const searched = topics.length;
    topics = topics.filter((topic) => pattern.test(topic.name));
    if (args['under-replicated-partitions']) topics = topics.filter((topic) => countUnderReplicated(topic, arriving) > 0);
    if (args['unavailable-partitions']) topics = topics.filter((topic) => countLeaderless(topic) > 0);
    if (args['under-min-isr-partitions']) topics = await onlyUnderMinIsr(cluster, topics);
    if (unusedMs !== undefined) topics = await onlyUnused(context.out, cluster, topics, unusedMs);
    await context.out.listing({
      rows: topics,
      columns: [
        { header: 'TOPIC', value: (topic) => topic.name },
        { header: 'PARTITIONS', align: 'right', value: (topic) => topic.partitions.length },
        { header: 'REPLICAS', align: 'right', value: (topic) => replicationFactor(topic, arriving) },
        {
          header: 'HEALTH',
          value: (topic) => healthText(topic, arriving),
          tone: (topic) => (healthText(topic, arriving) === 'ok' ? 'good' : 'bad'),
        },
        { header: 'INTERNAL', value: (topic) => topic.isInternal, wide: true },
        { header: 'TOPIC ID', value: (topic) => topic.topicId, wide: true },
        ...(unusedMs === undefined ? [] : [dependentsColumn]),
      ],
      name: (topic) => topic.name,
      data: (topic) => ({
        name: topic.name,
        topicId: topic.topicId,
        internal: topic.isInternal,
        partitions: topic.partitions.length,
        replicationFactor: replicationFactor(topic, arriving),
        underReplicated: countUnderReplicated(topic, arriving),
        leaderless: countLeaderless(topic),
        ...(topic.dependents !== undefined && { dependents: topic.dependents }),
      }),
      kafka: () => topics.map((topic) => topic.name),
      whenEmpty: searched === 0 ? noTopics : `none of the ${searched} topic(s) matches`,
    });
  },
});

export const noTopics = 'no topics; create one with `jackdaw topic create NAME`';

function countUnderReplicated({ name, partitions }: TopicMetadata, arriving: AddingReplicas): number {
  return partitions.filter((partition) => missingReplicas(name, partition, arriving).length > 0).length;
}

function countLeaderless(topic: TopicMetadata): number {
  return topic.partitions.filter((partition) => partition.leaderId < 0).length;
}

function healthText(topic: TopicMetadata, arriving: AddingReplicas): string {
  const leaderless = countLeaderless(topic);
  if (leaderless > 0) return `${leaderless} without leader`;
  const under = countUnderReplicated(topic, arriving);
  return under > 0 ? `${under} under-replicated` : 'ok';
}

async function onlyUnderMinIsr(cluster: Cluster, topics: readonly TopicMetadata[]): Promise<TopicMetadata[]> {
  const minima = await minIsrByTopic(
    cluster,
    topics.map((topic) => topic.name),
  );
  return topics.filter(({ name, partitions }) =>
    partitions.some(({ isr, replicas }) => isr.length < describedMinIsr(minima.get(name) ?? 1, replicas.length)),
  );
}

/**
 * Fails if the brokers have not observed that much time, because an empty list would say that every topic is in use. The formats
 * that print only names cannot mark a topic that is still needed, so they leave it out.
 */
async function onlyUnused(
  out: Output,
  cluster: Cluster,
  topics: readonly TopicMetadata[],
  unusedMs: number,
): Promise<ListedTopic[]> {
  const report = await describeTopicUsage(cluster, null);
  const problem = explainUnobserved(report, unusedMs);
  if (problem !== null) throw new CommandError('NOT_OBSERVED', problem);
  const unused: ListedTopic[] = [];
  let unobserved = 0;
  for (const topic of topics) {
    const usage = report.topics.get(topic.name);
    if (usage?.topicId !== topic.topicId || usage.observedMs < unusedMs) unobserved++;
    else if (usage.unusedMs >= unusedMs) unused.push({ ...topic, dependents: usage.dependents });
  }
  if (unobserved > 0)
    out.note(`${unobserved} topic(s) are left out, because they were created or offline in the last ${formatDuration(unusedMs)}`);
  if (out.format !== 'name' && out.format !== 'kafka') return unused;
  const unneeded = unused.filter(({ dependents = [] }) => dependents.length === 0);
  const needed = unused.length - unneeded.length;
  if (needed > 0)
    out.note(`${needed} unused topic(s) are left out, because they are still needed; omit -o ${out.format} to see by what`);
  return unneeded;
}

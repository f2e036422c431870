/**
 * `jackdaw partition elect`: moves leaderships back to the preferred replicas, or gives offline partitions an out-of-sync leader.
 */
import { abridged } from '@jackdaw/base';
import { electLeaders, listTopics, partitionKey, type Outcome, type TopicPartition } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { selectPartitions } from '../../find-topic.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { flag } from '../../input/options.ts';
import { printOutcomes } from '../../outcomes.ts';

const maxNamedPartitions = 20;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('partitions', { type: 'string', array: true, describe: 'A topic, or topic:0,1; default all topics' })
      .option('unclean', flag('Elect out-of-sync replicas for offline partitions, which can lose acknowledged records')),
  run: async ({ partitions: given = [], unclean }, context) => {
    const cluster = await context.connect();
    const selected = await Promise.all(given.map((selector) => selectPartitions(cluster, selector)));
    const partitions = given.length === 0 ? null : selected.flat();
    const outcomes = await (unclean ? electUncleanly(context, partitions) : electLeaders(cluster, 'preferred', partitions));
    const needed = outcomes.filter(({ error }) => error?.codeName !== 'ELECTION_NOT_NEEDED');
    if (needed.length === 0 && context.out.isHumanReadable) {
      context.out.note(unclean ? 'the partitions already have leaders' : 'the preferred replicas already lead');
      return exitCodes.done;
    }
    return printOutcomes(context.out, needed, { done: 'elected' });
  },
});

/** The request lists the confirmed partitions, so one that goes offline during the prompt loses nothing. */
async function electUncleanly(context: Context, selected: readonly TopicPartition[] | null): Promise<Outcome[]> {
  const cluster = await context.connect();
  const keys = selected && new Set(selected.map(({ topic, partition }) => partitionKey(topic, partition)));
  const offline = (await listTopics(cluster)).flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ partition, leaderId }) => leaderId < 0 && (keys?.has(partitionKey(topic, partition)) ?? true))
      .map(({ partition }) => ({ topic, partition })),
  );
  if (offline.length === 0) return [];
  const names = offline.map(({ topic, partition }) => `${topic}-${partition}`);
  const named = abridged(names, maxNamedPartitions) + (names.length > maxNamedPartitions ? ' partitions' : '');
  await confirm(context, {
    warning:
      `An unclean election of ${named} on ${describeTarget(context, cluster)} ` +
      'permanently loses the records that the new leaders lack. Starting the brokers that are down would keep them',
    answer: 'yes',
  });
  return electLeaders(cluster, 'unclean', offline);
}

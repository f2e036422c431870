/**
 * `jackdaw partition elect`: moves leaderships back to the preferred replicas, like `kafka-leader-election.sh`.
 */
import { electLeaders } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { selectPartitions } from '../../find-topic.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs.positional('partitions', { type: 'string', array: true, describe: 'A topic, or topic:0,1; default all topics' }),
  run: async ({ partitions: given = [] }, context) => {
    const cluster = await context.connect();
    const selected = await Promise.all(given.map((selector) => selectPartitions(cluster, selector)));
    const outcomes = await electLeaders(cluster, 'preferred', given.length === 0 ? null : selected.flat());
    const needed = outcomes.filter(({ error }) => error?.codeName !== 'ELECTION_NOT_NEEDED');
    if (needed.length === 0 && context.out.isHumanReadable) {
      context.out.note('the preferred replicas already lead');
      return exitCodes.done;
    }
    return printOutcomes(context.out, needed, { done: 'elected' });
  },
});

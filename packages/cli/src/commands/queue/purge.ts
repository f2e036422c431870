/**
 * `jackdaw queue purge`: removes a queue's waiting and delayed jobs. Its workers may keep running.
 */
import { describeQueue, describeQueueSupport } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { flag } from '../../input/options.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { describeCounts, openJobs } from '../../queue/jobs.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'The queue' })
      .option('repeating', flag('Also stop the repeating jobs'))
      .option('dead', flag('Also discard the dead letters')),
  run: async ({ name, repeating, dead }, context) => {
    const { cluster, jobs } = await openJobs(context, name);
    const scope = { repeating, dead };
    await jobs.purge({ ...scope, validateOnly: true });
    const expectSameTopics = await pinTopics(context, cluster, [name]);
    const counts = describeCounts(await describeQueue(cluster, name, await describeQueueSupport(cluster)), scope);
    const warning = `queue "${name}" at ${describeTarget(context, cluster)} has ${counts}, which will be removed`;
    await confirm(context, { warning, answer: name });
    await expectSameTopics();
    const removed = await jobs.purge(scope);
    await context.out.sheet({
      name,
      data: { name, ...removed },
      lines: () => [`removed ${describeCounts(removed, scope)} from ${name}`],
    });
  },
});

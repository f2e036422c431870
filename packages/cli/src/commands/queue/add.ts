/**
 * `jackdaw queue add`: adds a job with the library's own code, so that its options mean the same as in a program.
 */
import { errorMessageOf } from '@jackdaw/base';
import { filterQueues, withSender } from '@jackdaw/client';
import { jobFromJson, JobWriter, type OutgoingJob } from '@jackdaw/queue/writer';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { duration, integer, text } from '../../input/options.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'The queue' })
      .positional('data', { type: 'string', demandOption: true, describe: "The job's data, as JSON" })
      .option('id', text('id', 'Your own id for the job, which prevents duplicates; default a new UUID'))
      .option('key', text('key', 'In an ordered queue, the job waits for the earlier ones with this key'))
      .option('delay', duration('delay', 'Hold the job back for this long'))
      .option('attempts', integer('attempts', "How often the job is tried; default the queue's setting", { min: 1 })),
  run: async ({ name, data, id, key, delay, attempts }, context) => {
    let job: OutgoingJob;
    try {
      job = jobFromJson(name, data, { jobId: id, key, delay, attempts });
    } catch (error) {
      throw new UsageError(errorMessageOf(error));
    }
    const cluster = await context.connect({ withCodecs: true });
    if ((await filterQueues(cluster, [name])).length === 0)
      throw new CommandError('UNKNOWN_QUEUE', `there is no queue "${name}"`, { hint: 'see `jackdaw queue status`' });
    const { isDuplicate } = await withSender(cluster, (send) => new JobWriter(cluster, { send }, name).add(job));
    await context.out.listing({
      rows: [{ id: job.id, status: isDuplicate ? 'duplicate' : 'added' }],
      columns: [
        { header: 'ID', value: (row) => row.id },
        { header: 'STATUS', value: (row) => row.status, tone: () => (isDuplicate ? 'warn' : 'good') },
      ],
      name: (row) => row.id,
    });
    if (isDuplicate) context.out.note('an earlier job has taken this id, so nothing was added');
  },
});

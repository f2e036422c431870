/**
 * `jackdaw queue retry`: ends a job's backoff or delay, or redrives it if it is dead.
 */
import { defineCommand } from '../../command.ts';
import { printOutcomes } from '../../outcomes.ts';
import { alterJob, expectJob, openJobs, withJobArgs } from '../../queue/jobs.ts';

export const command = defineCommand({
  build: withJobArgs,
  run: async ({ name, id }, context) => {
    const { jobs } = await openJobs(context, name);
    const job = await expectJob(jobs, name, id, 'retry');
    await alterJob(jobs, 'retry', job);
    return await printOutcomes(context.out, [{ name: id, error: undefined }], { done: 'queued' });
  },
});

/**
 * `jackdaw queue remove`: removes a job that is not running.
 */
import { defineCommand } from '../../command.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { printOutcomes } from '../../outcomes.ts';
import { alterJob, expectJob, openJobs, unchangedError, withJobArgs } from '../../queue/jobs.ts';

export const command = defineCommand({
  build: withJobArgs,
  run: async ({ name, id }, context) => {
    const { cluster, jobs } = await openJobs(context, name);
    const job = await expectJob(jobs, name, id, 'remove');
    if (job.state === 'running' || job.state === 'finished') throw unchangedError('remove', job);
    const warning = `job "${id}" (${job.state}) of queue "${name}" at ${describeTarget(context, cluster)} will be removed`;
    const expectSameTopics = await pinTopics(context, cluster, [job.record.topic]);
    await confirm(context, { warning, answer: name });
    await expectSameTopics();
    await alterJob(jobs, 'remove', job);
    return await printOutcomes(context.out, [{ name: id, error: undefined }], { done: 'removed' });
  },
});

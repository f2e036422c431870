/**
 * `jackdaw queue pause`: stops the delivery of a queue's jobs to all of its workers.
 */
import { setQueuePaused } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', demandOption: true, describe: 'The queue' }),
  run: async ({ name }, context) => {
    await setQueuePaused(await context.connect(), name, true);
    return await printOutcomes(context.out, [{ name, error: undefined }], { done: 'paused' });
  },
});

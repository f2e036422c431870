/**
 * `jackdaw queue resume`: lets the workers of a paused queue fetch jobs again.
 */
import { setQueuePaused } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', demandOption: true, describe: 'The queue' }),
  run: async ({ name }, context) => {
    await setQueuePaused(await context.connect(), name, false);
    return await printOutcomes(context.out, [{ name, error: undefined }], { done: 'resumed' });
  },
});

/**
 * `jackdaw client unsubscribe [NAME]`: deletes a client metrics subscription.
 */
import { alterConfigs, listMetricsSubscriptions } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', default: 'jackdaw', describe: 'Name of the subscription' }),
  run: async ({ name }, context) => {
    const cluster = await context.connect();
    if (!(await listMetricsSubscriptions(cluster)).some((subscription) => subscription.name === name)) {
      throw new CommandError('RESOURCE_NOT_FOUND', `there is no subscription "${name}"`, {
        hint: 'see `jackdaw client subscriptions`',
      });
    }
    const changes = ['metrics', 'interval.ms', 'match'].map((key) => ({ key, value: null, operation: 'delete' as const }));
    return printOutcomes(context.out, [await alterConfigs(cluster, { type: 'client-metrics', name }, changes)], {
      done: 'deleted',
    });
  },
});

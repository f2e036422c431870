/**
 * `jackdaw cluster ping`: logs in to a bootstrap server and fetches the broker list from it.
 *
 * Other commands spread their requests over all brokers, so their failure does not show which broker is at fault.
 */
import { defineCommand } from '../../command.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const { clusterId, brokers } = await context.connect({ acceptsOldCluster: true });
    await context.out.sheet({
      data: { clusterId, brokers: [...brokers.keys()].toSorted((a, b) => a - b) },
      name: clusterId ?? '',
      lines: (paint) => [`${paint('good', 'ok:')} the bootstrap server responds, and knows ${brokers.size} running broker(s)`],
    });
  },
});

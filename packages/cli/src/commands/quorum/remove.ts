/**
 * `jackdaw quorum remove ID`: removes a voter from the metadata quorum. If the node is also a broker, it continues as one.
 */
import { defineCommand } from '../../command.ts';
import { parseInteger } from '../../input/quantities.ts';
import { confirmRemoval, dropVoter } from '../../quorum/change-voters.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('id', { type: 'string', demandOption: true, describe: 'node.id of the voter' }),
  run: async (args, context) => {
    const nodeId = parseInteger(args.id, 'id', { min: 0 });
    const cluster = await context.connect();
    await confirmRemoval(context, cluster, nodeId);
    const left = await dropVoter(cluster, nodeId);
    context.out.note(`node ${nodeId} is no longer a voter; the voters are ${left.join(', ')}`);
  },
});

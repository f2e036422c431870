/**
 * `jackdaw quorum add ID`: promotes an observer of the metadata quorum to a voter.
 */
import { defineCommand } from '../../command.ts';
import { parseInteger } from '../../input/quantities.ts';
import { makeVoter } from '../../quorum/change-voters.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('id', { type: 'string', demandOption: true, describe: 'node.id of the new voter' }),
  run: async (args, context) => {
    const nodeId = parseInteger(args.id, 'id', { min: 0 });
    const ids = await makeVoter(await context.connect(), nodeId);
    context.out.note(`node ${nodeId} is now a voter; the voters are ${ids.join(', ')}`);
    if (ids.length % 2 === 0) {
      context.out.note(`${ids.length} voters tolerate no more failures than ${ids.length - 1}; use an odd number of voters`);
    }
  },
});

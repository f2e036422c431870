/**
 * `jackdaw dev pause ID`: suspends a broker with SIGSTOP, which its peers see as a very long stall.
 */
import { defineCommand } from '../../command.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { expectPauses, signalProcess } from '../../dev/process-identity.ts';
import { expectBroker, expectState } from '../../dev/state.ts';
import { CommandError } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', demandOption: true, describe: 'Id of the broker, from 1' })
      .option('data-dir', text('data-dir', 'The directory given to dev up')),
  run: async (args, context) => {
    expectPauses();
    const directory = clusterDirectory(args['data-dir'], context);
    const broker = expectBroker(expectState(directory), parseInteger(args.id, 'id', { min: 1 }));
    if (!signalProcess(broker.process, 'SIGSTOP')) {
      throw new CommandError('NOT_RUNNING', `broker ${broker.id} does not run`, {
        hint: `start it with \`jackdaw dev start ${broker.id}\``,
      });
    }
    context.out.note(`broker ${broker.id} is paused; it keeps its connections and says nothing`);
  },
});

/**
 * `jackdaw dev resume ID`: resumes a suspended broker with SIGCONT.
 */
import { defineCommand } from '../../command.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { expectPauseSupport, signalProcess } from '../../dev/process-identity.ts';
import { expectBroker, expectState } from '../../dev/state.ts';
import { CommandError } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', demandOption: true, describe: 'The broker id, starting at 1' })
      .option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context) => {
    expectPauseSupport();
    const directory = clusterDirectory(args['data-dir'], context);
    const broker = expectBroker(expectState(directory), parseInteger(args.id, 'id', { min: 1 }));
    if (!signalProcess(broker.process, 'SIGCONT')) {
      throw new CommandError('NOT_RUNNING', `broker ${broker.id} is not running`, {
        hint: `start it with \`jackdaw dev start ${broker.id}\``,
      });
    }
    context.out.note(`broker ${broker.id} is running again`);
  },
});

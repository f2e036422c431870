/**
 * `jackdaw dev kill ID`: simulates a crash with SIGKILL and waits until the process has exited.
 */
import { defineCommand } from '../../command.ts';
import { killBroker } from '../../dev/broker-process.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { stateOf } from '../../dev/process-identity.ts';
import { expectBroker, expectState, updateBroker } from '../../dev/state.ts';
import { CommandError } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', demandOption: true, describe: 'The broker id, starting at 1' })
      .option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context) => {
    const directory = clusterDirectory(args['data-dir'], context);
    const broker = expectBroker(expectState(directory), parseInteger(args.id, 'id', { min: 1 }));
    if (stateOf(broker.process) === 'stopped')
      throw new CommandError('NOT_RUNNING', `broker ${broker.id} is not running`, {
        hint: `start it with \`jackdaw dev start ${broker.id}\``,
      });
    await killBroker(broker);
    updateBroker(directory, broker.id, { process: null });
    context.out.note(`killed broker ${broker.id} (pid ${broker.process?.pid ?? '?'})`);
  },
});

/**
 * `jackdaw dev hang-disk ID`: makes a broker's fsyncs hang, until `dev restore-disk` or a restart.
 */
import { defineCommand } from '../../command.ts';
import { setDiskDelay } from '../../dev/disk-delay.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { expectBroker, expectState } from '../../dev/state.ts';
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
    setDiskDelay(broker, Infinity);
    context.out.note(`the fsyncs of broker ${broker.id} now hang; undo that with \`jackdaw dev restore-disk ${broker.id}\``);
  },
});

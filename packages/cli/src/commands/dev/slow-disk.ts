/**
 * `jackdaw dev slow-disk ID`: delays every fsync of a broker, until `dev restore-disk` or a restart.
 */
import { defineCommand } from '../../command.ts';
import { setDiskDelay } from '../../dev/disk-delay.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { expectBroker, expectState } from '../../dev/state.ts';
import { duration, text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', demandOption: true, describe: 'The broker id, starting at 1' })
      .option('delay', { ...duration('delay', 'The time to add to each fsync'), default: '300ms' })
      .option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context) => {
    const directory = clusterDirectory(args['data-dir'], context);
    const broker = expectBroker(expectState(directory), parseInteger(args.id, 'id', { min: 1 }));
    const delayMs = Number(args.delay);
    setDiskDelay(broker, delayMs);
    context.out.note(
      `each fsync of broker ${broker.id} now takes ${delayMs} ms longer; undo with \`jackdaw dev restore-disk ${broker.id}\``,
    );
  },
});

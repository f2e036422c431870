/**
 * `jackdaw broker sideline ID`: moves a broker's leaderships away and stops waiting for it, until an operator readmits it.
 */
import { describeSickBrokers, keptPartitionsText, sidelineBroker } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { parseInteger } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('id', { type: 'string', demandOption: true, describe: "The broker's node.id" }),
  run: async (args, context) => {
    const id = parseInteger(args.id, 'id', { min: 0 });
    const cluster = await context.connect();
    const isChanged = await sidelineBroker(cluster, id);
    const sick = (await describeSickBrokers(cluster)).find(({ brokerId }) => brokerId === id);
    const { keptPartitionCount = 0, keptPartitions = [] } = sick ?? {};
    await context.out.sheet({
      data: { brokerId: id, isSidelined: true, isChanged, keptPartitionCount, keptPartitions },
      name: String(id),
      lines: () => [
        isChanged
          ? `Broker ${id} is sidelined. It hands over its leaderships and leaves the ISRs that can spare it.`
          : `Broker ${id} was already sidelined.`,
      ],
    });
    const kept = sick === undefined ? null : keptPartitionsText(sick);
    if (kept !== null) context.out.warn(kept);
    context.out.note(`it stays sidelined, even after a restart, until you run \`jackdaw broker readmit ${id}\``);
  },
});

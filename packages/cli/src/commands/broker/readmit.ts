/**
 * `jackdaw broker readmit ID`: lets a sidelined broker rejoin the ISRs and lead again, without a probation.
 */
import { readmitBroker } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { parseInteger } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('id', { type: 'string', demandOption: true, describe: "The broker's node.id" }),
  run: async (args, context) => {
    const id = parseInteger(args.id, 'id', { min: 0 });
    const isChanged = await readmitBroker(await context.connect(), id);
    await context.out.sheet({
      data: { brokerId: id, isSidelined: false, isChanged },
      name: String(id),
      lines: () => [
        isChanged ? `Broker ${id} is readmitted, and rejoins each ISR once it has caught up.` : `Broker ${id} was not sidelined.`,
      ],
    });
  },
});

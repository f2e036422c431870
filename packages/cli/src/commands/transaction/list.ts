/**
 * `jackdaw transaction list`: lists the transactional ids of all coordinators.
 */
import { listTransactions } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { duration, repeated } from '../../input/options.ts';
import { SilentBrokers } from '../../silent-brokers.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('state', repeated('Only in this state, such as Ongoing or CompleteCommit'))
      .option('older-than', duration('older-than', 'Only transactions that have been open for longer than this, such as 10m')),
  run: async (args, context) => {
    const states = (args.state ?? []).flatMap((one) => one.split(','));
    const age = args['older-than'];
    const silent = new SilentBrokers();
    const filter = { states, onSilent: silent.onSilent, ...(age === undefined ? {} : { olderThanMs: age }) };
    const rows = await listTransactions(await context.connect(), filter);
    await context.out.listing({
      rows,
      columns: [
        { header: 'TRANSACTIONAL ID', value: (row) => row.transactionalId },
        { header: 'STATE', value: (row) => row.state, tone: (row) => (row.state === 'Ongoing' ? 'good' : 'plain') },
        { header: 'PRODUCER ID', align: 'right', value: (row) => row.producerId },
        { header: 'COORDINATOR', align: 'right', value: (row) => row.coordinatorId },
      ],
      name: (row) => row.transactionalId,
      whenEmpty: states.length === 0 && age === undefined ? 'no transactional ids' : 'no matching transactional ids',
    });
    return silent.report(context.out, 'the transactions that they coordinate');
  },
});

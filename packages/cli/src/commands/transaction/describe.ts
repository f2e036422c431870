/**
 * `jackdaw transaction describe ID…`: shows each transactional id's producer, and the age and partitions of its open
 * transaction.
 */
import { describeTransaction } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { expectNames } from '../../input/options.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('ids', { type: 'string', array: true, describe: 'Transactional ids' }),
  run: async (args, context) => {
    const ids = expectNames('transactional id', args.ids, undefined);
    const cluster = await context.connect();
    const rows = await Promise.all(ids.map((id) => describeTransaction(cluster, id)));
    const ageOf = ({ startedMs }: { startedMs: number | undefined }): string =>
      startedMs === undefined ? '-' : `${Math.max(0, Math.round((Date.now() - startedMs) / 1_000))} s`;
    await context.out.listing({
      rows,
      columns: [
        { header: 'TRANSACTIONAL ID', value: (row) => row.transactionalId },
        { header: 'STATE', value: (row) => row.state },
        { header: 'PRODUCER ID', align: 'right', value: (row) => row.producerId },
        { header: 'EPOCH', align: 'right', value: (row) => row.producerEpoch },
        { header: 'BEGUN BEFORE', align: 'right', value: (row) => (row.partitions.length === 0 ? '-' : ageOf(row)) },
        { header: 'TIMEOUT', align: 'right', value: (row) => `${row.timeoutMs / 1_000} s` },
        { header: 'COORDINATOR', align: 'right', value: (row) => row.coordinatorId },
        { header: 'PARTITIONS', value: (row) => row.partitions.map((one) => `${one.topic}-${one.partition}`).join(' ') || '-' },
      ],
      name: (row) => row.transactionalId,
    });
  },
});

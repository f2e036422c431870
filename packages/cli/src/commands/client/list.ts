/**
 * `jackdaw client list`: lists the clients of all brokers, with the latency, retries and errors that they report.
 */
import { listClients } from '@jackdaw/client';
import { addressOption, principalOf, principalOption, reportGaps, statisticsColumns } from '../../client-listing.ts';
import { defineCommand } from '../../command.ts';

export const command = defineCommand({
  build: (yargs) => yargs.option('principal', principalOption).option('address', addressOption),
  run: async (args, context) => {
    const list = await listClients(await context.connect(), { user: principalOf(args.principal), address: args.address });
    await context.out.listing({
      rows: list.clients,
      columns: [
        { header: 'CLIENT ID', value: (row) => row.clientId },
        { header: 'USER', value: (row) => row.user },
        { header: 'ADDRESS', value: (row) => row.address },
        { header: 'SOFTWARE', value: (row) => row.software },
        { header: 'VERSION', value: (row) => row.version },
        { header: 'BROKERS', wide: true, value: (row) => row.brokers.join(',') },
        { header: 'CONNECTIONS', align: 'right', wide: true, value: (row) => row.connections },
        { header: 'REQUESTS', align: 'right', wide: true, value: (row) => row.requests },
        ...statisticsColumns,
        { header: 'TELEMETRY', value: (row) => row.telemetry, tone: (row) => (row.telemetry === 'reporting' ? 'good' : 'plain') },
      ],
      name: (row) => row.clientId,
      data: (row) => ({ ...row, instances: row.instances.map(({ instanceId }) => instanceId) }),
      whenEmpty: 'no connected client matches',
    });
    return reportGaps(context.out, list);
  },
});

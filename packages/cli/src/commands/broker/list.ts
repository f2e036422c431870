/**
 * `jackdaw broker list`: lists the registered brokers with their leader and replica counts.
 *
 * The table has a column for the machine only if machines affect placement, and one for sidelines only if there are any.
 */
import { describeCluster, listTopics, type BrokerFault } from '@jackdaw/client';
import { hasSharedMachines } from '@jackdaw/metadata';
import { defineCommand } from '../../command.ts';
import { warnAboutHiddenTopics } from '../../hidden-topics.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const cluster = await context.connect();
    const described = await describeCluster(cluster);
    const partitions = (await listTopics(cluster)).flatMap((topic) => topic.partitions);
    await warnAboutHiddenTopics(context, cluster);
    const rows = described.brokers.map((broker) => ({
      id: broker.nodeId,
      host: broker.host,
      port: broker.port,
      rack: broker.rack,
      machine: broker.machine,
      instance: broker.instance,
      state: broker.isFenced ? 'fenced' : 'up',
      sideline: broker.sideline ?? null,
      isController: broker.nodeId === described.controllerId,
      leaders: partitions.filter((one) => one.leaderId === broker.nodeId).length,
      replicas: partitions.filter((one) => one.replicas.includes(broker.nodeId)).length,
      outOfSync: partitions.filter((one) => one.replicas.includes(broker.nodeId) && !one.isr.includes(broker.nodeId)).length,
    }));
    await context.out.listing({
      rows,
      columns: [
        { header: 'ID', align: 'right', value: (row) => row.id },
        { header: 'ADDRESS', value: (row) => `${row.host}:${row.port}` },
        { header: 'RACK', value: (row) => row.rack },
        ...(hasSharedMachines(rows) ? [{ header: 'MACHINE', value: (row: (typeof rows)[number]) => row.machine }] : []),
        { header: 'STATE', value: (row) => row.state, tone: (row) => (row.state === 'up' ? 'good' : 'bad') },
        { header: 'LEADERS', align: 'right', value: (row) => row.leaders },
        { header: 'REPLICAS', align: 'right', value: (row) => row.replicas },
        {
          header: 'OUT OF SYNC',
          align: 'right',
          value: (row) => row.outOfSync,
          tone: (row) => (row.outOfSync > 0 ? 'warn' : 'plain'),
        },
        { header: 'CONTROLLER', value: (row) => (row.isController ? 'yes' : '') },
        ...(rows.some(({ sideline }) => sideline !== null) ? [{ header: 'SIDELINED', value: sidelineText }] : []),
      ],
      name: (row) => String(row.id),
    });
  },
});

function sidelineText({ sideline }: { readonly sideline: BrokerFault | null }): string | null {
  if (sideline === null) return null;
  return `since ${new Date(sideline.sinceMs).toISOString().slice(0, 19)}Z: ${sideline.detail || sideline.reason}`;
}

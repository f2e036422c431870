/**
 * `jackdaw dev status`: lists the brokers of a development cluster and their process states.
 */
import { defineCommand } from '../../command.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import type { DevState } from '../../dev/state-format.ts';
import { bootstrapOf, expectState } from '../../dev/state.ts';
import { stateOf } from '../../dev/process-identity.ts';
import { text } from '../../input/options.ts';
import type { Sheet } from '../../output/output.ts';
import { renderTable } from '../../output/table.ts';

export const command = defineCommand({
  build: (yargs) => yargs.option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context) => {
    const directory = clusterDirectory(args['data-dir'], context);
    await context.out.sheet(statusSheet(directory, expectState(directory)));
  },
});

export function statusSheet(directory: string, state: DevState): Sheet {
  const brokers = state.brokers.map((broker) => {
    const processState = stateOf(broker.process);
    return {
      id: broker.id,
      pid: processState === 'stopped' ? null : (broker.process?.pid ?? null),
      port: broker.port,
      grpcPort: broker.grpcPort,
      adminPort: broker.adminPort,
      registryPort: broker.registryPort ?? null,
      state: processState,
      dataDir: broker.dataDir,
      logFile: broker.logFile,
    };
  });
  return {
    data: { clusterId: state.clusterId, dataDir: directory, bootstrapServers: bootstrapOf(state), brokers },
    name: brokers.map((broker) => broker.id).join('\n'),
    lines: (paint, isWide) =>
      renderTable(
        brokers,
        [
          { header: 'BROKER', align: 'right', value: (row) => row.id },
          {
            header: 'STATE',
            value: (row) => row.state,
            tone: (row) => (row.state === 'running' ? 'good' : row.state === 'paused' ? 'warn' : 'bad'),
          },
          { header: 'PID', align: 'right', value: (row) => row.pid },
          { header: 'KAFKA', align: 'right', value: (row) => row.port },
          { header: 'GRPC', align: 'right', value: (row) => row.grpcPort },
          { header: 'ADMIN', align: 'right', value: (row) => row.adminPort },
          { header: 'REGISTRY', align: 'right', value: (row) => row.registryPort, wide: true },
          { header: 'LOG', value: (row) => row.logFile },
          { header: 'DATA', value: (row) => row.dataDir, wide: true },
        ],
        { paint, wide: isWide },
      ),
  };
}

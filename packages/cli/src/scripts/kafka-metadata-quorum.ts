/**
 * `kafka-metadata-quorum describe`, which health checks use.
 */
import { command } from '../commands/quorum/status.ts';
import { UsageError } from '../failure.ts';
import { adminConnection, connectionOptions } from './connection-options.ts';
import type { KafkaScript } from './script.ts';

const changeVoters = 'use `jackdaw quorum add` or `jackdaw quorum remove`';

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT describe --status | --replication',
  options: {
    ...connectionOptions,
    status: { takes: 'nothing', describe: 'Print a summary of the quorum' },
    replication: { takes: 'nothing', describe: "Print each replica's progress" },
    'human-readable': { alternative: 'use `jackdaw quorum status`' },
    'controller-id': { alternative: changeVoters, aliases: ['i'] },
    'controller-directory-id': { alternative: changeVoters, aliases: ['d'] },
  },
  connection: adminConnection,
  run: async (args, context) => {
    if (args.operands.join(' ') !== 'describe')
      throw new UsageError('only the command "describe" is supported', `to change the voters, ${changeVoters}`);
    if (args.has('status') === args.has('replication')) throw new UsageError('describe needs either --status or --replication');
    const options = { ...context.globals, replication: args.has('replication') };
    return await command.run(options, context);
  },
};

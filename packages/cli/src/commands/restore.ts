/** `jackdaw restore`: restores one node of a new cluster from a backup, or one topic into a running cluster. */
import { pointOptions, skipDamagedOption } from '../backup/backup-source.ts';
import { devBackupSettings } from '../backup/dev-settings.ts';
import { restoreNode } from '../backup/restore-node.ts';
import { restoreTopic } from '../backup/restore-topic.ts';
import { defineCommand } from '../command.ts';
import { UsageError } from '../failure.ts';
import { flag, repeated, text } from '../input/options.ts';
import { acceptOption } from '../obstacles.ts';
import { serverOptions } from '../server-config.ts';

const nodeOptions = ['broker-ids', 'without-tier', 'node-id', 'listeners', 'advertised-listeners', 'join', 'instance'] as const;
const topicOptions = ['as', 'topic-config', 'accept'] as const;

export const command = defineCommand({
  build: (yargs) =>
    pointOptions(serverOptions(yargs))
      .option('broker-ids', text('broker-ids', 'The node ids of all brokers of the new cluster, such as 1,2,3'))
      .option('without-tier', flag('Restore tiered topics as ordinary topics'))
      .option('topic', text('topic', 'Restore only this topic and what belongs to it, into a running cluster'))
      .option('as', text('as', 'The name of the restored topic. The default is its original name'))
      .option('topic-config', repeated('Override a config of the restored topic, as key=value'))
      .option('accept', acceptOption)
      .option('skip-damaged', skipDamagedOption)
      .option('dry-run', flag('Show what would be restored, without changing anything')),
  run: async (args, context) => {
    const { topic } = args;
    const misplaced = (topic === undefined ? topicOptions : nodeOptions).find(
      (name) => args[name] !== undefined && args[name] !== false,
    );
    if (misplaced !== undefined) {
      throw new UsageError(`--${misplaced} ${topic === undefined ? 'needs' : 'cannot be combined with'} --topic`);
    }
    if (topic === undefined) return await restoreNode(args, context);
    // With --topic, --data-dir is the directory of a development cluster, as for the `dev` commands.
    const { 'data-dir': directory, ...topicArgs } = args;
    const hasSettings = directory === undefined && (args.config ?? args['key-file']) !== undefined;
    const settings = hasSettings ? [] : await devBackupSettings(directory, context);
    if (directory !== undefined && settings.length === 0) {
      const problem = `--data-dir cannot be combined with --topic, unless it is the connected development cluster's directory`;
      throw new UsageError(problem, "give a broker's configuration with --config");
    }
    return await restoreTopic(topic, { ...topicArgs, set: [...settings, ...(args.set ?? [])] }, context);
  },
});

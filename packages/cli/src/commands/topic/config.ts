/**
 * `jackdaw topic config get|set|unset TOPIC …`: reads or changes topic configs and shows each value's source.
 */
import { defineCommand } from '../../command.ts';
import { runConfigCommand } from '../../config-entries.ts';
import { expectTopic } from '../../find-topic.ts';
import { flag } from '../../input/options.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('action', { type: 'string', demandOption: true, describe: 'get, set or unset' })
      .positional('topic', { type: 'string', demandOption: true, describe: 'Name' })
      .positional('entries', { type: 'string', array: true, describe: 'Config keys, or key=value pairs for set' })
      .option('all', { ...flag('With get: include defaults'), alias: 'a' }),
  run: ({ action, topic, entries = [], all }, context) =>
    runConfigCommand(
      context,
      { type: 'topic', name: topic, expect: (cluster) => expectTopic(cluster, topic) },
      { action, entries, withDefaults: all },
    ),
});

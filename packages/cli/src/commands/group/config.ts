/**
 * `jackdaw group config get|set|unset GROUP …`: reads or changes group configs and shows each value's source. The group need
 * not exist yet.
 */
import { defineCommand } from '../../command.ts';
import { runConfigCommand } from '../../config-entries.ts';
import { flag } from '../../input/options.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('action', { type: 'string', demandOption: true, describe: 'get, set or unset' })
      .positional('group', { type: 'string', demandOption: true, describe: 'Group id' })
      .positional('entries', { type: 'string', array: true, describe: 'Config keys, or key=value pairs for set' })
      .option('all', { ...flag('With get: include defaults'), alias: 'a' }),
  run: ({ action, group, entries = [], all }, context) =>
    runConfigCommand(context, { type: 'group', name: group, expect: async () => {} }, { action, entries, withDefaults: all }),
});

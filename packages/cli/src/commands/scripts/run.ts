/**
 * The help of `jackdaw scripts run`. The scripts themselves bypass the parser (scripts/run-script.ts), so this command runs only
 * if an option precedes the script's name.
 */
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { scripts } from '../../scripts/script-table.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('script', { type: 'string', describe: `One of ${[...scripts.keys()].join(', ')}` }),
  run: async () => {
    throw new UsageError("a script takes only Kafka's options, after its name", 'see `jackdaw scripts run kafka-topics --help`');
  },
});

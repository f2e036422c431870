/**
 * `jackdaw server random-uuid`: prints a random id for `server format -t`, like `kafka-storage random-uuid`.
 */
import { randomClusterId } from '../../cluster-id.ts';
import { defineCommand } from '../../command.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => context.out.line(randomClusterId()),
});

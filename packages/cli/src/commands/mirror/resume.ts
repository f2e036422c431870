/**
 * `jackdaw mirror resume`: resumes a paused mirror.
 */
import { defineCommand } from '../../command.ts';
import { changeMirror } from '../../mirror/change-mirror.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' }),
  run: async ({ name }, context) => {
    await changeMirror(await context.connect(), name, [{ key: 'mirror.state', value: 'running', operation: 'set' }]);
    context.out.note(`resumed mirror ${name}`);
  },
});

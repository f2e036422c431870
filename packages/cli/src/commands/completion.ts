/**
 * `jackdaw completion SHELL`: prints a shell completion script. The shell defaults to $SHELL.
 */
import { basename } from 'node:path';
import { defineCommand } from '../command.ts';
import { completionScript, shells } from '../completion/scripts.ts';
import { UsageError } from '../failure.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('shell', { type: 'string', describe: 'bash, zsh or fish; default $SHELL' }),
  run: async (args, context) => {
    const name = args.shell ?? basename(context.env['SHELL'] ?? 'bash');
    const shell = shells.find((candidate) => candidate === name);
    if (shell === undefined) throw new UsageError(`completion is not available for "${name}"`, `one of ${shells.join(', ')}`);
    context.out.raw(completionScript(shell));
  },
});

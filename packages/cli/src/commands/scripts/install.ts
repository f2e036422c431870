/**
 * `jackdaw scripts install`: writes the stand-ins for Kafka's scripts into a directory. It changes no PATH and replaces no other
 * program's file, so it never shadows Kafka's own tools.
 */
import { chmodSync, existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { configFiles, launcherMark, launchers } from '../../scripts/installed-files.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('directory', { type: 'string', demandOption: true, describe: 'Gets bin/ and config/' }),
  run: async (args, context) => {
    const home = resolve(args.directory);
    const bin = join(home, 'bin');
    const texts = launchers(home, [process.execPath, realpathSync(process.argv[1] ?? '')]);
    const files = [...texts].flatMap(([name, text]) => [name, `${name}.sh`].map((file) => ({ path: join(bin, file), text })));
    const foreign = files.find(({ path }) => existsSync(path) && !readFileSync(path, 'utf8').includes(launcherMark));
    if (foreign !== undefined) {
      throw new CommandError('FILE_EXISTS', `${foreign.path} belongs to another program, so nothing was installed`, {
        hint: 'choose a new directory',
      });
    }
    mkdirSync(bin, { recursive: true });
    for (const { path, text } of files) {
      writeFileSync(path, text);
      chmodSync(path, 0o755);
    }
    for (const [name, text] of configFiles) {
      const path = join(home, name);
      mkdirSync(dirname(path), { recursive: true });
      if (!existsSync(path)) writeFileSync(path, text);
    }
    context.out.note(`installed ${texts.size} scripts in ${bin}, each with and without .sh`);
  },
});

/**
 * `jackdaw scripts install`: writes the stand-ins for Kafka's scripts into a directory. It changes no PATH and replaces no other
 * program's file, so it never shadows Kafka's own tools.
 */
import { chmodSync, existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { configFiles, launcherMark, launchers, sampleNode } from '../../scripts/installed-files.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('directory', { type: 'string', demandOption: true, describe: 'Gets bin/ and config/' }),
  run: async (args, context) => {
    const home = resolve(args.directory);
    const bin = join(home, 'bin');
    const texts = launchers(home, process.execPath, realpathSync(process.argv[1] ?? ''));
    const files = new Map(Array.from(texts, ([name, text]) => [join(home, name), text]));
    const existing = [...files.keys()].filter((path) => existsSync(path));
    const foreign = existing.filter((path) => !readFileSync(path, 'utf8').includes(launcherMark));
    if (foreign.length > 0 && foreign.length === existing.length) {
      throw new CommandError('FILE_EXISTS', `${foreign[0]} belongs to another program, so nothing was installed`, {
        hint: 'choose a new directory',
      });
    }
    // The user has added these to an earlier installation.
    for (const path of foreign) {
      context.out.warn(`keeping ${path}, which belongs to another program`);
      files.delete(path);
    }
    for (const [path, text] of files) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
      chmodSync(path, 0o755);
    }
    for (const [name, text] of configFiles(sampleNode(home, context.env))) {
      const path = join(home, name);
      mkdirSync(dirname(path), { recursive: true });
      if (!existsSync(path)) writeFileSync(path, text);
    }
    context.out.note(`installed the scripts in ${bin}, with and without .sh, and the .bat files in ${join(bin, 'windows')}`);
  },
});

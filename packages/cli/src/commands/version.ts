/**
 * `jackdaw version` when it is given options. `main` handles the plain form directly.
 */
import { softwareVersion } from '@jackdaw/client/version';
import { defineCommand } from '../command.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const version = softwareVersion;
    const data = { version, node: process.version, platform: `${process.platform}-${process.arch}` };
    await context.out.sheet({
      data,
      name: version,
      lines: () => [`jackdaw ${version} (node ${process.version}, ${data.platform})`],
    });
  },
});

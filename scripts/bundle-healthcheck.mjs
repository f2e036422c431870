// Prints the image's health check as one small file. It runs every few seconds, so it contains only the config loader.
import { build } from 'esbuild';
import { join } from 'node:path';
import { fromSources, sourcePath, textOf } from './from-sources.mjs';

/** @type {import('esbuild').Plugin} */
const sourcesOfModules = {
  name: 'sources of modules',
  setup: (builder) =>
    builder.onResolve({ filter: /^\.\.\/packages\/\w+\/dist\// }, ({ path, resolveDir }) => ({
      path: join(resolveDir, sourcePath(path)),
    })),
};

const { outputFiles } = await build({
  ...fromSources,
  entryPoints: ['deploy/healthcheck.mjs'],
  format: 'esm',
  minify: true,
  legalComments: 'none',
  banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
  plugins: [sourcesOfModules],
});
process.stdout.write(textOf(outputFiles));

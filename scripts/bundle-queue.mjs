// Builds what the installed package exports as `jackdaw/queue`: one CommonJS file for both `import` and `require`. It is separate
// from the CLI's bundle, so that applications do not load the broker.
import { build } from 'esbuild';
import { fromSources, textOf } from './from-sources.mjs';
import { root } from './project-files.mjs';
import { write } from './stamps.mjs';

const outfile = 'packages/queue/dist/queue.cjs';

/** Makes the file refuse to load in a clone whose sources have changed. Anywhere else, the build scripts are not beside it. */
const freshnessCheck = `
if (typeof __dirname === 'string' && require('node:fs').existsSync(__dirname + '/../../../scripts/bundle-queue.mjs')) {
  if (require('node:module').createRequire(__filename)('../../cli/bin/freshness.js').freshFiles('queue') === null)
    throw new Error('The sources of jackdaw/queue have changed. Run any bin/jackdaw command in its clone to rebuild it.');
}`;

/** @returns {Promise<import('./stamps.mjs').Built>} */
export async function bundleQueue() {
  const { outputFiles, metafile } = await build({
    ...fromSources,
    entryPoints: ['packages/queue/src/index.ts'],
    outfile,
    footer: { js: freshnessCheck },
    // The codecs find the optional native CRC-32C with `createRequire`, which also accepts a path.
    define: { 'import.meta.url': '__filename' },
  });
  write(root + outfile, textOf(outputFiles));
  return { inputs: Object.keys(metafile.inputs), outputs: [outfile] };
}

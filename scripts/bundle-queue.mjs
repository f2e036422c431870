// Builds what the installed package exports as `jackdaw/queue`: one CommonJS file for both `import` and `require`. It is separate
// from the CLI's bundle, so that applications do not load the broker.
import { build } from 'esbuild';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fromSources, textOf } from './from-sources.mjs';
import { root } from './project-files.mjs';
import { write } from './stamps.mjs';

const outfile = 'packages/queue/dist/queue.cjs';

/**
 * Embeds zstd.wasm, because an application's own bundler would leave that file behind.
 * @type {import('esbuild').Plugin}
 */
const embedZstd = {
  name: 'embed-zstd',
  setup(bundler) {
    bundler.onLoad({ filter: /zstd-binary\.ts$/ }, ({ path }) => {
      const base64 = readFileSync(join(createRequire(path).resolve('@bokuweb/zstd-wasm'), '../zstd.wasm'), 'base64');
      const notice = "/*! Includes Zstandard, under the BSD License. See jackdaw's packages/cli/dist/licenses.txt. */";
      return {
        contents: `${notice}\nexport const readZstdBinary = () => Buffer.from('${base64}', 'base64');`,
      };
    });
  },
};

/** @returns {Promise<import('./stamps.mjs').Built>} */
export async function bundleQueue() {
  const { outputFiles, metafile } = await build({
    ...fromSources,
    entryPoints: ['packages/queue/src/index.ts'],
    outfile,
    plugins: [embedZstd],
    // The codecs find the optional native CRC-32C with `createRequire`, which also accepts a path.
    define: { 'import.meta.url': '__filename' },
  });
  write(root + outfile, textOf(outputFiles));
  return { inputs: [...Object.keys(metafile.inputs), 'node_modules/@bokuweb/zstd-wasm/package.json'], outputs: [outfile] };
}

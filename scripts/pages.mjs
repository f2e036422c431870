// Builds the console into packages/console/dist/pages: its scripts and one style sheet. The chart library is loaded on demand.
// Every file also gets a gzip and a Brotli version, so that brokers never compress at run time. scripts/bundle.mjs runs it.
import { build } from 'esbuild';
import { minify } from 'terser';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';
import { fromSources } from './from-sources.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const from = join(root, 'packages/console/pages');
const to = join(root, 'packages/console/dist/pages');
/** The list of the console's source files, from which scripts/licenses.mjs collects the licenses. */
const inputsFile = join(root, 'packages/console/dist/pages-inputs.json');

/**
 * The charts show neither uPlot's legend nor its title, which are its only text outside the canvas. This drops their styles.
 * @type {import('esbuild').Plugin}
 */
const withoutChartTextStyles = {
  name: 'without-chart-text-styles',
  setup: (bundler) =>
    bundler.onLoad({ filter: /uPlot\.min\.css$/ }, ({ path }) => {
      const rules = readFileSync(path, 'utf8').split(/(?<=\})/);
      const used = rules.filter((rule) => !/^\.u-(legend|inline|series|title)\b/.test(rule));
      return { contents: used.join('').replace(/font-family:[^;]*;/, ''), loader: 'css' };
    }),
};

/**
 * The charts draw only straight lines. uPlot assigns its other path builders and its table join to static properties, which
 * keeps them in the bundle. This drops those assignments.
 * @type {import('esbuild').Plugin}
 */
const withoutUnusedChartCode = {
  name: 'without-unused-chart-code',
  setup: (bundler) =>
    bundler.onLoad({ filter: /uPlot\.esm\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll(/^\t(?:\(paths\.(?:stepped|bars|spline) |uPlot\.join ).*/gm, ''),
    })),
};

const { outputFiles, metafile } = await build({
  entryPoints: { app: join(from, 'main.tsx'), style: join(from, 'styles/app.css') },
  outdir: to,
  write: false,
  alias: fromSources.alias,
  bundle: true,
  splitting: true,
  // The hash keeps a page that was opened before an upgrade from loading another version's code.
  chunkNames: 'chunk-[hash]',
  minify: true,
  format: 'esm',
  target: ['chrome115', 'firefox115', 'safari16.4'],
  // Calls of createElement are smaller than those of the automatic JSX runtime, which the pages' tsconfig.json would select.
  tsconfigRaw: {},
  jsxFactory: 'createElement',
  jsxFragment: 'Fragment',
  inject: [join(from, 'jsx-factory.ts')],
  plugins: [withoutChartTextStyles, withoutUnusedChartCode],
  legalComments: 'none',
  logLevel: 'warning',
  metafile: true,
  absWorkingDir: root,
});
const files = new Map(outputFiles.map(({ path, contents }) => [relative(to, path), Buffer.from(contents)]));
// After compression, Terser's output is about 5 % smaller than esbuild's, mostly because of its choice of variable names.
for (const [name, content] of files) {
  if (!name.endsWith('.js')) continue;
  const { code = '' } = await minify(String(content), { module: true });
  files.set(name, Buffer.from(code));
}
for (const name of ['index.html', 'favicon.svg']) files.set(name, readFileSync(join(from, name)));

mkdirSync(to, { recursive: true });
const written = await Promise.all([...files].map(([name, content]) => writeAll(name, content)));
for (const name of readdirSync(to)) if (!written.flat().includes(name)) rmSync(join(to, name), { recursive: true });
write(inputsFile, `${JSON.stringify(Object.keys(metafile.inputs), null, 2)}\n`);

/**
 * @param {string} name
 * @param {string | Uint8Array} content
 */
async function writeAll(name, content) {
  const brotliOptions = { params: { [constants.BROTLI_PARAM_SIZE_HINT]: content.length } };
  const [zipped, packed] = await Promise.all([
    // A lower memLevel makes the blocks shorter, so that each block's Huffman codes fit its content better.
    promisify(gzip)(content, { level: 9, memLevel: 7 }),
    promisify(brotliCompress)(content, brotliOptions),
  ]);
  write(join(to, name), content);
  write(join(to, `${name}.gz`), zipped);
  write(join(to, `${name}.br`), packed);
  return [name, `${name}.gz`, `${name}.br`];
}

/**
 * Writes a file atomically, so that a running broker reads either the old or the new contents.
 * @param {string} file
 * @param {string | Uint8Array} content
 */
function write(file, content) {
  const temporary = `${file}.${process.pid}.tmp`;
  writeFileSync(temporary, content);
  renameSync(temporary, file);
}

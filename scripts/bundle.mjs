// Puts the command line, the cluster for tests and all that they import into one file, packages/cli/dist/jackdaw.cjs, and
// V8's bytecode of it beside that: a process that reads one file, compiled, starts in a third of the time of one that looks for
// seven hundred (docs/decisions/0010-one-file-to-start.md). Runs after tsc, and does nothing when the file is newer than what
// tsc has written.
//
// Left out is what loads native code. Code that asks where it is (`import.meta.url`, `__dirname`) is told where it
// was before: it looks for files beside it.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { build, transform } from 'esbuild';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundle, codeCache, idLength, isBundleFresh } from '../packages/cli/bin/bundle.js';
import { removeFile } from '../packages/log/dist/src/system-files.js';
import { licensesOf } from './licenses.mjs';
import { linkPackages } from './link-packages.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Each part is evaluated when it is asked for; the command line asks for its own parts in the same way. */
const entry = `export { main } from './packages/cli/dist/src/main.js';
export const testing = () => require('./packages/testing/dist/src/installed.js');`;
/** Threads beside the event loop of a broker, by what is made of them. */
const threads = new Map([
  ['packages/broker/dist/scan-thread.cjs', 'packages/broker/dist/src/console/scan-thread-main.js'],
  ['packages/broker/dist/schema-thread.cjs', 'packages/broker/dist/src/registry/schema-thread-main.js'],
  ['packages/broker/dist/data-thread.cjs', 'packages/broker/dist/src/web/data-thread-main.js'],
]);
const licenses = fileURLToPath(new URL('../packages/cli/dist/licenses.txt', import.meta.url));
const prebuilds = fileURLToPath(new URL('../packages/cli/dist/prebuilds', import.meta.url));
/** What the console's pages are made of (scripts/pages.mjs); they are installed with the one file. */
const pagesInputs = fileURLToPath(new URL('../packages/console/dist/pages-inputs.json', import.meta.url));
const cacheMaker = fileURLToPath(new URL('code-cache.mjs', import.meta.url));

/**
 * For a file that is to be at `outfile`.
 * @param {string} outfile
 * @returns {import('esbuild').Plugin}
 */
const ownPlace = (outfile) => ({
  name: 'own place',
  setup(builder) {
    builder.onLoad({ filter: /\.[cm]?js$/, namespace: 'file' }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      if (!/\bimport\.meta\.url\b|\b__dirname\b|\b__filename\b/.test(source)) return undefined;
      const at = JSON.stringify(relative(dirname(outfile), path));
      // An ES module has no `__dirname` but one of its own making.
      const contents = source.includes('import.meta')
        ? source.replaceAll(/\bimport\.meta\.url\b/g, `__urlOf(${at})`)
        : source.replaceAll(/\b__dirname\b/g, `__directoryOf(${at})`).replaceAll(/\b__filename\b/g, `__fileOf(${at})`);
      return { contents, loader: 'js' };
    });
  },
});

/**
 * Only help texts need it, and its regular expressions take 20 ms of CPU to compile; there are two versions of it.
 * @type {import('esbuild').Plugin}
 */
const lateStringWidth = {
  name: 'string-width when it is asked',
  setup(builder) {
    builder.onResolve({ filter: /^string-width$/ }, async ({ path, importer, resolveDir, kind, pluginData }) => {
      if (pluginData === 'real') return undefined;
      const real = await builder.resolve(path, { importer, resolveDir, kind, pluginData: 'real' });
      return real.errors.length > 0 ? real : { path: real.path, namespace: 'late' };
    });
    builder.onLoad({ filter: /.*/, namespace: 'late' }, ({ path }) => ({
      contents: `let real;
export default (text, options) => (real ??= require(${JSON.stringify(path)}).default)(text, options);`,
      resolveDir: dirname(path),
    }));
  },
};

/**
 * proto-loader describes every message once more as a message, for reflection, which no broker offers; the code for that
 * takes 40 ms of CPU to make itself and the descriptions. The services get none here.
 * @type {import('esbuild').Plugin}
 */
const noReflection = {
  name: 'no reflection',
  setup(builder) {
    builder.onLoad({ filter: /protobufjs[/\\]ext[/\\]descriptor([/\\]index)?\.js$/, namespace: 'file' }, ({ path }) => ({
      contents: `const { Root, Type, Enum } = require('protobufjs');
const none = { $type: { toObject: () => ({}) }, file: [] };
for (const kind of [Root, Type, Enum]) kind.prototype.toDescriptor = () => none;`,
      resolveDir: dirname(path),
    }));
  },
};

/**
 * classic-level is JavaScript but for its binding, which looks for a binary in its own package. Here the binaries lie beside the
 * one file, so that an installed command needs neither that package nor its install script. Where there is none for a machine,
 * a clone has one that was compiled there.
 * @type {import('esbuild').Plugin}
 */
const nativeLevel = {
  name: 'native part of classic-level',
  setup(builder) {
    builder.onResolve({ filter: /^\.\/binding$/ }, ({ importer }) =>
      /[/\\]classic-level[/\\][^/\\]+$/.test(importer) ? { path: importer, namespace: 'binding' } : undefined,
    );
    builder.onResolve({ filter: /^classic-level\/binding\.js$/ }, ({ path }) => ({ path, external: true }));
    builder.onLoad({ filter: /.*/, namespace: 'binding' }, ({ path }) => ({
      contents: `let binding;
try {
  binding = require('node-gyp-build')(__directoryOf('jackdaw.cjs'));
} catch (error) {
  try {
    binding = require('classic-level/binding.js');
  } catch {
    throw error;
  }
}
module.exports = binding;`,
      resolveDir: dirname(path),
    }));
  },
};

/** Before the first statement: where this file's parts were. `__oneFile` is its own path; some parts have a `__dirname`. */
const prologue = `const __pathOf = require('node:path');
const __urls = require('node:url');
const __fileOf = (path) => __pathOf.join(__oneFile, '..', path);
const __urlOf = (path) => __urls.pathToFileURL(__fileOf(path)).href;
const __directoryOf = (path) => __pathOf.dirname(__fileOf(path));`;

/** The code of the one file, and the files that it was made of. */
async function bundled() {
  const { outputFiles, metafile } = await build({
    stdin: { contents: entry, resolveDir: root },
    outfile: bundle,
    write: false,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    plugins: [ownPlace(bundle), lateStringWidth, noReflection, nativeLevel],
    banner: { js: prologue },
    legalComments: 'inline',
    logLevel: 'warning',
    metafile: true,
    absWorkingDir: root,
  });
  return {
    code: await asciiOf(textOf(outputFiles)),
    inputs: Object.keys(metafile.inputs).map((path) => join(root, path.replace(/^(late|binding):.*?(?=node_modules)/, ''))),
  };
}

/**
 * A thread has a file of its own: a small part of the whole, so that it starts in a moment.
 * @param {string} outfile
 * @param {string} entryPoint
 */
async function buildThread(outfile, entryPoint) {
  const { outputFiles } = await build({
    entryPoints: [entryPoint],
    outfile,
    write: false,
    bundle: true,
    minifyWhitespace: true,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    plugins: [ownPlace(outfile)],
    banner: { js: `const __oneFile = __filename;\n${prologue}` },
    legalComments: 'none',
    logLevel: 'warning',
    absWorkingDir: root,
  });
  write(outfile, textOf(outputFiles));
}

/** @param {import('esbuild').OutputFile[]} outputFiles */
function textOf([file]) {
  if (file === undefined) throw new Error('esbuild produced no output');
  return file.text;
}

/**
 * esbuild writes code in ASCII; what is left stands in comments.
 * @param {string} text
 */
async function asciiOf(text) {
  const { code } = await transform(text, { minifyWhitespace: true, legalComments: 'none' });
  if (!isAscii(code)) throw new Error('the one file has code that is not ASCII');
  return Array.from(text, (character) => (isAscii(character) ? character : '?')).join('');
}

/** @param {string} text */
function isAscii(text) {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}

/** Tests replace these by ones that stand still. What is in the one file goes on with those that it was loaded with. */
const clocks =
  'setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate, queueMicrotask, Date, performance';

/**
 * A function expression, as {@link loadBundle} takes it, that begins with a name of its content.
 * @param {string} code
 */
function wrapped(code) {
  const id = `/* ${createHash('sha256').update(code).digest('hex')} */`.padEnd(idLength);
  return `${id}((${clocks}) => function (exports, require, module, __oneFile) {${code}\n})(${clocks})`;
}

/** The types of the installed package, where Node and TypeScript take them for those of a CommonJS module. */
function writeTypes() {
  const from = join(root, 'packages/testing/dist/src');
  const to = join(root, 'packages/testing/dist/types');
  mkdirSync(to, { recursive: true });
  write(join(to, 'package.json'), '{ "type": "commonjs" }\n');
  for (const [name, source] of Object.entries({ 'index.d.ts': 'installed.d.ts', 'api.d.ts': 'api.d.ts' })) {
    write(join(to, name), readFileSync(join(from, source), 'utf8').replace(/\n\/\/# sourceMappingURL.*\s*$/, '\n'));
  }
}

/**
 * At once: a process that starts now reads the old file or the new one.
 * @param {string} file
 * @param {string} content
 */
function write(file, content) {
  const temporary = `${file}.${process.pid}.tmp`;
  writeFileSync(temporary, content);
  renameSync(temporary, file);
}

/**
 * Programs that run have the old file in their memory: written into, it would end them without a word.
 * @param {string} from
 * @param {string} to
 */
function replaceFile(from, to) {
  copyFileSync(from, `${to}.${process.pid}`);
  renameSync(`${to}.${process.pid}`, to);
}

/**
 * On Windows, `fs.cpSync` of Node 22 fails when the path contains a non-ASCII character (nodejs/node#61067).
 * @param {string} from
 * @param {string} to
 */
function copyTree(from, to) {
  mkdirSync(to, { recursive: true });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const copy = entry.isDirectory() ? copyTree : replaceFile;
    copy(join(from, entry.name), join(to, entry.name));
  }
}

linkPackages();
if (!isBundleFresh()) {
  const { code, inputs } = await bundled();
  const source = wrapped(code);
  removeFile(codeCache);
  /** @type {string[]} */
  const ofPages = existsSync(pagesInputs) ? JSON.parse(readFileSync(pagesInputs, 'utf8')) : [];
  write(licenses, licensesOf([...inputs, ...ofPages.map((path) => join(root, path))]));
  copyTree(join(root, 'node_modules/classic-level/prebuilds'), prebuilds);
  writeTypes();
  for (const [outfile, entryPoint] of threads) await buildThread(join(root, outfile), join(root, entryPoint));
  write(bundle, source);
  // Without it a start takes longer, and is the same otherwise.
  const { status } = spawnSync(process.execPath, [cacheMaker], { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) process.stderr.write('bundle: no code cache was made; commands will start more slowly\n');
}

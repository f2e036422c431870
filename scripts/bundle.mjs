// Bundles the CLI, the test cluster and all their imports into one file, packages/cli/dist/jackdaw.cjs, with a V8 code cache
// next to it. A process that loads one precompiled file starts in a third of the time of one that resolves seven hundred
// modules (docs/decisions/0010-one-file-to-start.md). Runs after tsc, and does nothing if the bundle is newer than tsc's
// output.
//
// Modules that load native code are left out. `import.meta.url` and `__dirname` are rewritten to each module's original
// location, so that it still finds the files next to it.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { build, transform } from 'esbuild';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundle, codeCache, idLength, isBundleFresh } from '../packages/cli/bin/bundle.js';
import { removeFile } from '../packages/log/dist/src/system-files.js';
import { bundleQueue } from './bundle-queue.mjs';
import { licensesOf } from './licenses.mjs';
import { linkPackages } from './link-packages.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
/** The bundle's entry module. The testing package is evaluated lazily, like the CLI's own commands. */
const entry = `export { main } from './packages/cli/dist/src/main.js';
export const testing = () => require('./packages/testing/dist/src/installed.js');`;
/** The broker's worker threads, as a map from each output file to its entry point. */
const threads = new Map([
  ['packages/broker/dist/scan-thread.cjs', 'packages/broker/dist/src/web/console/scan-thread-main.js'],
  ['packages/broker/dist/schema-thread.cjs', 'packages/broker/dist/src/features/registry/schema-thread-main.js'],
  ['packages/broker/dist/data-thread.cjs', 'packages/broker/dist/src/web/api-port/data-thread-main.js'],
  ['packages/broker/dist/validation-thread.cjs', 'packages/broker/dist/src/runtime/platform/validation-thread-main.js'],
  ['packages/broker/dist/telemetry-thread.cjs', 'packages/broker/dist/src/features/telemetry/telemetry-thread-main.js'],
  ['packages/broker/dist/task-process.cjs', 'packages/cli/dist/src/task-process-main.js'],
]);
const licenses = fileURLToPath(new URL('../packages/cli/dist/licenses.txt', import.meta.url));
const prebuilds = fileURLToPath(new URL('../packages/cli/dist/prebuilds', import.meta.url));
/** The list of the console's source files (scripts/pages.mjs). The console is installed with the bundle. */
const pagesInputs = fileURLToPath(new URL('../packages/console/dist/pages-inputs.json', import.meta.url));
const cacheMaker = fileURLToPath(new URL('code-cache.mjs', import.meta.url));

/**
 * An esbuild plugin that makes each module see its original location, relative to `outfile`.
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
      // In an ES module, `__dirname` can only be a local variable, so leave it alone.
      const contents = source.includes('import.meta')
        ? source.replaceAll(/\bimport\.meta\.url\b/g, `__urlOf(${at})`)
        : source.replaceAll(/\b__dirname\b/g, `__directoryOf(${at})`).replaceAll(/\b__filename\b/g, `__fileOf(${at})`);
      return { contents, loader: 'js' };
    });
  },
});

/**
 * An esbuild plugin that replaces modules of a dependency (docs/decisions/0032-private-interfaces.md). `replace` works like
 * esbuild's `onLoad`, but the build fails if it matches no module, as after an upgrade that has moved the file.
 * @param {string} name
 * @param {(builder: import('esbuild').PluginBuild, replace: import('esbuild').PluginBuild['onLoad']) => void} setup
 * @returns {import('esbuild').Plugin}
 */
const patch = (name, setup) => ({
  name,
  setup(builder) {
    setup(builder, (options, load) => {
      let isApplied = false;
      builder.onLoad(options, (module) => {
        isApplied = true;
        return load(module);
      });
      builder.onEnd(({ errors }) => {
        if (!isApplied && errors.length === 0) throw new Error(`the patch "${name}" no longer matches any module`);
      });
    });
  },
});

/**
 * Reads a dependency's file, and fails the build unless it has the text that a patch relies on.
 * @param {string} path
 * @param {string} text
 */
function sourceWith(path, text) {
  const source = readFileSync(path, 'utf8');
  if (!source.includes(text)) throw new Error(`the patch no longer applies: ${path} does not contain ${text}`);
  return source;
}

/**
 * Loads string-width lazily. Only help texts need it, its regular expressions take 20 ms of CPU to compile, and the bundle has
 * two versions of it.
 */
const lateStringWidth = patch('string-width when it is asked', (builder, replace) => {
  builder.onResolve({ filter: /^string-width$/ }, async ({ path, importer, resolveDir, kind, pluginData }) => {
    if (pluginData === 'real') return undefined;
    const real = await builder.resolve(path, { importer, resolveDir, kind, pluginData: 'real' });
    return real.errors.length > 0 ? real : { path: real.path, namespace: 'late' };
  });
  replace({ filter: /.*/, namespace: 'late' }, ({ path }) => ({
    contents: `let real;
export default (text, options) => (real ??= require(${JSON.stringify(path)}).default)(text, options);`,
    resolveDir: dirname(path),
  }));
});

/**
 * Stubs out the descriptors that proto-loader builds for gRPC reflection. Brokers do not offer reflection, and building them
 * takes 40 ms of CPU at startup.
 */
const noReflection = patch('no reflection', (_builder, replace) => {
  replace({ filter: /protobufjs[/\\]ext[/\\]descriptor([/\\]index)?\.js$/, namespace: 'file' }, ({ path }) => ({
    contents: `const { Root, Type, Enum } = require('protobufjs');
const none = { $type: { toObject: () => ({}) }, file: [] };
for (const kind of [Root, Type, Enum]) kind.prototype.toDescriptor = () => none;`,
    resolveDir: dirname(path),
  }));
});

/** Escapes the micro sign in one of cel-js's regular expressions. The bundle must be ASCII, and esbuild does not escape these. */
const asciiCel = patch('cel-js in ASCII', (_builder, replace) => {
  replace({ filter: /cel-js[/\\]lib[/\\]functions\.js$/, namespace: 'file' }, ({ path }) => ({
    contents: sourceWith(path, '\u00b5').replaceAll('\u00b5', String.raw`\u00b5`),
  }));
});

/**
 * Makes classic-level load its native binary from next to the bundle, so that an installed command needs neither that package
 * nor its install script. On a platform without a prebuilt binary, a clone falls back to the one that was compiled locally.
 */
const nativeLevel = patch('native part of classic-level', (builder, replace) => {
  builder.onResolve({ filter: /^\.\/binding$/ }, ({ importer }) =>
    /[/\\]classic-level[/\\][^/\\]+$/.test(importer) ? { path: importer, namespace: 'binding' } : undefined,
  );
  builder.onResolve({ filter: /^classic-level\/binding\.js$/ }, ({ path }) => ({ path, external: true }));
  replace({ filter: /.*/, namespace: 'binding' }, ({ path }) => {
    sourceWith(join(dirname(path), 'binding.js'), "module.exports = require('node-gyp-build')(__dirname)");
    return {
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
    };
  });
});

/**
 * Helpers at the top of the bundle that compute each module's original location. `__oneFile` is the bundle's path; it has that
 * name because some modules declare their own `__dirname`.
 */
const prologue = `const __pathOf = require('node:path');
const __urls = require('node:url');
const __fileOf = (path) => __pathOf.join(__oneFile, '..', path);
const __urlOf = (path) => __urls.pathToFileURL(__fileOf(path)).href;
const __directoryOf = (path) => __pathOf.dirname(__fileOf(path));`;

/** Builds the bundle, and returns its code and its input files. */
async function bundled() {
  const { outputFiles, metafile } = await build({
    stdin: { contents: entry, resolveDir: root },
    outfile: bundle,
    write: false,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    plugins: [ownPlace(bundle), lateStringWidth, noReflection, asciiCel, nativeLevel],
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
 * Bundles a worker thread separately, so that it loads little code and starts quickly. Returns its input files.
 * @param {string} outfile
 * @param {string} entryPoint
 */
async function buildThread(outfile, entryPoint) {
  const { outputFiles, metafile } = await build({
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
    metafile: true,
    absWorkingDir: root,
  });
  write(outfile, textOf(outputFiles));
  return Object.keys(metafile.inputs).map((path) => join(root, path));
}

/** @param {import('esbuild').OutputFile[]} outputFiles */
function textOf([file]) {
  if (file === undefined) throw new Error('esbuild produced no output');
  return file.text;
}

/**
 * Replaces non-ASCII characters with `?`. esbuild escapes them in code, so they occur only in comments.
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

/** The globals that tests replace with fake timers. The bundle keeps using the ones that existed when it was loaded. */
const clocks =
  'setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate, queueMicrotask, Date, performance';

/**
 * Wraps the code in the function expression that {@link loadBundle} expects, prefixed with a hash of the code.
 * @param {string} code
 */
function wrapped(code) {
  const id = `/* ${createHash('sha256').update(code).digest('hex')} */`.padEnd(idLength);
  return `${id}((${clocks}) => function (exports, require, module, __oneFile) {${code}\n})(${clocks})`;
}

/** Copies the installed package's type declarations into a directory where TypeScript treats them as CommonJS. */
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
 * Writes a file atomically, so that a starting process reads either the old or the new contents.
 * @param {string} file
 * @param {string} content
 */
function write(file, content) {
  const temporary = `${file}.${process.pid}.tmp`;
  writeFileSync(temporary, content);
  renameSync(temporary, file);
}

/**
 * Replaces a file by renaming. Overwriting it in place would crash running processes that have it memory-mapped.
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
  copyTree(join(root, 'node_modules/classic-level/prebuilds'), prebuilds);
  writeTypes();
  await bundleQueue();
  for (const [outfile, entryPoint] of threads) inputs.push(...(await buildThread(join(root, outfile), join(root, entryPoint))));
  // zstd-wasm is installed beside the bundle, but has no license file of its own.
  const zstd = join(root, 'node_modules/@bokuweb/zstd-wasm');
  write(licenses, licensesOf([...inputs, ...ofPages.map((path) => join(root, path)), zstd]));
  write(bundle, source);
  // The code cache is optional and only speeds up startup.
  const { status } = spawnSync(process.execPath, [cacheMaker], { stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) process.stderr.write('bundle: no code cache was made; commands will start more slowly\n');
}

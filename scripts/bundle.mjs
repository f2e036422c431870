// Bundles the CLI, the test cluster and all their imports into one file, packages/cli/dist/jackdaw.cjs, with a V8 code cache
// next to it. A process that loads one precompiled file starts in a third of the time of one that resolves seven hundred
// modules (docs/decisions/0010-one-file-to-start.md). jackdaw-client.cjs is the same without the broker.
//
// This script also builds everything else that is shipped. It works straight from the sources, checks no types, and skips the
// parts that are fresh. With --without-cli, it builds only the bundles that the separate modules need.
//
// Modules that load native code are left out. `import.meta.url` and `__dirname` are rewritten to each module's original
// location, so that it still finds the files next to it.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { build } from 'esbuild';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { bundles, idLength, needsBroker, readCache } from '../packages/cli/bin/bundle.js';
import { compiledPath } from '../packages/cli/bin/freshness.js';
import { bundleQueue } from './bundle-queue.mjs';
import { writeDeclarations } from './declarations.mjs';
import { configFiles, fromSources, textOf } from './from-sources.mjs';
import { licensesOf } from './licenses.mjs';
import { projectFiles, root } from './project-files.mjs';
import { runNode } from './run-node.mjs';
import { buildPart, lockBuild, stamped, write, writeStamp } from './stamps.mjs';

/** @typedef {import('./stamps.mjs').Built} Built */

const bundle = bundles.broker.source;
const codeCaches = Object.values(bundles).map(({ cache }) => cache);

/** The bundle's entry module. The testing package is evaluated lazily, like the CLI's own commands. */
const entry = `export { main } from './packages/cli/src/main.ts';
export const testing = () => require('./packages/testing/src/installed.ts');
export const systemFiles = () => require('./packages/log/src/system-files.ts');`;
const clientEntry = `export { main } from './packages/cli/src/main.ts';`;
/**
 * The entry points of the broker's worker threads and of the launcher's memory check, keyed by the name of their output file in
 * packages/broker/dist.
 */
const threads = {
  'scan-thread': 'packages/broker/src/web/console/scan-thread-main.ts',
  'schema-thread': 'packages/broker/src/features/registry/schema-thread-main.ts',
  'data-thread': 'packages/broker/src/web/api-port/data-thread-main.ts',
  'validation-thread': 'packages/broker/src/runtime/platform/validation-thread-main.ts',
  'telemetry-thread': 'packages/broker/src/features/telemetry/telemetry-thread-main.ts',
  'task-process': 'packages/cli/src/task-process-main.ts',
  'memory-limit': 'packages/broker/src/runtime/platform/memory-limit.ts',
};
/** A change to one of these makes every part stale. */
const buildFiles = [...configFiles, ...projectFiles('scripts/').filter((path) => path.endsWith('.mjs'))];

/**
 * An esbuild plugin that makes each module see its original location, relative to `directory`. For Jackdaw's own sources, that
 * is the location of the compiled module, which need not exist.
 * @param {string} directory
 * @returns {import('esbuild').Plugin}
 */
const ownPlace = (directory) => ({
  name: 'own place',
  setup(builder) {
    builder.onLoad({ filter: /\.([cm]?js|ts)$/, namespace: 'file' }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      if (!/\bimport\.meta\.url\b|\b__dirname\b|\b__filename\b/.test(source)) return undefined;
      const isOwn = path.endsWith('.ts');
      const at = JSON.stringify(relative(directory, isOwn ? root + compiledPath(projectPath(path)) : path));
      // In an ES module, `__dirname` can only be a local variable, so leave it alone.
      const contents = source.includes('import.meta')
        ? source.replaceAll(/\bimport\.meta\.url\b/g, `__urlOf(${at})`)
        : source.replaceAll(/\b__dirname\b/g, `__directoryOf(${at})`).replaceAll(/\b__filename\b/g, `__fileOf(${at})`);
      return { contents, loader: isOwn ? 'ts' : 'js' };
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
 * An esbuild plugin that leaves out the broker and its storage engine. The commands that import them stay, because the suggestion
 * for a mistyped command needs their options.
 * @type {import('esbuild').Plugin}
 */
const withoutBroker = {
  name: 'without the broker',
  setup(builder) {
    builder.onResolve({ filter: /^@jackdaw\/(broker(\/.*)?|log)$/ }, ({ path, kind }) =>
      kind === 'dynamic-import' ? { path, external: true } : { errors: [{ text: `the CLI must import ${path} lazily` }] },
    );
    builder.onEnd(({ metafile }) => expectNoBrokerIn(metafile?.inputs ?? {}));
  },
};

/**
 * Fails the build if a command or script imports what `withoutBroker` leaves out, but `needsBroker` does not know it.
 * @param {import('esbuild').Metafile['inputs']} inputs
 */
function expectNoBrokerIn(inputs) {
  const isTable = (/** @type {string} */ path) => /cli\/src\/(manifest|scripts\/script-table)\.ts$/.test(path);
  const reached = new Set(Object.keys(inputs).filter(isTable));
  for (const importer of reached) {
    for (const { path, original = '' } of inputs[importer]?.imports ?? []) {
      if (path.startsWith('@jackdaw/')) throw new Error(`a client command reaches ${path} through ${importer}; see needsBroker`);
      if (!isTable(importer) || !needsBroker(/^\.\/(?:commands\/)?([\w-]+)/.exec(original)?.[1] ?? '')) reached.add(path);
    }
  }
}

/**
 * An esbuild plugin that loads the larger of Node's modules when one of their exports is first used. Most commands use none of
 * them, and together they take a sixth of a start.
 * @type {import('esbuild').Plugin}
 */
const lateBuiltins = {
  name: 'late built-in modules',
  setup(builder) {
    builder.onResolve({ filter: /^node:(child_process|crypto|fs\/promises|https?|tls|zlib)$/ }, ({ path, importer }) =>
      importer.endsWith('.ts') ? { path, namespace: 'late-builtin' } : undefined,
    );
    builder.onLoad({ filter: /.*/, namespace: 'late-builtin' }, ({ path }) => ({
      contents: `let real;
for (const name of ${JSON.stringify(Object.keys(process.getBuiltinModule(path) ?? {}))})
  Object.defineProperty(exports, name, { get: () => (real ??= process.getBuiltinModule(${JSON.stringify(path)}))[name] });`,
    }));
  },
};

/**
 * Helpers at the top of the bundle that compute each module's original location. `__oneFile` is the bundle's path; it has that
 * name because some modules declare their own `__dirname`.
 */
const prologue = `const __pathOf = require('node:path');
const __urls = require('node:url');
const __fileOf = (path) => __pathOf.join(__oneFile, '..', path);
const __urlOf = (path) => __urls.pathToFileURL(__fileOf(path)).href;
const __directoryOf = (path) => __pathOf.dirname(__fileOf(path));`;

/** @param {string} path */
function projectPath(path) {
  return relative(root, path).replaceAll('\\', '/');
}

/**
 * Builds the CLI's bundles, and then their code caches.
 * @param {Promise<unknown>} otherParts The broker that warms the cache needs them.
 * @returns {Promise<Built>}
 */
async function bundleCli(otherParts) {
  // The client bundle's inputs are a subset of the other one's.
  const [metafile] = await Promise.all([
    writeBundle(bundle, entry, [noReflection, nativeLevel]),
    writeBundle(bundles.client.source, clientEntry, [withoutBroker, lateBuiltins]),
  ]);
  const prebuilds = projectFiles('node_modules/classic-level/prebuilds/').map((from) => {
    const to = from.replace('node_modules/classic-level', 'packages/cli/dist');
    const binary = readFileSync(root + from);
    // Windows cannot replace a binary that a running broker has loaded.
    if (!existsSync(root + to) || !binary.equals(readFileSync(root + to))) write(root + to, binary);
    return to;
  });
  await otherParts;
  makeCodeCache();
  // The other inputs are the entry module and the modules that the patches make up.
  const inputs = Object.keys(metafile.inputs).filter((path) => !/^(<stdin>|late:|binding:)/.test(path));
  const caches = codeCaches.filter(existsSync).map(projectPath);
  const sources = Object.values(bundles).map(({ source }) => projectPath(source));
  return { inputs: [...inputs, 'packages/cli/bin/bundle.js'], outputs: [...sources, ...caches, ...prebuilds] };
}

/**
 * @param {string} outfile
 * @param {string} contents The entry module.
 * @param {import('esbuild').Plugin[]} plugins
 */
async function writeBundle(outfile, contents, plugins) {
  const { outputFiles, metafile } = await build({
    ...fromSources,
    stdin: { contents, resolveDir: root },
    outfile,
    plugins: [ownPlace(dirname(outfile)), lateStringWidth, asciiCel, ...plugins],
    banner: { js: prologue },
    legalComments: 'inline',
  });
  write(outfile, wrapped(asciiOf(textOf(outputFiles))));
  return metafile;
}

/** The code cache is optional and only speeds up startup. */
function makeCodeCache() {
  // The user's broker settings must not reach this broker. They could point it at real data, or at a real cluster.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(JACKDAW_|KAFKA_|NODE_EXTRA_CA)/.test(name)));
  const { status } = spawnSync(process.execPath, [`${root}scripts/code-cache.mjs`], { env, stdio: ['ignore', 'ignore', 2] });
  if (status !== 0) process.stderr.write('bundle: no code cache was made; commands will start more slowly\n');
}

/**
 * Bundles each worker thread separately, so that it loads little code and starts quickly.
 * @returns {Promise<Built>}
 */
async function bundleThreads() {
  const outdir = join(root, 'packages/broker/dist');
  const { outputFiles, metafile } = await build({
    ...fromSources,
    entryPoints: threads,
    outdir,
    outExtension: { '.js': '.cjs' },
    minifyWhitespace: true,
    plugins: [ownPlace(outdir)],
    banner: { js: `const __oneFile = __filename;\n${prologue}` },
    legalComments: 'none',
  });
  for (const { path, contents } of outputFiles) write(path, contents);
  return { inputs: Object.keys(metafile.inputs), outputs: Object.keys(metafile.outputs) };
}

/**
 * Builds the console in another process, because its minifier would block the plugins of the other bundles.
 * @returns {Promise<Built>}
 */
async function bundlePages() {
  await runNode(['scripts/pages.mjs']);
  const list = 'packages/console/dist/pages-inputs.json';
  return {
    inputs: [...JSON.parse(readFileSync(root + list, 'utf8')), ...projectFiles('packages/console/pages/')],
    outputs: [list, ...projectFiles('packages/console/dist/pages/')],
  };
}

/**
 * Replaces non-ASCII characters in comments with `?`. esbuild escapes them in code, except in regular expressions.
 * @param {string} text
 */
function asciiOf(text) {
  const ascii = text.replace(/^ *(?:\/\/.*|\/\*[^]*?\*\/)/gm, (comment) => comment.replace(/[\u0080-\uffff]/g, '?'));
  const at = ascii.search(/[\u0080-\uffff]/);
  if (at >= 0) throw new Error(`the bundle must be ASCII; use an escape in: ${ascii.slice(at - 60, at + 20)}`);
  return ascii;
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

/**
 * Builds a part unless it is fresh. To keep the stamps short, a dependency's manifest stands for all its files.
 * @param {string} name
 * @param {() => Promise<Built>} buildIt
 */
function part(name, buildIt) {
  return buildPart(name, async () => {
    const { inputs, outputs } = await buildIt();
    const files = inputs.map((path) => path.replace(/^(.*node_modules\/(?:@[^/]+\/)?[^/]+\/).*/, '$1package.json'));
    return { inputs: [...buildFiles, ...files], outputs };
  });
}

async function buildAll() {
  const forModules = Promise.all([part('pages', bundlePages), part('threads', bundleThreads), part('queue', bundleQueue)]);
  if (process.argv.includes('--without-cli')) {
    await forModules;
    return;
  }
  // Only the Node.js release that made a code cache can use it. Removing another release's cache makes the CLI's part stale.
  if (existsSync(bundle) && readCache(readFileSync(bundle, 'latin1'), 'broker') === undefined)
    for (const path of codeCaches) rmSync(path, { force: true });
  const parts = await Promise.all([forModules, part('cli', () => bundleCli(forModules)), part('types', writeDeclarations)]);
  const files = [...parts[0].flat(), ...parts[1], ...parts[2], stamped('packages/schemas/NOTICE')];
  const licenses = 'packages/cli/dist/licenses.txt';
  write(
    root + licenses,
    licensesOf(files.map(([path]) => root + path).filter((path) => path.includes('node_modules', root.length))),
  );
  // One stamp for everything lets a command check each file once. Parts may disagree about a file that was edited meanwhile.
  writeStamp('all', [...new Map(files.map((file) => [`${file[0]} ${file[2]}`, file])).values(), stamped(licenses)]);
}

// esbuild is written in Go. With fewer garbage collections, it needs less CPU and a little more memory.
process.env['GOGC'] ??= '400';
await lockBuild().catch((error) => {
  if (!['EACCES', 'EPERM', 'EROFS'].includes(error.code)) throw error;
  process.stderr.write(`This user cannot write to ${root}, so its owner must run \`npm ci\` there.\n`);
  process.exit(1);
});
await buildAll().catch((error) => {
  // esbuild has printed its own errors.
  if (!('errors' in error)) throw error;
  process.exit(1);
});

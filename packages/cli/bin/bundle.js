// Loads one of the single-file CLI bundles that scripts/bundle.mjs builds. Uses the V8 bytecode cached at build time if it
// matches this bundle and this Node build (docs/decisions/0010-one-file-to-start.md).
const { existsSync, readFileSync, statSync } = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');

/**
 * The client bundle exports only `main`.
 * @typedef {object} BundleExports
 * @property {typeof import('../dist/src/main.js').main} main
 * @property {() => typeof import('../../testing/dist/src/installed.js')} testing
 * @property {() => typeof import('../../log/dist/src/system-files.js')} systemFiles For scripts/code-cache.mjs.
 */

/**
 * The bundles and their bytecode caches. A cache is a {@link cacheHeader} followed by the output of `createCachedData`. A process
 * reads all of both files, so the commands that need no broker code have a smaller pair.
 */
const bundles = {
  broker: { source: path.join(__dirname, '../dist/jackdaw.cjs'), cache: path.join(__dirname, '../dist/jackdaw.cache') },
  client: {
    source: path.join(__dirname, '../dist/jackdaw-client.cjs'),
    cache: path.join(__dirname, '../dist/jackdaw-client.cache'),
  },
};
/** @typedef {keyof typeof bundles} BundleName */

/**
 * Whether this is the name of a command or script that cannot run from the client bundle.
 * @param {string} word
 */
function needsBroker(word) {
  return /^(server|dev|backup|restore)$|kafka-(server|storage|run-class)/.test(word);
}

/** An installed package and the image have no build scripts. */
const isClone = existsSync(path.join(__dirname, '../../../scripts/bundle.mjs'));

/**
 * The length of the bundle's leading content-id comment. Without the id, V8 would accept bytecode for any source of the same
 * length.
 */
const idLength = 72;

/**
 * Loads the CLI for a command line, or exits if it is not built.
 * @param {readonly string[]} argv
 * @returns {Promise<Pick<BundleExports, 'main'>>}
 */
async function loadCli(argv) {
  // Options can precede the command, so every argument counts. A topic with such a name only makes the start slower.
  const name = argv.some(needsBroker) ? 'broker' : 'client';
  const cli = usesModules() ? await import('../dist/src/main.js') : loadFreshBundle(name);
  if (cli !== null) return cli;
  const hint = existsSync(path.join(__dirname, '../../../node_modules/esbuild'))
    ? 'fix the error above; if it names a missing package, run `npm ci` in the clone'
    : 'run `npm ci` in the clone. With Docker Compose, use `docker-compose exec broker-1 jackdaw` instead';
  process.stderr.write(`error: NOT_BUILT: this copy of jackdaw has not been built from its current sources\nhint: ${hint}\n`);
  process.exit(1);
}

/**
 * Returns the memory for a broker. Its code has a small bundle of its own, because the launcher may replace its process
 * afterwards, and would then load the large one twice.
 * @param {readonly string[]} argv
 * @returns {Promise<number>}
 */
async function machineMemoryBytes(argv) {
  const source = path.join(__dirname, '../../broker/dist/memory-limit.cjs');
  // Loading the CLI builds a new clone.
  if (!existsSync(source)) await loadCli(argv);
  return require(source).machineMemoryBytes();
}

/**
 * `npm run coverage` needs the separate modules, because the bundle has no source map. So does the copy that the mutant tests
 * compile, which has no build scripts. An installed package has only the bundle.
 */
function usesModules() {
  if (!isClone) return existsSync(path.join(__dirname, '../dist/src/main.js'));
  return Boolean(process.env.NODE_V8_COVERAGE) && require('./freshness.js').areModulesFresh();
}

/**
 * Returns the bundle's exports, or null if it is not built. In a clone, first rebuilds it if the sources have changed.
 * @param {BundleName} name
 */
function loadFreshBundle(name = 'broker') {
  const changedMs = () => statSync(bundles[name].source, { throwIfNoEntry: false })?.ctimeMs;
  const beforeMs = changedMs();
  // Compile before the check, because a start takes about 50 ms more CPU in the other order.
  const compiled = beforeMs === undefined ? null : compileBundle(name, true);
  if (isClone && !require('./freshness.js').refreshBundle()) return null;
  if (isClone && changedMs() !== beforeMs) return loadBundle(name).exports;
  return compiled === null ? null : evaluate(name, compiled.script);
}

/**
 * Compiles and evaluates the bundle, without checking that it is fresh.
 * @param {BundleName} name
 */
function loadBundle(name = 'broker', usesCache = true) {
  const compiled = compileBundle(name, usesCache);
  return { ...compiled, exports: evaluate(name, compiled.script) };
}

/**
 * @param {BundleName} name
 * @param {boolean} usesCache
 */
function compileBundle(name, usesCache) {
  const filename = bundles[name].source;
  // The build guarantees ASCII, so reading as latin1 avoids decoding and lets V8 use the bytes directly.
  const source = readFileSync(filename, 'latin1');
  const cachedData = usesCache ? readCache(source, name) : undefined;
  const script = new Script(source, { filename, cachedData });
  return { cacheHeader: cacheHeader(source), script, isCached: cachedData !== undefined && script.cachedDataRejected === false };
}

/**
 * The bundle is a function expression that takes the CommonJS module arguments and the bundle's path.
 * @param {BundleName} name
 * @param {import('node:vm').Script} script
 */
function evaluate(name, script) {
  const { source } = bundles[name];
  const module = { exports: /** @type {BundleExports} */ ({}) };
  script.runInThisContext()(module.exports, createRequire(source), module, source);
  return module.exports;
}

/**
 * Names the source and the build of Node. V8 refuses bytecode of other flags and of another version, but Node's releases patch V8
 * without a new version: a process with bytecode of another release may crash.
 * @param {string} source
 */
function cacheHeader(source) {
  const { version, arch, platform, config } = process;
  const header = `${source.slice(0, idLength)}${version} ${platform} ${arch} ${JSON.stringify(config)}`;
  // Pad to a word boundary, because V8 copies cached data that is not aligned.
  return header.padEnd(8 * Math.ceil(header.length / 8));
}

/**
 * Bytecode that belongs to this source and this Node.
 * @param {string} source
 * @param {BundleName} name
 */
function readCache(source, name) {
  try {
    const bytes = readFileSync(bundles[name].cache);
    const header = cacheHeader(source);
    if (bytes.toString('latin1', 0, header.length) === header) return bytes.subarray(header.length);
  } catch {
    // The cache is missing or unreadable, so compile from source.
  }
  return undefined;
}

module.exports = { bundles, idLength, loadBundle, loadCli, loadFreshBundle, machineMemoryBytes, needsBroker, readCache };

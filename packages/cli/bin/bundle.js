// Loads the single-file CLI bundle that scripts/bundle.mjs builds. Uses the V8 bytecode cached at build time if it
// matches this bundle and this Node build (docs/decisions/0010-one-file-to-start.md).
const { existsSync, readFileSync, statSync } = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');

/**
 * @typedef {object} BundleExports
 * @property {typeof import('../dist/src/main.js').main} main
 * @property {typeof import('../dist/src/main.js').machineMemoryBytes} machineMemoryBytes
 * @property {() => typeof import('../../testing/dist/src/installed.js')} testing
 * @property {() => typeof import('../../log/dist/src/system-files.js')} systemFiles For scripts/code-cache.mjs.
 */

const bundle = path.join(__dirname, '../dist/jackdaw.cjs');
/**
 * The bytecode cache files, each a {@link cacheHeader} followed by the output of `createCachedData`. V8 loads all of a cache at
 * once, so commands that run no broker have their own, without the broker's bytecode.
 */
const codeCaches = {
  broker: path.join(__dirname, '../dist/jackdaw.cache'),
  client: path.join(__dirname, '../dist/jackdaw-client.cache'),
};
/** @typedef {keyof typeof codeCaches} CacheName */

/** An installed package and the image have no build scripts. */
const isClone = existsSync(path.join(__dirname, '../../../scripts/bundle.mjs'));

/**
 * The length of the bundle's leading content-id comment. Without the id, V8 would accept bytecode for any source of the same
 * length.
 */
const idLength = 72;

/**
 * Loads the CLI, or exits if it is not built.
 * @returns {Promise<Pick<BundleExports, 'main' | 'machineMemoryBytes'>>}
 */
async function loadCli() {
  const cache = process.argv[2] === 'server' ? 'broker' : 'client';
  const cli = usesModules() ? await import('../dist/src/main.js') : loadFreshBundle(cache);
  if (cli !== null) return cli;
  const hint = existsSync(path.join(__dirname, '../../../node_modules/esbuild'))
    ? 'fix the error above; if it names a missing package, run `npm ci` in the clone'
    : 'run `npm ci` in the clone. With Docker Compose, use `docker-compose exec broker-1 jackdaw` instead';
  process.stderr.write(`error: NOT_BUILT: this copy of jackdaw has not been built from its current sources\nhint: ${hint}\n`);
  process.exit(1);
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
 * @param {CacheName} cache
 */
function loadFreshBundle(cache = 'broker') {
  const changedMs = () => statSync(bundle, { throwIfNoEntry: false })?.ctimeMs;
  const beforeMs = changedMs();
  // Compile before the check, because a start takes about 50 ms more CPU in the other order.
  const compiled = beforeMs === undefined ? null : compileBundle(cache);
  if (isClone && !require('./freshness.js').refreshBundle()) return null;
  if (isClone && changedMs() !== beforeMs) return loadBundle(cache).exports;
  return compiled === null ? null : evaluate(compiled.script);
}

/**
 * Compiles and evaluates the bundle, without checking that it is fresh.
 * @param {CacheName | null} cache
 */
function loadBundle(cache = 'broker') {
  const compiled = compileBundle(cache);
  return { ...compiled, exports: evaluate(compiled.script) };
}

/** @param {CacheName | null} cache */
function compileBundle(cache) {
  // The build guarantees ASCII, so reading as latin1 avoids decoding and lets V8 use the bytes directly.
  const source = readFileSync(bundle, 'latin1');
  const cachedData = cache === null ? undefined : readCache(source, cache);
  const script = new Script(source, { filename: bundle, cachedData });
  return { cacheHeader: cacheHeader(source), script, isCached: cachedData !== undefined && script.cachedDataRejected === false };
}

/**
 * The bundle is a function expression that takes the CommonJS module arguments and the bundle's path.
 * @param {import('node:vm').Script} script
 */
function evaluate(script) {
  const module = { exports: /** @type {BundleExports} */ ({}) };
  script.runInThisContext()(module.exports, createRequire(bundle), module, bundle);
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
 * @param {CacheName} cache
 */
function readCache(source, cache) {
  try {
    const bytes = readFileSync(codeCaches[cache]);
    const header = cacheHeader(source);
    if (bytes.toString('latin1', 0, header.length) === header) return bytes.subarray(header.length);
  } catch {
    // The cache is missing or unreadable, so compile from source.
  }
  return undefined;
}

module.exports = { bundle, codeCaches, idLength, loadBundle, loadCli, loadFreshBundle, readCache };

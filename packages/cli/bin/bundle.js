// Loads the single-file CLI bundle built by `npm run build` (scripts/bundle.mjs). Uses the V8 bytecode cached at build time if
// it matches this bundle and this Node build (docs/decisions/0010-one-file-to-start.md).
const { readdirSync, readFileSync, statSync } = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { Script } = require('node:vm');

/**
 * @typedef {object} BundleExports
 * @property {typeof import('../dist/src/main.js').main} main
 * @property {() => typeof import('../../testing/dist/src/installed.js')} testing
 */

const bundle = path.join(__dirname, '../dist/jackdaw.cjs');
/** The bytecode cache file: a {@link cacheHeader} followed by the output of `createCachedData`. */
const codeCache = path.join(__dirname, '../dist/jackdaw.cache');
const packages = path.join(__dirname, '../..');

/**
 * The length of the bundle's leading content-id comment. Without the id, V8 would accept bytecode for any source of the same
 * length.
 */
const idLength = 72;

/**
 * Whether the bundle is at least as new as the compiled modules. It is stale after a plain `tsc -b`, and the modules are run
 * instead. A bundle counts as fresh if there are no tsbuildinfo files, as in the container image.
 */
function isBundleFresh() {
  const made = modifiedMs(bundle);
  return made > 0 && readdirSync(packages).every((name) => modifiedMs(path.join(packages, name, 'dist/src.tsbuildinfo')) <= made);
}

/** Evaluates the bundle, which is a function expression that takes the CommonJS module arguments and the bundle's path. */
function loadBundle({ withCache = true } = {}) {
  // The build guarantees ASCII, so reading as latin1 avoids decoding and lets V8 use the bytes directly.
  const source = readFileSync(bundle, 'latin1');
  const cachedData = withCache ? readCache(source) : undefined;
  const script = new Script(source, { filename: bundle, cachedData });
  const module = { exports: /** @type {BundleExports} */ ({}) };
  script.runInThisContext()(module.exports, createRequire(bundle), module, bundle);
  const isCached = cachedData !== undefined && script.cachedDataRejected === false;
  return { exports: module.exports, cacheHeader: cacheHeader(source), script, isCached };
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
 */
function readCache(source) {
  try {
    const bytes = readFileSync(codeCache);
    const header = cacheHeader(source);
    if (bytes.toString('latin1', 0, header.length) === header) return bytes.subarray(header.length);
  } catch {
    // The cache is missing or unreadable, so compile from source.
  }
  return undefined;
}

/**
 * 0 when there is no such file.
 * @param {string} file
 */
function modifiedMs(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

module.exports = { bundle, codeCache, idLength, isBundleFresh, loadBundle };

// Keeps a clone from running stale code (docs/decisions/0010-one-file-to-start.md). An installed package never loads this file.
//
// Each part of the build has a stamp that lists the files that it read and wrote. The part is fresh while none of them changes.
const { readFileSync, statSync } = require('node:fs');
const path = require('node:path');

/**
 * A file in a stamp. Unlike the modification time, the change time also moves when an older file is renamed into place.
 * @typedef {[path: string, ctimeMs: number, hash: string]} StampedFile
 */

const root = path.join(__dirname, '../../../');
const optional = /** @type {const} */ ({ throwIfNoEntry: false });

/** @param {string} part */
function stampPath(part) {
  return `${root}packages/cli/dist/stamps/${part}.json`;
}

/** @param {string} file Relative to the root. */
function hashOf(file) {
  const content = readFileSync(root + file);
  return require('node:crypto').createHash('sha1').update(content).digest('base64');
}

/**
 * Returns the part's files with their current change times, or null if the part is stale. A file is read only if its change time
 * has moved, as in a copy of the clone, or after switching to another branch and back.
 * @param {string} part
 * @returns {StampedFile[] | null}
 */
function freshFiles(part) {
  try {
    /** @type {StampedFile[]} */
    const files = JSON.parse(readFileSync(stampPath(part), 'utf8'));
    return files.every(isUnchanged) ? files : null;
  } catch {
    return null;
  }
}

/** @param {StampedFile} file */
function isUnchanged(file) {
  if (quickCtimeMs(root + file[0]) === file[1]) return true;
  const ctimeMs = statSync(root + file[0], optional)?.ctimeMs;
  // The bundle still works after `npm prune --omit=dev` has removed some of its inputs.
  if (ctimeMs === undefined) return file[0].includes('node_modules/');
  if (ctimeMs === file[1]) return true;
  file[1] = ctimeMs;
  return hashOf(file[0]) === file[2];
}

/** @type {{ stat(path: string, bigint: false, request: undefined, throws: false): Float64Array | undefined } | undefined} */
let fsBinding;

/**
 * Returns a file's change time in a quarter of the time that `statSync` takes, which matters for thousands of files. If this
 * private interface changes, the result matches no stamp, and the caller falls back to `statSync`.
 * @param {string} file
 */
function quickCtimeMs(file) {
  try {
    fsBinding ??= Reflect.get(process, 'binding')('fs');
    const fields = fsBinding?.stat(file, false, undefined, false);
    return (fields?.[14] ?? NaN) * 1e3 + (fields?.[15] ?? NaN) / 1e6;
  } catch {
    return NaN;
  }
}

/** Rebuilds the bundle if it is stale, and returns whether it is now fresh. */
function refreshBundle() {
  if (freshFiles('all') !== null) return true;
  if (statSync(`${root}node_modules/esbuild`, optional) === undefined) return false;
  process.stderr.write('Rebuilding Jackdaw, because its sources have changed.\n');
  // These options are meant for the command. They could start a debugger in the build, or invalidate its code cache.
  const env = { ...process.env, NODE_OPTIONS: '', NODE_V8_COVERAGE: '' };
  const { spawnSync } = require('node:child_process');
  return spawnSync(process.execPath, [`${root}scripts/bundle.mjs`], { env, stdio: ['ignore', 2, 2] }).status === 0;
}

/** @param {string} source A TypeScript file, relative to the root. */
function compiledPath(source) {
  return source.replace(/^(packages\/[^/]+\/)?/, '$1dist/').replace(/\.ts$/, '.js');
}

/**
 * Whether the source has changed since its module was written, or has no module.
 * @param {string} source
 */
function isOutdated(source) {
  return (statSync(root + compiledPath(source), optional)?.mtimeMs ?? 0) < statSync(root + source).ctimeMs;
}

/** Whether the CLI's separate modules are up to date. Also refreshes the bundles, from which their worker threads run. */
function areModulesFresh() {
  const files = refreshBundle() ? freshFiles('cli') : null;
  return files?.every(([file]) => !/^packages\/\w+\/src\//.test(file) || !isOutdated(file)) ?? false;
}

module.exports = { areModulesFresh, compiledPath, freshFiles, hashOf, isOutdated, quickCtimeMs, refreshBundle, stampPath };

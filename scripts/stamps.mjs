// Builds a part of the bundled product unless it is fresh, and writes the stamp that packages/cli/bin/freshness.js checks.
import { mkdirSync, readFileSync, renameSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freshFiles, hashOf, stampPath } from '../packages/cli/bin/freshness.js';
import { root } from './project-files.mjs';

/**
 * @typedef {import('../packages/cli/bin/freshness.js').StampedFile} StampedFile
 * @typedef {{ inputs: string[], outputs: string[] }} Built The files that a part read and wrote, relative to the root.
 */

const lock = `${dirname(stampPath('all'))}/lock`;
/** No build takes this long, so the process id in an older lock has been reused. */
const maxLockAgeMs = 180_000;
/**
 * The parts share most of their inputs, so each is hashed once.
 * @type {Map<string, StampedFile>}
 */
const hashed = new Map();

/**
 * @param {string} part
 * @param {() => Promise<Built>} build
 * @returns {Promise<StampedFile[]>}
 */
export async function buildPart(part, build) {
  let files = freshFiles(part);
  if (files === null) {
    const startMs = Date.now();
    const { inputs, outputs } = await build();
    files = [...Array.from(new Set(inputs), (path) => stampedInput(path, startMs)), ...outputs.map(stamped)];
  }
  // This also records the new change times of a fresh part, so that the next check need not read those files.
  writeStamp(part, files);
  return files;
}

/**
 * @param {string} part
 * @param {StampedFile[]} files
 */
export function writeStamp(part, files) {
  write(stampPath(part), JSON.stringify(files));
}

/**
 * @param {string} path
 * @returns {StampedFile}
 */
export function stamped(path) {
  const { ctimeMs } = statSync(root + path);
  if (hashed.get(path)?.[1] !== ctimeMs) hashed.set(path, [path, ctimeMs, hashOf(path)]);
  return /** @type {StampedFile} */ (hashed.get(path));
}

/**
 * A file that was edited during the build gets a stamp that never matches, because the build may have read either version.
 * @param {string} path
 * @param {number} startMs
 * @returns {StampedFile}
 */
function stampedInput(path, startMs) {
  const file = stamped(path);
  return file[1] >= startMs && file[1] <= Date.now() + 1 ? [path, 0, ''] : file;
}

/** Waits until no other process is building, and holds the lock until this one exits. Many brokers may start at once. */
export async function lockBuild() {
  mkdirSync(dirname(lock), { recursive: true });
  while (!tryLock()) await sleep(100);
  process.on('exit', unlock);
}

function tryLock() {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error;
    if (isLockAbandoned()) unlock();
    return false;
  }
}

function isLockAbandoned() {
  try {
    if (Date.now() - statSync(lock).mtimeMs > maxLockAgeMs) return true;
    // The file is empty for a moment after it is created.
    const pid = Number(readFileSync(lock, 'utf8'));
    if (pid > 0) process.kill(pid, 0);
    return pid === process.pid;
  } catch (error) {
    return codeOf(error) === 'ESRCH';
  }
}

function unlock() {
  try {
    unlinkSync(lock);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}

/** @param {unknown} error */
function codeOf(error) {
  return /** @type {NodeJS.ErrnoException} */ (error).code;
}

/**
 * Writes a file atomically. A starting process reads either the old or the new contents, and a running one that has the old file
 * memory-mapped keeps it.
 * @param {string} file
 * @param {string | Uint8Array} content
 */
export function write(file, content) {
  const temporary = `${file}.${process.pid}.tmp`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(temporary, content);
  renameSync(temporary, file);
}

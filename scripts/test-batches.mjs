// Groups test files into batches that share a process. Loading the broker's modules takes longer than most test files run.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from './project-files.mjs';

const filesPerBatch = 12;
/** A test file needs its own process if it contains one of these: it changes or measures the whole process. */
const processWide = [
  /process\.(chdir|on|once|exitCode|memoryUsage|getActiveResourcesInfo)\b/,
  /\b(globalThis|setProbes|node:v8|systemPlatform\.fs|monitorEventLoopDelay)\b/,
  /process\.env\S+ = /,
  // This module closes its browser after the first test file that imports it.
  /\/browser-test\.js/,
];
/** After a top-level await, the tests of a file would be declared outside its suite. */
const topLevelAwait = /^(export )?(const [^=]+ = )?await /m;
const prelude = `
import { after, before, describe } from 'node:test';
import { record, usage } from ${JSON.stringify(new URL('test-times.mjs', import.meta.url).href)};
const suiteOf = (path, url) =>
  describe(path, async () => {
    let start;
    before(() => void (start = usage()));
    await import(url);
    after(() => record(path, start));
  });`;

/**
 * Writes one module for each batch into `directory`. In it, each test file is a suite, so its hooks apply only to its own tests.
 *
 * @param {string[]} files Compiled test files, relative to the root and sorted.
 * @param {string} directory
 * @returns {string[]} The modules to run: the batches, and the files that need their own process.
 */
export function writeBatches(files, directory) {
  const alone = files.filter(needsOwnProcess);
  const shared = files.filter((path) => !alone.includes(path));
  const batches = Array.from({ length: Math.ceil(shared.length / filesPerBatch) }, (_unused, index) => {
    const path = join(directory, `batch-${String(index).padStart(3, '0')}.mjs`);
    const suites = shared.slice(index * filesPerBatch, (index + 1) * filesPerBatch).map(suiteSource);
    writeFileSync(path, [prelude, ...suites].join('\n'));
    return path;
  });
  return [...batches, ...alone];
}

/** @param {string} path */
function needsOwnProcess(path) {
  const source = readFileSync(root + path, 'utf8');
  return processWide.some((pattern) => pattern.test(source)) || awaitsWhileLoading(path);
}

/** @type {Map<string, boolean>} */
const awaiting = new Map();

/**
 * Whether the module, or a test helper that it imports directly or indirectly, has a top-level await.
 * @param {string} path
 * @returns {boolean}
 */
function awaitsWhileLoading(path) {
  if (!awaiting.has(path)) {
    // The entry also ends import cycles.
    awaiting.set(path, false);
    const source = readFileSync(root + path, 'utf8');
    const helpers = [...source.matchAll(/^(?:import|export) .* from '(\..+\.js)';$/gm)]
      .map(([, specifier = '']) => posix.join(posix.dirname(path), specifier))
      .filter((imported) => imported.includes('dist/test/'));
    awaiting.set(path, topLevelAwait.test(source) || helpers.some(awaitsWhileLoading));
  }
  return awaiting.get(path) === true;
}

/** @param {string} path */
function suiteSource(path) {
  const url = pathToFileURL(root + path).href;
  return `suiteOf(${JSON.stringify(path)}, ${JSON.stringify(url)});`;
}

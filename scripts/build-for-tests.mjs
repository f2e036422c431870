// The quick build of `npm test -- WORD`. It checks no types, and builds only what the selected tests need.
import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { transpile } from './modules.mjs';
import { root } from './project-files.mjs';
import { runNode } from './run-node.mjs';

/** These packages load bundles even when they run as modules: worker threads, the console's pages or the queue library. */
const packagesWithBundles = ['packages/broker', 'packages/console', 'packages/queue'];
/** Matches a test that uses the CLI's bundle. If this misses one that runs the command, the command rebuilds itself. */
const usesCli = /jackdaw\.cjs|jackdawBin|brokerCommand|\bbin\/|\bentry\//;

/** @param {string[]} tests The sources of the test files, relative to the root. */
export async function buildForTests(tests) {
  const texts = withHelpers(tests);
  const projects = withReferences(tests.map((path) => /^packages\/[^/]+\/test/.exec(path)?.[0] ?? '.'));
  // A test that names a compiled file may load it from any project.
  const needsAll = projects.has('.') || texts.some((text) => text.includes('dist/'));
  const selected = new Set(tests);
  /** @param {string} source */
  const isNeeded = (source) => {
    if (needsAll) return true;
    if (source.endsWith('.test.ts')) return selected.has(source);
    return projects.has(/^packages\/[^/]+(\/test)?/.exec(source)?.[0] ?? '');
  };
  const steps = [];
  if (texts.some((text) => usesCli.test(text))) steps.push(runNode(['scripts/bundle.mjs']));
  else if (packagesWithBundles.some((name) => projects.has(name))) steps.push(runNode(['scripts/bundle.mjs', '--without-cli']));
  await Promise.all([...steps, transpile(isNeeded)]);
}

/**
 * Returns the text of the tests, and of the test helpers that they import directly or indirectly.
 * @param {string[]} tests
 */
function withHelpers(tests) {
  const texts = [];
  // Iterating over a set also visits the entries that are added on the way.
  const paths = new Set(tests);
  for (const path of paths) {
    const text = readFileSync(root + path, 'utf8');
    texts.push(text);
    for (const [, specifier = ''] of text.matchAll(/ from '(\.[^']*\.ts)';$/gm)) {
      const imported = posix.join(posix.dirname(path), specifier);
      if (!imported.includes('/src/') && existsSync(root + imported)) paths.add(imported);
    }
  }
  return texts;
}

/**
 * Returns these TypeScript projects, and all that they refer to.
 * @param {string[]} directories
 */
function withReferences(directories) {
  const projects = new Set(directories);
  for (const directory of projects) {
    /** @type {{ references?: { path: string }[] }} */
    const { references = [] } = JSON.parse(readFileSync(`${root}${directory}/tsconfig.json`, 'utf8'));
    for (const { path } of references) projects.add(posix.join(directory, path));
  }
  return projects;
}

// `npm run coverage`: runs tests with V8's coverage enabled, and prints the coverage of each package. It takes the same arguments
// as `npm test`. c8 maps the counts to the TypeScript sources, and writes a browsable report to tmp/coverage/report.
//
// Node passes NODE_V8_COVERAGE on to child processes, so brokers and commands that the tests start are measured too, unless they
// are killed with SIGKILL. The broker's worker threads run from bundles and are not measured.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative, sep } from 'node:path';
import { projectFiles, root } from './project-files.mjs';

/** @typedef {{ result: { url: string }[] }} ProcessCoverage */
/** @type {{ mergeProcessCovs: (coverages: ProcessCoverage[]) => ProcessCoverage }} */
const { mergeProcessCovs } = createRequire(import.meta.url)('@bcoe/v8-coverage');

const directory = join(root, 'tmp/coverage');
const rawDirectory = join(directory, 'raw');
const mergedDirectory = join(directory, 'merged');
const reportDirectory = join(directory, 'report');
/** Each process writes megabytes and the suite starts thousands, so their files are merged and deleted while it runs. */
const mergeIntervalMs = 10_000;
const compiledSource = /\/packages\/(?!harness\/)[^/]+\/dist\/src\/.*\.js$/;
const measures = /** @type {const} */ (['lines', 'branches', 'functions']);

/** @typedef {Record<(typeof measures)[number], { total: number, covered: number }>} Counts */

rmSync(directory, { recursive: true, force: true });
for (const path of [rawDirectory, mergedDirectory]) mkdirSync(path, { recursive: true });

let merged = mergeProcessCovs([]);
const timer = setInterval(mergeRawFiles, mergeIntervalMs);
const testsCode = await runNode(['scripts/run-tests.mjs', ...process.argv.slice(2)], { NODE_V8_COVERAGE: rawDirectory });
clearInterval(timer);
mergeRawFiles();
writeFileSync(join(mergedDirectory, 'coverage.json'), JSON.stringify(merged));

const loaded = new Set(merged.result.map(({ url }) => /.*\/packages\/([^/]+)\/dist\//.exec(url)?.[1] ?? ''));
const reportCode = loaded.size === 0 ? 1 : await writeReport([...loaded]);
if (reportCode === 0) printPackages();
else console.error('No coverage was measured.');
if (reportCode === 0 && testsCode !== 0) console.error('Some tests failed, so the figures may be too low.');
process.exitCode = testsCode || reportCode;

function mergeRawFiles() {
  for (const name of readdirSync(rawDirectory)) {
    const path = join(rawDirectory, name);
    /** @type {ProcessCoverage} */
    let coverage;
    try {
      coverage = JSON.parse(readFileSync(path, 'utf8'));
    } catch (error) {
      // The process is still writing this file, or was killed while writing it.
      if (error instanceof SyntaxError) continue;
      throw error;
    }
    merged = mergeProcessCovs([merged, { result: coverage.result.filter(({ url }) => compiledSource.test(url)) }]);
    rmSync(path);
  }
}

/**
 * Reports on every file of these packages, including the files that no test loaded.
 * @param {string[]} packages
 */
function writeReport(packages) {
  return runNode([
    'node_modules/c8/bin/c8.js',
    'report',
    '--all',
    ...packages.map((name) => `--src=packages/${name}/dist/src`),
    '--include=packages/*/dist/src/**/*.js',
    ...packages.flatMap(typeOnlyModules).map((path) => `--exclude=${path}`),
    `--temp-directory=${mergedDirectory}`,
    `--reports-dir=${reportDirectory}`,
    '--reporter=html',
    '--reporter=json-summary',
  ]);
}

/**
 * Returns the compiled modules that have no code. They are never loaded, and would count as uncovered.
 * @param {string} name
 */
function typeOnlyModules(name) {
  return projectFiles(`packages/${name}/dist/src/`).filter(
    (path) =>
      path.endsWith('.js') && /^(\/\*\*(?:(?!\*\/)[^])*\*\/\s*)?export \{\};\n\/\/#/.test(readFileSync(root + path, 'utf8')),
  );
}

function printPackages() {
  /** @type {Record<string, Counts>} */
  const files = JSON.parse(readFileSync(join(reportDirectory, 'coverage-summary.json'), 'utf8'));
  /** @type {Map<string, Counts[]>} */
  const packages = new Map();
  for (const [path, counts] of Object.entries(files)) {
    if (path === 'total') continue;
    const name = relative(root, path).split(sep)[1] ?? '';
    packages.set(name, [...(packages.get(name) ?? []), counts]);
  }
  console.log(`\n${row('package', measures)}`);
  for (const name of [...packages.keys()].toSorted()) console.log(row(name, percentages(packages.get(name) ?? [])));
  console.log(row('total', percentages([...packages.values()].flat())));
  console.log(`\nUncovered lines: ${relative(root, join(reportDirectory, 'index.html'))}`);
}

/** @param {Counts[]} files */
function percentages(files) {
  return measures.map((measure) => {
    const total = files.reduce((sum, counts) => sum + counts[measure].total, 0);
    const covered = files.reduce((sum, counts) => sum + counts[measure].covered, 0);
    return total === 0 ? '-' : `${((100 * covered) / total).toFixed(1)} %`;
  });
}

/**
 * @param {string} name
 * @param {readonly string[]} cells
 */
function row(name, cells) {
  return name.padEnd(12) + cells.map((cell) => cell.padStart(11)).join('');
}

/**
 * Resolves to the exit code. Signals are passed on, so that the tests can stop their cluster.
 * @param {string[]} args
 * @param {Record<string, string>} env
 * @returns {Promise<number>}
 */
async function runNode(args, env = {}) {
  const child = spawn(process.execPath, args, { cwd: root, stdio: 'inherit', env: { ...process.env, ...env } });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) process.on(signal, () => child.kill(signal));
  const [code] = await once(child, 'exit');
  return code ?? 1;
}

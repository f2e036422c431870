// `npm test`: runs the compiled tests with node:test.
//
//   npm test                  every test file except the slow ones, which are named *.slow.test.ts
//   npm test -- --slow        only the slow ones
//   npm test -- raft tidy     the files, slow or not, whose compiled path contains one of the words
//   npm test -- raft --except=fuzz   the same, without the files whose path contains that word
//
// Without words, the files run in batches (test-batches.mjs). Otherwise each file has its own process.
// With --build, which `npm test` passes, it builds first: everything without words, and otherwise only what the tests need.
// Other options are passed to node. The fault harness, fuzzers and benchmarks are not test files; .ci/run starts them.
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compiledPath } from '../packages/cli/bin/freshness.js';
import { sourcePath } from './from-sources.mjs';
import { linkPackages } from './link-packages.mjs';
import { projectFiles, root } from './project-files.mjs';
import { writeBatches } from './test-batches.mjs';
import { rowsVariable, updateTable } from './test-times.mjs';

/** Tests that start brokers slow each other down, so assume only two cores. */
const concurrency = 2;
/** The memory-cap tests and those that need Kafka's jars belong to other CI suites, and run only when selected by name. */
const separateTests = ['dist/test/limits/', 'dist/test/peer/assignors/', '/kafka-definitions.'];
/** Bootstrap servers of the cluster that the client and the CLI are tested against. */
const bootstrapVariable = 'JACKDAW_TEST_BOOTSTRAP';

linkPackages();
const words = process.argv.slice(2).filter((argument) => !argument.startsWith('-'));
const wantsSlow = process.argv.includes('--slow');
const exceptions = process.argv.flatMap((argument) => /^--except=(.+)/.exec(argument)?.[1] ?? []);
const flags = process.argv.slice(2).filter((argument) => argument.startsWith('-') && !/^--(slow$|build$|except=)/.test(argument));
// The list comes from the sources: tsc keeps the output of a deleted file, and skips a file that no tsconfig includes.
const allFiles = projectFiles()
  .filter((path) => path.endsWith('.test.ts'))
  .map(compiledPath);
const files = allFiles.filter(isSelected);
const problems = [...words, ...exceptions].filter(matchesNothing).map((word) => `no test file has "${word}" in its path`);
if (problems.length === 0 && process.argv.includes('--build')) await build();
for (const path of files) if (!existsSync(root + path)) problems.push(`${path} is missing: run npm run build`);

if (problems.length > 0) {
  console.error(problems.join('\n'));
  process.exitCode = 1;
} else {
  const cluster = await startSharedCluster();
  const preloads = ['write-reports-at-once.mjs', 'test-times.mjs', 'seed-properties.mjs'].map(
    (name) => `--import=${new URL(name, import.meta.url).href}`,
  );
  // A failed test may leave a client behind that reconnects forever. --test-force-exit keeps that from becoming a hang.
  const options = ['--test', '--test-force-exit', `--test-concurrency=${concurrency}`, '--test-reporter=spec', ...flags];
  const scratch = mkdtempSync(join(tmpdir(), 'jackdaw-tests-'));
  const rows = join(scratch, 'times.tsv');
  writeFileSync(rows, '');
  // Reading extra certificates triples the CPU time that Node needs to start. Only the tests that install packages need them.
  const { NODE_EXTRA_CA_CERTS: certificates, ...inherited } = process.env;
  const env = {
    ...inherited,
    ...(certificates && { TEST_EXTRA_CA_CERTS: certificates }),
    ...(cluster && { [bootstrapVariable]: cluster.bootstrapServers }),
    [rowsVariable]: rows,
  };
  const modules = words.length > 0 ? files : writeBatches(files, scratch);
  const child = spawn(process.execPath, [...preloads, ...options, ...modules], { cwd: root, stdio: 'inherit', env });
  // On a signal, stop the tests first and then the cluster that they use.
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) process.on(signal, () => child.kill(signal));
  child.on('exit', (code) => {
    process.exitCode = code ?? 1;
    updateTable(rows);
    rmSync(scratch, { recursive: true });
    void cluster?.stop();
  });
}

async function build() {
  if (words.length === 0) await import('./build.mjs');
  else await (await import('./build-for-tests.mjs')).buildForTests(files.map(sourcePath));
}

/** @param {string} word */
function matchesNothing(word) {
  return !allFiles.some((path) => path.includes(word));
}

/** @param {string} path */
function isSelected(path) {
  if (exceptions.some((word) => path.includes(word))) return false;
  if (words.length > 0) return words.some((word) => path.includes(word));
  return path.endsWith('.slow.test.js') === wantsSlow && !separateTests.some((part) => path.includes(part));
}

/** The `against-*` tests run against any cluster. Starts one for them unless the environment names one. */
async function startSharedCluster() {
  if (process.env[bootstrapVariable] !== undefined || !files.some((path) => path.includes('/against-'))) return null;
  const { startCluster } = await import('../packages/testing/dist/src/index.js');
  return await startCluster({ brokers: 3 });
}

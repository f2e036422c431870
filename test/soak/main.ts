/**
 * The soak test: three brokers under a mixed load and regular faults, for hours (README.md).
 *
 * Exits with 0 if the run passes, with 1 if it fails, with 2 if it cannot start, with 77 if this machine cannot slow down a disk,
 * and with 130 after a signal.
 */
import { AssertionError } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { errorMessageOf } from '@jackdaw/base';
import { cleanUpOnExit, removeDirectory } from '@jackdaw/harness';
import { whyNoLibraries } from '../faults/preload/compile.ts';
import { startBrokers } from './brokers.ts';
import { Measurements } from './measurements.ts';
import { readPlan, usage, type Plan } from './plan.ts';
import { reportOn } from './report.ts';
import { createRunDirectory, type RunDirectory } from './run-directory.ts';
import { SoakRun } from './soak-run.ts';

const failedCode = 1;
const { plan, directory } = prepare();
console.log(`seed ${plan.seed}, output in ${directory.root}`);

// The harness kills the brokers before this handler runs.
cleanUpOnExit();
process.on('exit', (code) => {
  if (code === failedCode) console.log(`the brokers' output and data are kept in ${directory.root}`);
  else removeDirectory(directory.data);
});

const measurements = new Measurements(directory.root);
let run: SoakRun | undefined;
let failure: string | undefined;
try {
  run = await SoakRun.connect({ plan, directory, measurements, brokers: await startBrokers(plan, directory) });
  await run.run();
} catch (error) {
  failure = `${new Date().toISOString()} ${error instanceof AssertionError ? error.message : inspect(error)}`;
}
const { samples, faults } = measurements;
const { text, hasPassed } = reportOn({ samples, faults, counts: run?.counts() ?? {}, failure }, plan);
writeFileSync(join(directory.root, 'summary.txt'), `${text}\n`);
console.log(`\n${text}`);
// Exiting also ends the brokers and clients that a failure has left running.
process.exit(hasPassed ? 0 : failedCode);

function prepare(): { plan: Plan; directory: RunDirectory } {
  const obstacle = whyNoLibraries();
  if (obstacle !== undefined) {
    console.log(`SKIPPED: ${obstacle}`);
    process.exit(77);
  }
  try {
    const read = readPlan(process.argv.slice(2));
    return { plan: read, directory: createRunDirectory(read) };
  } catch (error) {
    console.error(`${errorMessageOf(error)}\nusage: ${usage}`);
    return process.exit(2);
  }
}

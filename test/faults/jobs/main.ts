/**
 * Runs `jackdaw/queue` on real brokers through three kinds of fault, which kills.ts, restarts.ts and freezes.ts describe.
 *
 *   node dist/test/faults/jobs/main.js [--only kills,restarts,freezes] [--jobs 100000] [--workers 3] [--seed 1] [--keep]
 */
import { parseArgs } from 'node:util';
import { FaultCluster } from '../cluster.ts';
import { runFreezes } from './freezes.ts';
import { runKills } from './kills.ts';
import { runRestarts } from './restarts.ts';

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: 'kills,restarts,freezes' },
    jobs: { type: 'string', default: '100000' },
    workers: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
  },
});
const [jobCount = 0, workerCount = 0, seed = 0] = [values.jobs, values.workers, values.seed].map(Number);
if (![jobCount, workerCount, seed].every((value) => Number.isInteger(value) && value > 0)) {
  throw new RangeError('--jobs, --workers and --seed take positive whole numbers');
}
const allPhases = new Map<string, (cluster: FaultCluster) => Promise<string[]>>([
  ['kills', (cluster) => runKills(cluster, { jobCount, workerCount, seed })],
  ['restarts', runRestarts],
  ['freezes', runFreezes],
]);
const phases = values.only.split(',').map((name) => {
  const phase = allPhases.get(name);
  if (phase === undefined) throw new RangeError(`--only has ${name}; use ${[...allPhases.keys()].join(', ')}`);
  return phase;
});

async function run(cluster: FaultCluster): Promise<string[]> {
  let problems: string[] = [];
  try {
    for (const phase of phases) problems = problems.concat(await phase(cluster));
  } catch (error) {
    problems.unshift(error instanceof Error ? String(error.stack) : String(error));
  }
  return [...cluster.crashes.map((crash) => `${crash.name} ended by itself: ${crash.reason}`), ...problems];
}

const cluster = await FaultCluster.start();
const problems = await run(cluster);
await cluster.stopAll('SIGKILL');
for (const problem of problems.slice(0, 20)) console.log(`FAILED: ${problem}`);
if (problems.length > 0 || values.keep) console.log(`the output of the workers and brokers: ${cluster.directory}`);
else cluster.removeFiles();
// Exiting also kills any workers that a failure has left running.
process.exit(problems.length > 0 ? 1 : 0);

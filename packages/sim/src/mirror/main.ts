/**
 * Runs simulated migrations (`mirror-run.ts`), and exits with 1 if one fails.
 *
 *   node packages/sim/dist/src/mirror/main.js [--seed 1] [--seeds 50] [--trace]
 *
 * From 100 seeds, a run also fails unless every fault and every step of a promotion was reached.
 */
import { parseArgs } from 'node:util';
import { inOwnTurn } from '../sweep/sweep-cluster.ts';
import { mirrorFaults } from './mirror-faults.ts';
import { drawMirrorPlan, promotionStepNames, runMirror } from './mirror-run.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '50' },
    trace: { type: 'boolean', default: false },
  },
});
const [firstSeed, seeds] = [Number(values.seed), Number(values.seeds)];
if (![firstSeed, seeds].every(Number.isSafeInteger)) throw new RangeError('--seed and --seeds take integers');

const expected = [...Object.keys(mirrorFaults), 'copy again', 'orderly promotion', 'forced promotion', ...promotionStepNames];
const counts = new Map(expected.map((name) => [name, 0]));
let failures = 0;
for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
  const { failure, reached } = await inOwnTurn(() => runMirror(drawMirrorPlan(seed), values.trace ? print : null));
  for (const name of reached) counts.set(name, (counts.get(name) ?? 0) + 1);
  if (failure === null) continue;
  failures++;
  print(`FAILED seed ${seed}: ${failure}`);
}
for (const [name, count] of counts) print(`${String(count).padStart(5)}  ${name}`);
print(`${seeds - failures} of ${seeds} migrations passed`);
const isUncovered = seeds >= 100 && [...counts.values()].includes(0);
process.exitCode = failures > 0 || isUncovered ? 1 : 0;

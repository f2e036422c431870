/**
 * Runs simulated clusters with tiered storage (`tier-run.ts`), and exits with 1 if one fails.
 *
 *   node packages/sim/dist/src/tier/main.js [--seed 1] [--seeds 50] [--trace]
 */
import { parseArgs } from 'node:util';
import { inOwnTurn } from '../sweep/sweep-cluster.ts';
import { drawTierPlan, runTier } from './tier-run.ts';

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

let failures = 0;
for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
  const plan = drawTierPlan(seed);
  const { failure } = await inOwnTurn(() => runTier(plan, values.trace ? print : null));
  if (failure !== null) failures++;
  print(`seed ${seed} (${plan.faults.join('; ')}): ${failure === null ? 'passed' : `FAILED ${failure}`}`);
}
print(`${seeds - failures} of ${seeds} runs passed`);
process.exitCode = failures > 0 ? 1 : 0;

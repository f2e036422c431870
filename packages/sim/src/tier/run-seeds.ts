/** The command line of the programs that simulate clusters with an object store. */
import { parseArgs } from 'node:util';
import { inOwnTurn } from '../sweep/sweep-cluster.ts';
import type { TierPlan, TierRunResult } from './tier-run.ts';

type Run = (plan: TierPlan, story: ((line: string) => void) | null) => TierRunResult;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

export async function runSeeds(drawPlan: (seed: number) => TierPlan, run: Run): Promise<void> {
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
    const plan = drawPlan(seed);
    const { failure } = await inOwnTurn(() => run(plan, values.trace ? print : null));
    if (failure !== null) failures++;
    print(`seed ${seed} (${plan.faults.join('; ')}): ${failure === null ? 'passed' : `FAILED ${failure}`}`);
  }
  print(`${seeds - failures} of ${seeds} runs passed`);
  process.exitCode = failures > 0 ? 1 : 0;
}

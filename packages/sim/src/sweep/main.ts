/**
 * Runs the full bit-flip sweep (`sweep.ts`), and exits with 1 if a trial fails.
 *
 *   node packages/sim/dist/src/sweep/main.js [--seed 1] [--seeds 2] [--flips 10] [--only TEXT] [--trace]
 *
 * To rerun a failed trial with broker logs, pass its name to `--only`, add `--trace`, and keep the other options.
 */
import { parseArgs } from 'node:util';
import { runSweep, type Trial } from './sweep.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '2' },
    flips: { type: 'string', default: '10' },
    only: { type: 'string' },
    trace: { type: 'boolean', default: false },
  },
});
const [firstSeed, seeds, flipsPerKind] = [Number(values.seed), Number(values.seeds), Number(values.flips)];
if (![firstSeed, seeds, flipsPerKind].every(Number.isSafeInteger))
  throw new RangeError('--seed, --seeds and --flips take integers');

const trials: Trial[] = [];
for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
  const onTrial = ({ name, failure, lines = [] }: Trial): void => {
    if (values.trace) print(lines.join('\n'));
    if (failure !== undefined) print(`FAILED ${name}: ${failure}`);
  };
  for (const trial of await runSweep({ seed, flipsPerKind, only: values.only, onTrial })) trials.push(trial);
}
for (const column of ['kind', 'scenario'] as const) {
  for (const value of new Set(trials.map((trial) => trial[column])))
    print(`${value.padEnd(34)} ${summarize(trials.filter((trial) => trial[column] === value))}`);
}
print(`${'total'.padEnd(34)} ${summarize(trials)}`);
process.exitCode = trials.length === 0 || trials.some(({ failure }) => failure !== undefined) ? 1 : 0;

function summarize(some: readonly Trial[]): string {
  const files = new Set(some.map(({ scenario, path }) => `${scenario} ${path}`));
  const outcomes = [...new Set(some.map(({ outcome }) => outcome))].sort();
  const counts = outcomes.map((outcome) => `${some.filter((trial) => trial.outcome === outcome).length} ${outcome}`);
  return `${some.length} flips in ${files.size} files: ${counts.join(', ')}`;
}

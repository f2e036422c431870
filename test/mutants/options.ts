/**
 * Parses the command line of `npm run mutants`.
 */
import { parseArgs } from 'node:util';

export interface Options {
  /** The names or name substrings of the mutants to run. */
  readonly only: readonly string[];
  /** The size of the sample to run, or undefined to run all selected mutants. */
  readonly sample: number | undefined;
  /** The text that determines the sample. Default: the id of the current commit. */
  readonly sampleKey: string | undefined;
  readonly hunter: 'simulator' | 'tests' | 'build';
  readonly seeds: number;
  /** The maximum number of seeds to try per mutant. */
  readonly tries: number;
  readonly firstSeed: number;
  readonly baselineSeeds: number;
  /** The number of mutants to test in parallel. */
  readonly jobs: number;
  readonly json: string | undefined;
  /** The file that caches the seeds' results without a mutant. */
  readonly baselineFile: string | undefined;
  /** No further mutant is started after this many minutes. */
  readonly minutes: number;
  readonly isListing: boolean;
}

export const usage = `npm run mutants -- [options]
  --only NAME,…       these mutants, or those with such a word in their names
  --sample N          only N of those that name a test, a saved plan or a scenario
  --sample-key TEXT   determines the sample (default: the id of the current commit)
  --with simulator    what hunts them; or tests: the unit tests of the packages; or build: nothing, they must compile
  --seeds 2000        so many seeds for each
  --tries N           of them only those N that suit the mutant best
  --first-seed 1
  --baseline 200      seeds that the tree must pass without a mutant
  --baseline-file F   keep there what they did, and use it while the code is the same
  --jobs 2            mutants at the same time
  --json FILE         the outcome; mutants that it has as killed already are not hunted again
  --minutes 1440      begin no mutant after so long; the rest is left for another run with the same --json
  --list              the catalogue, and nothing else`;

export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string', default: '' },
      sample: { type: 'string' },
      'sample-key': { type: 'string' },
      with: { type: 'string', default: 'simulator' },
      seeds: { type: 'string', default: '2000' },
      tries: { type: 'string' },
      'first-seed': { type: 'string', default: '1' },
      baseline: { type: 'string', default: '200' },
      jobs: { type: 'string', default: '2' },
      json: { type: 'string' },
      'baseline-file': { type: 'string' },
      minutes: { type: 'string', default: '1440' },
      list: { type: 'boolean', default: false },
    },
  });
  const seeds = wholeNumber('seeds', values.seeds);
  return {
    only: values.only.split(',').filter((name) => name !== ''),
    sample: values.sample === undefined ? undefined : wholeNumber('sample', values.sample),
    sampleKey: values['sample-key'],
    hunter: hunterOf(values.with),
    seeds,
    tries: values.tries === undefined ? seeds : wholeNumber('tries', values.tries),
    firstSeed: wholeNumber('first-seed', values['first-seed']),
    baselineSeeds: Math.min(seeds, wholeNumber('baseline', values.baseline)),
    jobs: wholeNumber('jobs', values.jobs),
    json: values.json,
    baselineFile: values['baseline-file'],
    minutes: wholeNumber('minutes', values.minutes),
    isListing: values.list,
  };
}

function hunterOf(text: string): Options['hunter'] {
  if (text === 'simulator' || text === 'tests' || text === 'build') return text;
  throw new RangeError(`--with ${text}: it must be simulator, tests or build`);
}

function wholeNumber(name: string, text: string): number {
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number < 1) throw new RangeError(`--${name} ${text}: it must be a whole number above 0`);
  return number;
}

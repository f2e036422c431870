/**
 * Parses the simulator's command line into a `Command`.
 *
 * Invalid arguments are returned as a value rather than thrown. The program prints the message and exits with code 2.
 */
import { parseArgs } from 'node:util';
import { errorMessageOf } from '@jackdaw/base';
import type { PlanSource } from './plan-file.ts';
import { isProfileName, profiles, type ProfileName } from './profiles.ts';

export interface SingleCommand {
  readonly kind: 'single';
  readonly profile: ProfileName;
  readonly source: PlanSource;
  readonly isTraced: boolean;
  /** The file to which the plan is written. */
  readonly save: string | null;
}

export interface MinimiseCommand {
  readonly kind: 'minimise';
  readonly source: PlanSource;
  /** The file to which the minimized plan is written. */
  readonly save: string | null;
  readonly maxRuns: number;
}

export interface BatchCommand {
  readonly kind: 'batch';
  readonly profile: ProfileName;
  /** Only the seeds whose scenario's name begins with this text are run. */
  readonly scenario: string;
  readonly seeds: number;
  readonly firstSeed: number;
  readonly jobs: number;
  readonly stopsAtFailure: boolean;
  readonly isQuiet: boolean;
  readonly json: string | null;
  /** The file that keeps the batch's progress. */
  readonly resume: string | null;
  /** Every n-th seed is run twice to check determinism. 0 disables the check. */
  readonly checkDeterminism: number;
  /** A seed that uses more CPU time than this counts as hung. */
  readonly seedTimeoutMs: number;
}

export type Command =
  | SingleCommand
  | MinimiseCommand
  | BatchCommand
  | { readonly kind: 'help' }
  | { readonly kind: 'wrong'; readonly message: string };

export const usage = `Usage: npm run sim -- OPTIONS

  --profile NAME           what to simulate: ${Object.keys(profiles).join(', ')} (default cluster)

One run:
  --seed N                 run seed N twice and compare the trace hashes
  --plan FILE              the same with a saved plan
  --trace                  tell the story: virtual ms, who, what
  --minimise               shorten a failing cluster run as long as the same check fails
  --save FILE              write the plan as JSON; with --minimise, the short plan
  --max-runs N             with --minimise: give up shortening after N runs (default 400)

Many runs:
  --seeds N                run N seeds on all cores
  --first-seed S           begin with seed S (default 1)
  --scenario PREFIX        skip the seeds of other scenarios, e.g. delivery or quorum/lone-leader
  --jobs N                 processes (default: one for each core)
  --until-failure          stop at the first failure
  --check-determinism N    run one seed in N twice, 0 for none (default 20)
  --seed-timeout SECONDS   time of the processor after which a seed has hung (default 60; more in other profiles)
  --json FILE              write everything that was found
  --resume FILE            save the progress there, and skip the seeds that it lists as passed
  --quiet                  no progress`;

const optionsOfProgram = {
  help: { type: 'boolean', default: false },
  profile: { type: 'string', default: 'cluster' },
  scenario: { type: 'string', default: '' },
  seed: { type: 'string' },
  plan: { type: 'string' },
  trace: { type: 'boolean', default: false },
  minimise: { type: 'boolean', default: false },
  save: { type: 'string' },
  'max-runs': { type: 'string', default: '400' },
  seeds: { type: 'string' },
  'first-seed': { type: 'string', default: '1' },
  jobs: { type: 'string' },
  'until-failure': { type: 'boolean', default: false },
  'check-determinism': { type: 'string', default: '20' },
  'seed-timeout': { type: 'string' },
  json: { type: 'string' },
  resume: { type: 'string' },
  quiet: { type: 'boolean', default: false },
} as const;

class UsageError extends Error {
  override readonly name = 'WrongArguments';
}

/** Parses the arguments. `cores` is the default for `--jobs`. */
export function readCommand(args: readonly string[], cores: number): Command {
  try {
    return commandOf(args, cores);
  } catch (error) {
    return { kind: 'wrong', message: errorMessageOf(error) };
  }
}

function commandOf(args: readonly string[], cores: number): Command {
  const { values } = parseArgs({ args: [...args], options: optionsOfProgram, allowPositionals: false });
  if (values.help) return { kind: 'help' };
  const { profile, scenario } = values;
  if (!isProfileName(profile)) throw new UsageError(`--profile takes one of ${Object.keys(profiles).join(', ')}, not ${profile}`);
  const { rotation, seedTimeoutSeconds = 60 } = profiles[profile];
  const isBatch = values.seeds !== undefined;
  if ([values.seed, values.plan, values.seeds].filter((value) => value !== undefined).length !== 1) {
    throw new UsageError('give one of --seed, --plan and --seeds');
  }
  if (isBatch) {
    if (values.trace || values.minimise) throw new UsageError('--trace and --minimise take one --seed or --plan');
    if (scenario !== '' && rotation?.scenarios.some(({ name }) => name.startsWith(scenario)) !== true) {
      throw new UsageError(`no scenario of the ${profile} profile begins with ${scenario}`);
    }
    return {
      kind: 'batch',
      profile,
      scenario,
      seeds: countOf('seeds', values.seeds, 1),
      firstSeed: countOf('first-seed', values['first-seed'], 0),
      jobs: values.jobs === undefined ? cores : countOf('jobs', values.jobs, 1),
      stopsAtFailure: values['until-failure'],
      isQuiet: values.quiet,
      json: values.json ?? null,
      resume: values.resume ?? null,
      checkDeterminism: countOf('check-determinism', values['check-determinism'], 0),
      seedTimeoutMs: 1_000 * countOf('seed-timeout', values['seed-timeout'] ?? String(seedTimeoutSeconds), 1),
    };
  }
  if (scenario !== '') throw new UsageError('--scenario takes --seeds');
  const source: PlanSource = values.plan === undefined ? { seed: countOf('seed', values.seed, 0) } : { file: values.plan };
  const save = values.save ?? null;
  if (!values.minimise) return { kind: 'single', profile, source, isTraced: values.trace, save };
  if (profile !== 'cluster') throw new UsageError('--minimise takes the cluster profile');
  return { kind: 'minimise', source, save, maxRuns: countOf('max-runs', values['max-runs'], 1) };
}

function countOf(name: string, text: string | undefined, least: number): number {
  const value = Number(text);
  if (text === undefined || !/^\d+$/.test(text) || !Number.isSafeInteger(value) || value < least || value >= 2 ** 32) {
    throw new UsageError(`--${name} takes a whole number from ${least}, not ${text ?? 'nothing'}`);
  }
  return value;
}

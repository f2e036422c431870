/**
 * The entry point of a batch's worker process. Runs the seeds that the parent sends, and replies with each outcome. If a seed
 * hangs, the parent is responsible for killing the worker.
 */
import { assert } from '@jackdaw/base';
import type { Plan, Profile } from '../profile.ts';
import type { RunResult } from '../run.ts';
import { planOf } from './plan-file.ts';
import { isProfileName, profiles } from './profiles.ts';
import type { Chunk, SeedOutcome } from './seed-outcome.ts';

/** The number of stack frames in a failure report. */
const reportedFrames = 20;
/** The checks whose failures are exceptions, and so need a stack trace. */
const checksWithStacks: ReadonlySet<string> = new Set(['UncaughtError', 'UnexpectedEnd', 'unexpected-answer']);

// Nearly all errors in a run are expected, so skip the cost of capturing stack traces.
Error.stackTraceLimit = 0;

// A rejection ends the process, which the parent reports as a crash of the current seed.
process.on('message', (chunk: Chunk) => void runChunk(chunk));
// The parent has exited or has no more seeds.
process.on('disconnect', () => process.exit(0));

async function runChunk({ seeds, profile: name = 'cluster', planFile }: Chunk): Promise<void> {
  assert(isProfileName(name), 'the parent has checked the name of the profile');
  const profile = profiles[name];
  for (const seed of seeds) {
    const outcome = await outcomeOf(seed, profile, planOf(profile, planFile === undefined ? { seed } : { file: planFile }));
    process.send?.(outcome);
  }
}

async function outcomeOf(seed: number, profile: Profile, plan: Plan): Promise<SeedOutcome> {
  const begin = process.cpuUsage();
  const { failure, hash, events, virtualMs, sometimes } = await run(profile, plan);
  const { user, system } = process.cpuUsage(begin);
  return {
    seed,
    failure: failure === null ? null : { seed, check: failure.check, detail: failure.detail },
    hash,
    events,
    virtualMs,
    cpuMs: (user + system) / 1_000,
    sometimes: [...sometimes],
  };
}

/** Runs a plan. If it fails with an exception, reruns it with stack traces enabled. */
async function run(profile: Profile, plan: Plan): Promise<RunResult> {
  const result = await profile.run(plan);
  if (result.failure === null || !checksWithStacks.has(result.failure.check)) return result;
  Error.stackTraceLimit = reportedFrames;
  const rerun = await profile.run(plan);
  Error.stackTraceLimit = 0;
  return rerun.failure?.check === result.failure.check ? { ...result, failure: rerun.failure } : result;
}

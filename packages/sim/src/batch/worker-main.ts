/**
 * The entry point of a batch's worker process. Runs the seeds that the parent sends, and replies with each outcome. If a seed
 * hangs, the parent is responsible for killing the worker.
 */
import { drawPlan } from '../cluster/draw-plan.ts';
import { runPlan, type RunResult } from '../run.ts';
import type { Chunk, SeedOutcome } from './seed-outcome.ts';

/** The number of stack frames in a failure report. */
const reportedFrames = 20;
/** The checks whose failures are exceptions, and so need a stack trace. */
const checksWithStacks: ReadonlySet<string> = new Set(['UncaughtError', 'UnexpectedEnd', 'unexpected-answer']);

// Nearly all errors in a run are expected, so skip the cost of capturing stack traces.
Error.stackTraceLimit = 0;

process.on('message', (chunk: Chunk) => runNext(chunk.seeds, 0));
// The parent has exited or has no more seeds.
process.on('disconnect', () => process.exit(0));

/** Runs one seed per event-loop turn, so that each outcome is sent promptly. */
function runNext(seeds: readonly number[], at: number): void {
  const seed = seeds[at];
  if (seed === undefined) return;
  setImmediate(() => {
    process.send?.(outcomeOf(seed));
    runNext(seeds, at + 1);
  });
}

function outcomeOf(seed: number): SeedOutcome {
  const begin = process.cpuUsage();
  const { failure, hash, events, virtualMs, sometimes } = runSeed(seed);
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

/** Runs a seed. If it fails with an exception, reruns it with stack traces enabled. */
function runSeed(seed: number): RunResult {
  const result = runPlan(drawPlan(seed));
  if (result.failure === null || !checksWithStacks.has(result.failure.check)) return result;
  Error.stackTraceLimit = reportedFrames;
  const rerun = runPlan(drawPlan(seed));
  Error.stackTraceLimit = 0;
  return rerun.failure?.check === result.failure.check ? { ...result, failure: rerun.failure } : result;
}

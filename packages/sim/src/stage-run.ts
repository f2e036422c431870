/**
 * Executes one run of the mirror, tier or backup profile, whose steps are an asynchronous script rather than timed faults.
 */
import { CheckFailure } from './checks/check.ts';
import type { RunFailure, RunResult } from './run.ts';
import type { World } from './world/world.ts';

/** The nodes and clients on which a script runs. */
export interface ScriptStage {
  readonly world: World;
  /** The first failed check, uncaught error or broker exit. */
  readonly failure: Error | null;
  startAll(): void;
  spawn(work: () => Promise<void>): void;
  fail(error: unknown): void;
  close(): void;
}

/** `reach` counts a coverage point. */
export type Script = (reach: (point: string) => void) => Promise<void>;

const maxRunMs = 1_800_000;

/**
 * Starts the stage's nodes, and runs the script to its end or its first failure. Must be called from a callback of Node's event
 * loop, never from a promise continuation.
 */
export function runScript(seed: number, stage: ScriptStage, script: Script): RunResult {
  const { loop } = stage.world;
  const onRejection = (reason: unknown): void => {
    if (loop.current?.isDead !== true) stage.fail(reason);
  };
  const sometimes = new Map<string, number>();
  const outcome = { isComplete: false };
  process.on('unhandledRejection', onRejection);
  try {
    stage.startAll();
    stage.spawn(async () => {
      await script((point) => void sometimes.set(point, (sometimes.get(point) ?? 0) + 1));
      outcome.isComplete = true;
    });
    loop.run(maxRunMs, () => outcome.isComplete || stage.failure !== null);
  } finally {
    loop.onSettled = null;
    stage.close();
    process.off('unhandledRejection', onRejection);
  }
  const error = stage.failure ?? (outcome.isComplete ? null : new CheckFailure('Convergence', 'the run does not end'));
  const failure = error === null ? null : failureOf(error, loop.trace.lastLines);
  return { seed, failure, hash: loop.trace.hash, events: loop.executed, virtualMs: loop.nowMs, sometimes, counts: null };
}

function failureOf(error: Error, lastLines: readonly string[]): RunFailure {
  if (error instanceof CheckFailure) return { check: error.check, detail: error.message, lastLines };
  return { check: 'UncaughtError', detail: error.stack ?? error.message, lastLines };
}

/**
 * Starts a simulation run from a callback of Node's event loop. A run drains the microtask queue itself, so it cannot be
 * started from a promise callback.
 */
import type { RunPlan } from '../cluster/plan.ts';
import { runPlan, type RunOptions, type RunResult } from '../run.ts';

/** Runs a plan in a new event-loop turn. */
export function runInTurn(plan: RunPlan, options: RunOptions = {}): Promise<RunResult> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        resolve(runPlan(plan, options));
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
  });
}

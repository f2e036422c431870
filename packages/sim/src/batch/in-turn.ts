/**
 * Runs a cluster plan from asynchronous code.
 */
import type { RunPlan } from '../cluster/plan.ts';
import { inOwnTurn } from '../kernel/own-turn.ts';
import { runPlan, type RunOptions, type RunResult } from '../run.ts';

export function runInTurn(plan: RunPlan, options: RunOptions = {}): Promise<RunResult> {
  return inOwnTurn(() => runPlan(plan, options));
}

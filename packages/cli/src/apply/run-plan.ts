/** Carries out a plan. It stops after the first batch that fails, because later steps may depend on it. */
import { describeFailure, type Failure } from '../failure.ts';
import type { Plan, Step } from './plan.ts';
import { isOutage } from './problems.ts';

export interface StepResult {
  readonly step: Step;
  /** `unknown` means that the request got no response, so the change may have been made. */
  readonly status: 'planned' | 'done' | 'failed' | 'unknown' | 'skipped';
  readonly failure?: Failure;
}

export async function runPlan({ batches }: Plan, signal: AbortSignal): Promise<StepResult[]> {
  const results: StepResult[] = [];
  let hasFailed = false;
  for (const { steps, run } of batches) {
    if (hasFailed || signal.aborted) {
      for (const step of steps) results.push({ step, status: 'skipped' });
      continue;
    }
    const errors = await run().catch((error: unknown) => steps.map(() => error));
    for (const [i, step] of steps.entries()) {
      const error = errors[i];
      if (error === undefined) results.push({ step, status: 'done' });
      else results.push({ step, status: isOutage(error) ? 'unknown' : 'failed', failure: describeFailure(error) });
      hasFailed ||= error !== undefined;
    }
  }
  return results;
}

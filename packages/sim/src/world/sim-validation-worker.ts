/**
 * A simulated validation thread. It runs each job on the simulator's own thread after a random delay, and sometimes fails.
 */
import type { Prng, Scheduler } from '@jackdaw/base';
import { runValidationJob, type ValidationWorker, type ValidationWorkerListener } from '@jackdaw/broker';

const failureChance = 0.01;
const stallChance = 0.05;

export function startSimValidationWorker(scheduler: Scheduler, prng: Prng, listener: ValidationWorkerListener): ValidationWorker {
  const steps: (() => void)[] = [];
  let isTerminated = false;
  const runNext = (): void => {
    scheduler.setTimer(prng.below(prng.chance(stallChance) ? 500 : 3), () => {
      if (isTerminated) return;
      if (prng.chance(failureChance)) return listener.onError(new Error('simulated failure'));
      // Remove the step only after it has run. It may queue further jobs, and `enqueue` would start a second loop if the queue
      // looked empty.
      steps[0]?.();
      steps.shift();
      if (steps.length > 0) runNext();
    });
  };
  const enqueue = (step: () => void): void => {
    if (steps.push(step) === 1) runNext();
  };
  enqueue(() => listener.onReady());
  return {
    post: (job) => enqueue(() => listener.onResults(runValidationJob(job))),
    terminate: () => void (isTerminated = true),
  };
}

/**
 * Helpers for running long computations in steps. Planning for 100,000 partitions takes half a second of CPU, during which the
 * controller must keep serving requests.
 */

/** An incremental computation. Each `next` runs one step, and the last returns the result. */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** Runs all steps synchronously and returns the result. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The number of partitions processed per step. */
const partitionsInPart = 500;

/** Counts processed partitions to decide when to yield. */
export class StepMeter {
  #partitions = 0;

  /** Adds to the partition count, and returns whether it is time to yield. */
  isDone(partitions: number): boolean {
    this.#partitions += partitions;
    if (this.#partitions < partitionsInPart) return false;
    this.#partitions = 0;
    return true;
  }
}

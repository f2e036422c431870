/**
 * A fair queue for tasks that can block the event loop for a long time. After a long task, the next one waits half as long. A
 * request takes many turns of the loop, and would otherwise wait for one such task in each of them.
 */
import type { Clock, Timers } from '@jackdaw/base';
import { sleep } from './sleep.ts';
import { FairTaskQueue } from './task-queue.ts';

/** Shorter tasks run back to back. */
const longTaskMs = 100;
const maxDelayMs = 1_000;

export class PacedQueue {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #whenReady: (() => Promise<void>) | undefined;
  readonly #queue = new FairTaskQueue();
  #notBeforeMs = -Infinity;

  /** Each task also waits for `whenReady`. */
  constructor(clock: Clock, timers: Timers, whenReady?: () => Promise<void>) {
    this.#whenReady = whenReady;
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Runs one task at a time, round-robin by owner. */
  run<T>(owner: string, task: () => Promise<T>): Promise<T> {
    return this.#queue.run(owner, async () => {
      const delayMs = this.#notBeforeMs - this.#clock.monotonicMs();
      if (delayMs > 0) await sleep(this.#timers, Math.ceil(delayMs));
      if (this.#whenReady !== undefined) await this.#whenReady();
      const startMs = this.#clock.monotonicMs();
      try {
        return await task();
      } finally {
        const endMs = this.#clock.monotonicMs();
        if (endMs - startMs >= longTaskMs) this.#notBeforeMs = endMs + Math.min(maxDelayMs, (endMs - startMs) / 2);
      }
    });
  }
}

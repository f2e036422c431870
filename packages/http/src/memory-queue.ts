/**
 * A queue of requests that are waiting for memory. Each request occupies a connection, so the connection limits also limit the
 * length of the queue.
 */
import { setRepeating, type Timer, type Timers } from '@jackdaw/base';

interface Waiter {
  readonly isDone: () => boolean;
  readonly settle: (isDone: boolean) => void;
}

const retryMs = 10;

export class MemoryQueue {
  readonly #timers: Timers;
  readonly #maxWaitMs: number;
  /** The waiting requests, oldest first. */
  readonly #waiters = new Set<Waiter>();
  #timer: Timer | null = null;

  constructor(timers: Timers, maxWaitMs: number) {
    this.#timers = timers;
    this.#maxWaitMs = maxWaitMs;
  }

  /** Calls `isDone` repeatedly until it returns true. Resolves with false if that has not happened by the deadline. */
  wait(isDone: () => boolean): Promise<boolean> {
    this.#timer ??= setRepeating(this.#timers, retryMs, () => this.#retry());
    return new Promise((resolve) => {
      const deadline = this.#timers.setTimer(this.#maxWaitMs, () => settle(isDone()));
      const settle = (result: boolean): void => {
        deadline.cancel();
        this.#waiters.delete(waiter);
        resolve(result);
      };
      const waiter: Waiter = { isDone, settle };
      this.#waiters.add(waiter);
    });
  }

  #retry(): void {
    for (const { isDone, settle } of this.#waiters) if (isDone()) settle(true);
    if (this.#waiters.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }
}

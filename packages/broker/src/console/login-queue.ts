/**
 * Limits the password and token checks in progress on an HTTP port. A failed check keeps its slot during the failure delay, so
 * this also limits the rate of guesses. Sources take turns, so that a flood of bad logins does not lock other clients out.
 */
import { RoundRobinQueue } from '@jackdaw/base';
import { unavailable } from '@jackdaw/http';

const maxChecks = 8;
const maxWaiting = 200;

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class LoginQueue {
  readonly #waiting = new RoundRobinQueue<string, Waiter>();
  #running = 0;

  /** `source` is usually the client's address. Rejects with status 503 if the queue is full and this source has the most. */
  async run<T>(source: string, check: () => Promise<T>): Promise<T> {
    if (this.#running < maxChecks) this.#running++;
    else await new Promise<void>((resolve, reject) => this.#enqueue(source, { resolve, reject }));
    try {
      return await check();
    } finally {
      const next = this.#waiting.shift();
      // The slot passes directly to the next waiter.
      if (next === undefined) this.#running--;
      else next.resolve();
    }
  }

  #enqueue(source: string, waiter: Waiter): void {
    const waiting = this.#waiting;
    waiting.push(source, waiter);
    if (waiting.size <= maxWaiting) return;
    const largest = waiting.keys().reduce((most, key) => (waiting.sizeOf(key) > waiting.sizeOf(most) ? key : most), source);
    waiting.pop(largest)?.reject(unavailable(`more than ${maxWaiting} password or token checks are queued; try again`));
  }
}

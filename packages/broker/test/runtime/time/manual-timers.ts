/** Timers on a manual clock. Advancing the clock fires each timer at its due time. */
import { ManualClock, type Timer, type Timers } from '@jackdaw/base';

export class ManualTimers implements Timers {
  readonly clock = new ManualClock();
  /** The number of timers that have fired. */
  fired = 0;
  readonly #pending = new Map<Timer, { readonly atMs: number; readonly callback: () => void }>();

  get open(): number {
    return this.#pending.size;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const timer = { cancel: () => void this.#pending.delete(timer) };
    this.#pending.set(timer, { atMs: this.clock.monotonicMs() + delayMs, callback });
    return timer;
  }

  pass(ms: number): void {
    const endMs = this.clock.monotonicMs() + ms;
    for (;;) {
      const [first] = [...this.#pending].toSorted((a, b) => a[1].atMs - b[1].atMs);
      if (first === undefined || first[1].atMs > endMs) break;
      this.#pending.delete(first[0]);
      this.clock.advance(Math.max(0, first[1].atMs - this.clock.monotonicMs()));
      this.fired++;
      first[1].callback();
    }
    this.clock.advance(endMs - this.clock.monotonicMs());
  }
}

/** The fetches that wait for records of one share partition. */
import type { Timer, Timers } from '@jackdaw/base';

/** How long available records are reserved for the one waiting member that was notified of them. */
const offerMs = 10;

export class WaitingFetches {
  /** Incremented whenever the fetches are woken. */
  changes = 0;
  readonly #timers: Timers;
  readonly #listeners = new Set<() => void>();
  #offerTimer: Timer | null = null;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** True while one member has been notified of records, and has not fetched them yet. */
  get hasOpenOffer(): boolean {
    return this.#offerTimer !== null;
  }

  /** Registers a listener that is called whenever more records may be available. */
  listen(listener: () => void): void {
    this.#listeners.add(listener);
  }

  unlisten(listener: () => void): void {
    this.#listeners.delete(listener);
  }

  wake(): void {
    this.changes++;
    for (const listener of [...this.#listeners]) listener();
  }

  openOffer(): void {
    this.#offerTimer = this.#timers.setTimer(offerMs, () => this.endOffer());
  }

  endOffer(): void {
    if (this.#offerTimer === null) return;
    this.#offerTimer.cancel();
    this.#offerTimer = null;
    this.wake();
  }

  close(): void {
    this.#offerTimer?.cancel();
  }
}

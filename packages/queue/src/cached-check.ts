/** A lookup that must succeed before jobs are sent. It is repeated now and then, in case a topic has been replaced. */
import type { Clock } from '@jackdaw/base';
import { queueSettingsMaxAgeMs } from '@jackdaw/client';

export class CachedCheck<T> {
  readonly #clock: Clock;
  readonly #check: () => Promise<T>;
  #result: Promise<T> | undefined;
  #recheckAtMs = 0;

  /** `check` throws if jobs cannot be sent. */
  constructor(clock: Clock, check: () => Promise<T>) {
    this.#clock = clock;
    this.#check = check;
  }

  /** Makes the next call look again. */
  expire(): void {
    this.#result = undefined;
  }

  /** Concurrent callers share one lookup. A failure is not cached. */
  get(): Promise<T> {
    if (this.#result !== undefined && this.#clock.monotonicMs() < this.#recheckAtMs) return this.#result;
    // An update relies on this age, so it counts from the request, however late the response comes.
    const expiryMs = this.#clock.monotonicMs() + queueSettingsMaxAgeMs;
    this.#recheckAtMs = Infinity;
    this.#result = this.#check();
    this.#result.then(
      () => (this.#recheckAtMs = expiryMs),
      () => (this.#recheckAtMs = 0),
    );
    return this.#result;
  }
}

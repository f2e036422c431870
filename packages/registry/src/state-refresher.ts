/**
 * Bounds the age of the cached state that serves lookups by id, because another broker may permanently delete a schema.
 *
 * Lookups drive the refreshes, so an idle registry does no work. Under steady traffic a refresh finishes in the background before
 * the state expires. If the topic is unavailable, lookups use the expired state, so that producers and consumers keep working.
 */
import type { RegistryHost } from './host.ts';
import type { SchemaLog } from './schema-log.ts';

const refreshAfterMs = 500;
const maxAgeMs = 1_000;
/** How long after the start of a refresh lookups stop waiting for it. */
const refreshTimeoutMs = 2_000;

export class StateRefresher {
  readonly #host: Pick<RegistryHost, 'clock' | 'timers'>;
  readonly #log: SchemaLog;
  #isRefreshing = false;
  /** Resolves when the current refresh ends or times out. Null if lookups should not wait. */
  #waiting: Promise<void> | null = null;
  #failedAtMs = -Infinity;

  constructor(host: Pick<RegistryHost, 'clock' | 'timers'>, log: SchemaLog) {
    this.#host = host;
    this.#log = log;
  }

  /** Returns a promise to await before using the cached state, or null if it can be used now. The promise never rejects. */
  whenFresh(): Promise<void> | null {
    const { syncedAtMs } = this.#log;
    // Until the first load there is no cached state, and the lookup reads the topic itself.
    if (syncedAtMs === null) return null;
    const ageMs = this.#host.clock.monotonicMs() - syncedAtMs;
    if (ageMs >= refreshAfterMs) this.refresh();
    return ageMs >= maxAgeMs ? this.#waiting : null;
  }

  /** Starts catching up with the topic, unless a refresh is in progress. */
  refresh(): void {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    const { clock, timers } = this.#host;
    const done = this.#log
      .read(() => undefined)
      .catch(() => void (this.#failedAtMs = clock.monotonicMs()))
      .finally(() => void (this.#isRefreshing = false));
    // During an outage, only the first attempt delays lookups.
    if (clock.monotonicMs() - this.#failedAtMs < maxAgeMs) return;
    const waiting = new Promise<void>((resolve) => {
      const stopWaiting = (): void => {
        timer.cancel();
        if (this.#waiting === waiting) this.#waiting = null;
        resolve();
      };
      const timer = timers.setTimer(refreshTimeoutMs, stopWaiting);
      void done.then(stopWaiting);
    });
    this.#waiting = waiting;
  }
}

/**
 * Clock and timer interfaces. They are injected so that the simulator can control time.
 *
 * Sessions, leases, retention and timeouts use only `monotonicMs`. The wall clock is for record timestamps and log lines,
 * because no decision may depend on a clock that can jump (B19).
 */

export interface Clock {
  /** Milliseconds since an arbitrary origin. Never decreases, and may be fractional. */
  monotonicMs(): number;
  /** Whole milliseconds since the Unix epoch. May jump in either direction. */
  wallMs(): number;
}

/** A pending timer. Cancelling it after it has fired has no effect. */
export interface Timer {
  cancel(): void;
}

export interface Timers {
  /** Calls `callback` once, after at least `delayMs` milliseconds. */
  setTimer(delayMs: number, callback: () => void): Timer;
}

/** The event loop as broker code sees it. The simulator implements it to run many nodes on one virtual event loop. */
export interface Scheduler extends Timers {
  /** Calls `callback` after the current turn's I/O events have been handled, like `setImmediate`. */
  defer(callback: () => void): void;
}

/** Calls `callback` every `intervalMs` milliseconds until cancelled. Missed intervals are skipped. */
export function setRepeating(timers: Timers, intervalMs: number, callback: () => void): Timer {
  const fire = (): void => {
    timer = timers.setTimer(intervalMs, fire);
    callback();
  };
  let timer = timers.setTimer(intervalMs, fire);
  return { cancel: () => timer.cancel() };
}

/** The longest delay of a JavaScript timer, almost 25 days. A timer with a longer one fires at once. */
export const maxTimerMs = 2 ** 31 - 1;

/** Waits for more than `maxTimerMs`, in several steps. */
export function setLongTimer(timers: Timers, delayMs: number, callback: () => void): Timer {
  let timer = timers.setTimer(maxTimerMs, () => {
    timer = timers.setTimer(delayMs - maxTimerMs, callback);
  });
  return { cancel: () => timer.cancel() };
}

/** A clock for tests and the simulator that moves only when `advance` is called. */
export class ManualClock implements Clock {
  #nowMs: number;
  readonly #wallOffsetMs: number;

  constructor(startMs = 0, wallOffsetMs = 1_700_000_000_000) {
    this.#nowMs = startMs;
    this.#wallOffsetMs = wallOffsetMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return Math.floor(this.#nowMs + this.#wallOffsetMs);
  }

  advance(deltaMs: number): void {
    this.#nowMs += deltaMs;
  }
}

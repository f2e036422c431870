/**
 * Limits bursts of similar log lines. One event can cause thousands: fencing a broker changes every one of its partitions.
 *
 * The first few lines of each kind per second are logged normally, and the rest at debug level. A summary line gives their
 * count at the end of the second.
 */
import type { Clock, Timer, Timers } from '@jackdaw/base';

const windowMs = 1_000;
const linesInWindow = 10;

type Level = 'info' | 'warn';

export interface BurstLogger {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  debug(fields: object, message: string): void;
}

interface Window {
  beganMs: number;
  logged: number;
  suppressed: number;
}

export class LineBursts {
  readonly #logger: BurstLogger;
  readonly #clock: Clock;
  readonly #timers: Timers;
  /** The current window for each message. Messages are constants, so the map stays small. */
  readonly #windows = new Map<string, Window>();
  /** The pending timers, with the functions that log their windows' summaries. */
  readonly #summaries = new Map<Timer, () => void>();

  constructor(logger: BurstLogger, platform: { readonly clock: Clock; readonly timers: Timers }) {
    this.#logger = logger;
    this.#clock = platform.clock;
    this.#timers = platform.timers;
  }

  log(level: Level, fields: object, message: string): void {
    const nowMs = this.#clock.monotonicMs();
    let window = this.#windows.get(message);
    if (window === undefined || nowMs - window.beganMs >= windowMs) {
      window = { beganMs: nowMs, logged: 0, suppressed: 0 };
      this.#windows.set(message, window);
    }
    if (window.logged < linesInWindow) {
      window.logged++;
      this.#logger[level](fields, message);
      return;
    }
    this.#logger.debug(fields, message);
    if (window.suppressed++ === 0) this.#summariseLater(window, level, message);
  }

  /** Logs the pending summaries and cancels their timers. Called at shutdown. */
  end(): void {
    for (const [timer, summarise] of this.#summaries) {
      timer.cancel();
      summarise();
    }
  }

  #summariseLater(window: Window, level: Level, message: string): void {
    const summarise = (): void => {
      this.#summaries.delete(timer);
      this.#logger[level](
        { more: window.suppressed },
        `${message}: further occurrences in the same second were logged at debug level`,
      );
    };
    const timer = this.#timers.setTimer(window.beganMs + windowMs - this.#clock.monotonicMs(), summarise);
    this.#summaries.set(timer, summarise);
  }
}

/** Polls for a condition in real time, with a timeout. */
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';

export interface UntilOptions {
  /** Defaults to 30 seconds. */
  readonly timeoutMs?: number;
  /** The delay between checks. Defaults to 50 ms, and 0 checks in every event-loop turn. */
  readonly intervalMs?: number;
  /** Whether to check again after an error other than a {@link HopelessError}. By default, any error ends the wait. */
  readonly shouldRetryErrors?: boolean;
  /** Describes the current state for the timeout error. By default, that error shows the outcome of the last check. */
  readonly lastSeen?: () => string;
}

/** Returns `false` or `undefined` while the condition does not hold. */
type Check<T> = () => T | false | undefined | Promise<T | false | undefined>;

export class WaitTimeoutError extends Error {
  override readonly name = 'WaitTimeoutError';
}

/** Thrown by a check to end a wait that retries errors, because it can no longer succeed. */
export class HopelessError extends Error {
  override readonly name = 'HopelessError';
}

/** Returns the first result of `check` other than `false` and `undefined`. The timeout does not interrupt a running check. */
export async function until<T>(what: string, check: Check<T>, options: UntilOptions = {}): Promise<T> {
  const { timeoutMs = 30_000, intervalMs = 50, shouldRetryErrors = false, lastSeen } = options;
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    let outcome: unknown;
    try {
      const result = await check();
      if (result !== false && result !== undefined) return result;
      outcome = result;
    } catch (error) {
      if (!shouldRetryErrors || error instanceof HopelessError) throw error;
      outcome = error;
    }
    if (performance.now() > deadlineMs) {
      const message = `waited ${timeoutMs} ms for: ${what}; last seen: ${lastSeen?.() ?? String(outcome)}`;
      throw new WaitTimeoutError(message, outcome instanceof Error ? { cause: outcome } : {});
    }
    await (intervalMs === 0 ? nextTurn() : sleep(intervalMs));
  }
}

/** Returns {@link until} with other defaults, for a file whose waits share their options. */
export function untilWith(defaults: UntilOptions): typeof until {
  return (what, check, options) => until(what, check, { ...defaults, ...options });
}

/** {@link until} for checks that throw while the condition does not hold, such as requests to a broker that is starting. */
export const retryUntil = untilWith({ shouldRetryErrors: true });

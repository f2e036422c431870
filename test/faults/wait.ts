/**
 * Polls for a condition that depends on other processes, with a timeout.
 */
import { setTimeout as sleep } from 'node:timers/promises';

const pollIntervalMs = 50;

/** Thrown by a condition to abort the wait, because it can no longer succeed. */
export class HopelessError extends Error {
  override readonly name = 'HopelessError';
}

/**
 * Polls until the callback returns something other than undefined. Errors are retried, except for a {@link HopelessError}, and
 * the last one becomes the cause of the timeout error.
 */
export async function waitFor<T>(what: string, check: () => Promise<T | undefined>, timeoutMs: number): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  let cause: unknown;
  while (performance.now() < deadlineMs) {
    try {
      const result = await check();
      if (result !== undefined) return result;
      cause = undefined;
    } catch (error) {
      if (error instanceof HopelessError) throw error;
      cause = error;
    }
    await sleep(pollIntervalMs);
  }
  const last = cause instanceof Error ? `; last: ${cause.message}` : '';
  throw new Error(`${what}: not within ${timeoutMs} ms${last}`, { cause });
}

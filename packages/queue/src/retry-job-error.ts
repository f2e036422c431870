/** The error with which a handler chooses when its job is retried. */
import { parseDuration } from '@jackdaw/base';
import { shown } from './check-arguments.ts';

export interface RetryJobOptions extends ErrorOptions {
  /** The wait before the next attempt: milliseconds, or a duration such as `'30s'`. It replaces the backoff. */
  readonly delay: number | string;
}

/** Fails this attempt, like any other error, and sets the time of the next one. */
export class RetryJobError extends Error {
  override readonly name = 'RetryJobError';
  readonly delayMs: number;

  constructor(message: string, options: RetryJobOptions) {
    super(message, options);
    const delay: unknown = (options as RetryJobOptions | undefined)?.delay;
    const isMs = typeof delay === 'number' && delay >= 0 && delay <= Number.MAX_SAFE_INTEGER;
    const parsed = typeof delay === 'string' ? parseDuration(delay) : "use 0 or more milliseconds, or a duration such as '10m'";
    if (isMs) this.delayMs = Math.ceil(delay);
    else if (typeof parsed === 'number') this.delayMs = parsed;
    else throw new RangeError(`The retry delay ${shown(delay)} is not valid: ${parsed}.`);
  }
}

/** The error with which a handler chooses when its job is retried. */
import { shareAcrossCopies } from '@jackdaw/base';
import { toDurationMs } from '@jackdaw/client';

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
    this.delayMs = toDurationMs((options as RetryJobOptions | undefined)?.delay, 'retry delay');
  }
}

shareAcrossCopies(RetryJobError, 'RetryJobError');

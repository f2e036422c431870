/** The error with which a handler puts its job back for later. */
import { shareAcrossCopies } from '@jackdaw/base';
import { toDurationMs } from '@jackdaw/client';
import type { RetryJobOptions } from './retry-job-error.ts';

/** Runs the job again after a delay, without using an attempt. It is not a failure, so `onError` is not called. */
export class PostponeJobError extends Error {
  override readonly name = 'PostponeJobError';
  readonly delayMs: number;

  constructor(message: string, options: RetryJobOptions) {
    super(message, options);
    this.delayMs = toDurationMs((options as RetryJobOptions | undefined)?.delay, 'delay');
  }
}

shareAcrossCopies(PostponeJobError, 'PostponeJobError');

/** The error with which a handler gives up on a job. */
import { shareAcrossCopies } from '@jackdaw/base';

/** Throw this from a handler to move the job to the dead-letter topic without further attempts. */
export class RejectJobError extends Error {
  override readonly name: string = 'RejectJobError';
}

shareAcrossCopies(RejectJobError, 'RejectJobError');

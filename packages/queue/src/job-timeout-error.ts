/** The error with which an attempt fails when it exceeds its timeout. */
import { shareAcrossCopies } from '@jackdaw/base';

/** The reason of the job's aborted signal, and the error that `onError` receives. */
export class JobTimeoutError extends Error {
  override readonly name = 'JobTimeoutError';
}

shareAcrossCopies(JobTimeoutError, 'JobTimeoutError');

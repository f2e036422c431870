/** The error with which a handler gives up on a job. */

/** Throw this from a handler to move the job to the dead-letter topic without further attempts. */
export class RejectJobError extends Error {
  override readonly name: string = 'RejectJobError';
}

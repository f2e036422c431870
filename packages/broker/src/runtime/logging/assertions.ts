/** Keeps a failed assertion from being handled like a disk, network or data error. */
import { InvariantError } from '@jackdaw/base';

/**
 * A background task calls this before it logs, retries or ignores an error. A failed assertion then becomes an unhandled
 * rejection, which ends the process.
 */
export function rethrowIfAssertion(error: unknown): void {
  if (error instanceof InvariantError) throw error;
}

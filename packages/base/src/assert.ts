/**
 * Assertions that stay enabled in production.
 *
 * A failed assertion is a bug, never a mistake by a peer or a user. It crashes the process, because continuing could
 * acknowledge or serve wrong data.
 */

/** A violated invariant. Only the process's top-level error handler catches it. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/**
 * Throws {@link InvariantError} unless `condition` holds. On hot paths, pass the offending value as `detail`: it is appended to
 * the message only on failure, whereas building a string on every call costs ten times as much as the check.
 */
export function assert(condition: unknown, message: string, detail?: string | number): asserts condition {
  if (!condition) throw new InvariantError(detail === undefined ? message : `${message}: ${detail}`);
}

/** For the `default` branch of an exhaustive switch. A missing case is a compile error, and throws at run time. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable: ${String(value)}`);
}

/** Returns `value`, or throws {@link InvariantError} if it is null or undefined. */
export function expectDefined<T>(value: T | null | undefined, message: string): T {
  if (value === undefined || value === null) throw new InvariantError(message);
  return value;
}

/**
 * A background task calls this before it logs, retries or ignores an error. A failed assertion then becomes an unhandled
 * rejection, which ends the process.
 */
export function rethrowIfAssertion(error: unknown): void {
  if (error instanceof InvariantError) throw error;
}

/**
 * A user-facing error that prevents a benchmark from running, with a hint on how to fix it.
 */

export class BenchError extends Error {
  override readonly name = 'BenchError';
  /** A suggested fix, or an empty string if there is none. */
  readonly hint: string;

  constructor(message: string, hint = '', options: ErrorOptions = {}) {
    super(message, options);
    this.hint = hint;
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

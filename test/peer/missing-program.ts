/**
 * A user-facing error for a program or library that is not installed, with a hint on how to get it.
 */

export class MissingProgramError extends Error {
  override readonly name = 'MissingProgramError';
  /** How to install what is missing. */
  readonly hint: string;

  constructor(message: string, hint: string) {
    super(message);
    this.hint = hint;
  }
}

/** The error for an invalid filter expression. Its message has the position, the problem and a remedy. */
export class ExpressionError extends Error {
  override readonly name = 'ExpressionError';
  /** Counted from 0. The message counts from 1. */
  readonly position: number;

  constructor(position: number, problem: string, remedy: string) {
    super(`invalid expression at character ${position + 1}: ${problem}; ${remedy}`);
    this.position = position;
  }
}

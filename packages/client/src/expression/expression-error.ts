/** The error for an invalid filter expression. Its message has the position, the problem and a remedy. */
export class ExpressionError extends Error {
  override readonly name = 'ExpressionError';
  /** The 0-based position of the problem in the expression. The error message shows it 1-based. */
  readonly position: number;

  constructor(position: number, problem: string, remedy: string) {
    super(`invalid expression at character ${position + 1}: ${problem}; ${remedy}`);
    this.position = position;
  }
}

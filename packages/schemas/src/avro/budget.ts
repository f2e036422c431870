/**
 * How much work one schema, or one comparison, may cause. A short text can describe a schema whose parts multiply, or one that
 * is deeper than the stack.
 */
import { InvalidSchemaError } from '../invalid-schema-error.ts';

/** No schema of a megabyte needs as many, unless it was made to. A step takes about a microsecond. */
const maxSteps = 500_000;
const maxLevels = 500;

export class BudgetExceededError extends InvalidSchemaError {}

export class Budget {
  readonly #work: string;
  readonly #steps: number;
  #spent = 0;
  #level = 0;

  /** `work` begins the sentence of the error. */
  constructor(work: string, steps = maxSteps) {
    this.#work = work;
    this.#steps = steps;
  }

  /** Each call needs its {@link leave}, but for what ends by an error. */
  enter(): void {
    this.spend(1);
    if (++this.#level > maxLevels) throw new BudgetExceededError(`${this.#work} goes deeper than ${maxLevels} levels`);
  }

  leave(): void {
    this.#level--;
  }

  spend(steps: number): void {
    this.#spent += steps;
    if (this.#spent > this.#steps) throw new BudgetExceededError(`${this.#work} takes more than ${this.#steps} steps`);
  }
}

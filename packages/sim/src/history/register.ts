/**
 * Tracks the possible values of a single-writer register when some writes have unknown outcomes.
 *
 * Such a write may take effect at any time, even after later acknowledged writes, so its value stays possible. `unknownValue`
 * matches any value except `noValue`.
 */

/** Stands for a value that the writer cannot know in advance, such as a new topic's id. */
export const unknownValue = '?';
export const noValue = 'none';

export class Register {
  /** The last acknowledged value. */
  #settled: string;
  readonly #open: string[] = [];

  constructor(initial: string) {
    this.#settled = initial;
  }

  invoke(value: string): void {
    this.#open.push(value);
  }

  /**
   * Records that a write of `value` succeeded. The write may have been registered with a placeholder, if its value was not
   * known when it started.
   */
  ok(value: string): void {
    this.fail(this.#open.includes(value) ? value : unknownValue);
    this.#settled = value;
  }

  /** Records that the write of `value` definitely failed. */
  fail(value: string): void {
    const at = this.#open.lastIndexOf(value);
    if (at >= 0) this.#open.splice(at, 1);
  }

  get possible(): readonly string[] {
    return [...new Set([this.#settled, ...this.#open])];
  }

  allows(value: string): boolean {
    const { possible } = this;
    return possible.includes(value) || (value !== noValue && possible.includes(unknownValue));
  }
}

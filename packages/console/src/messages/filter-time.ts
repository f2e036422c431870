/**
 * Limits how long one scan applies its filter. All users share the scanning thread, and a record's size says little about the
 * time to decode and match it. A scan that runs out of time reports where the next one continues.
 */

const maxFilterMs = 200;

export class FilterTime {
  readonly #nowMs: () => number;
  #deadlineMs: number | null = null;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get isOver(): boolean {
    return this.#deadlineMs !== null && this.#nowMs() >= this.#deadlineMs;
  }

  /**
   * Whether the scan has time to examine another record. The time limit starts at the first call, so every scan examines at least
   * one record, however long its batch took to decompress.
   */
  mayExamine(): boolean {
    if (this.#deadlineMs !== null) return !this.isOver;
    this.#deadlineMs = this.#nowMs() + maxFilterMs;
    return true;
  }
}

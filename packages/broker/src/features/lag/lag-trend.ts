/** Measures how fast a group's lag has changed over the last one to two minutes. */

export interface Trend {
  /** The change of the lag, in records per second. */
  readonly growthRate: number;
  readonly consumeRate: number;
  readonly trendWindowMs: number;
}

interface Sample {
  readonly atMs: number;
  readonly lagRecords: number;
  /** The records that the group has finished since the first sample. */
  readonly consumed: number;
}

const halfWindowMs = 60_000;
const minWindowMs = 5_000;

export const unknownTrend: Trend = { growthRate: Number.NaN, consumeRate: Number.NaN, trendWindowMs: Number.NaN };

export class LagTrend {
  /** The start of the window. `#next` replaces it when that is a minute old. */
  #first: Sample | null = null;
  #next: Sample | null = null;
  #last: Sample | null = null;

  /** `atMs` is monotonic, and `consumed` counts the records since the previous sample. An unknown lag restarts the window. */
  add(atMs: number, lagRecords: number, consumed: number): void {
    if (Number.isNaN(lagRecords)) {
      this.#first = this.#next = this.#last = null;
      return;
    }
    this.#last = { atMs, lagRecords, consumed: (this.#last?.consumed ?? 0) + consumed };
    if (this.#next !== null && atMs - this.#next.atMs < halfWindowMs) return;
    this.#first = this.#next ?? this.#last;
    this.#next = this.#last;
  }

  get trend(): Trend {
    const [first, last] = [this.#first, this.#last];
    if (first === null || last === null || last.atMs - first.atMs < minWindowMs) return unknownTrend;
    const trendWindowMs = last.atMs - first.atMs;
    return {
      growthRate: ((last.lagRecords - first.lagRecords) * 1_000) / trendWindowMs,
      consumeRate: ((last.consumed - first.consumed) * 1_000) / trendWindowMs,
      trendWindowMs,
    };
  }
}

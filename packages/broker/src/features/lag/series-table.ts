/**
 * Stores many time series in little memory, for the console's charts. Each series has the last 30 minutes in steps of one minute
 * and the last six hours in steps of five.
 *
 * A value takes two bytes on a logarithmic scale, so it is accurate to 0.04 %. Series are allocated in pages, in which the values
 * of one step are adjacent and can be cleared together.
 */
import { expectDefined } from '@jackdaw/base';

/** How the samples within a step are combined. */
export type Aggregation = 'mean' | 'last';

export interface SeriesPoint {
  /** The start of the step, in wall-clock time. */
  readonly atMs: number;
  /** NaN means unknown. */
  readonly values: readonly number[];
}

interface Tier {
  readonly stepMs: number;
  readonly firstSlot: number;
  /** The number of steps that are kept, including the current, incomplete one. */
  readonly slots: number;
}

const shortTier: Tier = { stepMs: 60_000, firstSlot: 0, slots: 31 };
const longTier: Tier = { stepMs: 300_000, firstSlot: shortTier.slots, slots: 73 };
const slotCount = shortTier.slots + longTier.slots;
const seriesPerPage = 64;

const noSample = 0;
const unknown = 1;
const zero = 2;
const codesPerDoubling = 1024;

export class SeriesTable {
  readonly #columns: readonly Aggregation[];
  readonly #maxSeries: () => number;
  readonly #pages: Uint16Array[] = [];
  readonly #released: number[] = [];
  /** The step that each slot holds, counted from 1970. */
  readonly #steps = new Float64Array(slotCount).fill(-1);
  /** For each tier, the slot that is being written and the number of samples in it. */
  readonly #current = [shortTier, longTier].map((tier) => ({ tier, slot: tier.firstSlot, samples: 0 }));
  #allocated = 0;

  constructor(columns: readonly Aggregation[], maxSeries: () => number) {
    this.#columns = columns;
    this.#maxSeries = maxSeries;
  }

  get isFull(): boolean {
    return this.#allocated >= this.#maxSeries() && this.#released.length === 0;
  }

  /** Returns the id of an empty series, or null if the table is full. */
  allocate(): number | null {
    const reused = this.#released.pop();
    if (reused !== undefined) return reused;
    if (this.#allocated >= this.#maxSeries()) return null;
    if (this.#allocated % seriesPerPage === 0) {
      this.#pages.push(new Uint16Array(slotCount * seriesPerPage * this.#columns.length));
    }
    return this.#allocated++;
  }

  release(series: number): void {
    const page = this.#pageOf(series);
    for (let slot = 0; slot < slotCount; slot++) {
      const index = this.#indexOf(series, slot);
      for (let column = 0; column < this.#columns.length; column++) page[index + column] = noSample;
    }
    this.#released.push(series);
  }

  /** Starts a sample of all series. The values that `write` receives belong to it. */
  beginSample(wallMs: number): void {
    const slotLength = seriesPerPage * this.#columns.length;
    for (const current of this.#current) {
      const step = Math.floor(wallMs / current.tier.stepMs);
      const slot = slotOf(current.tier, step);
      if (this.#steps[slot] !== step) {
        for (const page of this.#pages) page.fill(noSample, slot * slotLength, (slot + 1) * slotLength);
        this.#steps[slot] = step;
        current.samples = 0;
      }
      current.slot = slot;
      current.samples++;
    }
  }

  /** Takes one non-negative value or NaN for each column. */
  write(series: number, values: readonly number[]): void {
    const page = this.#pageOf(series);
    for (let column = 0; column < this.#columns.length; column++) {
      const value = values[column] ?? Number.NaN;
      const code = encode(value);
      for (const { slot, samples } of this.#current) {
        const index = this.#indexOf(series, slot) + column;
        const stored = page[index] ?? noSample;
        if (this.#columns[column] === 'last' || stored < zero) page[index] = code;
        else if (code !== unknown && code !== stored) page[index] = encode((decode(stored) * (samples - 1) + value) / samples);
      }
    }
  }

  /** Returns the steps that have a sample, oldest first. */
  read(series: number, isLong: boolean, wallMs: number): SeriesPoint[] {
    const tier = isLong ? longTier : shortTier;
    const page = this.#pageOf(series);
    const lastStep = Math.floor(wallMs / tier.stepMs);
    const points: SeriesPoint[] = [];
    for (let step = Math.max(0, lastStep - tier.slots + 1); step <= lastStep; step++) {
      const slot = slotOf(tier, step);
      const index = this.#indexOf(series, slot);
      if (this.#steps[slot] !== step || page[index] === noSample) continue;
      points.push({ atMs: step * tier.stepMs, values: this.#columns.map((_how, i) => decode(page[index + i] ?? unknown)) });
    }
    return points;
  }

  #pageOf(series: number): Uint16Array {
    return expectDefined(this.#pages[Math.floor(series / seriesPerPage)], 'every allocated series has a page');
  }

  #indexOf(series: number, slot: number): number {
    return (slot * seriesPerPage + (series % seriesPerPage)) * this.#columns.length;
  }
}

/** Returns the wall-clock time at which the period that `read` covers begins. */
export function periodStartMs(isLong: boolean, wallMs: number): number {
  const { stepMs, slots } = isLong ? longTier : shortTier;
  return (Math.floor(wallMs / stepMs) - slots + 1) * stepMs;
}

function slotOf({ firstSlot, slots }: Tier, step: number): number {
  return firstSlot + (step % slots);
}

function encode(value: number): number {
  if (Number.isNaN(value)) return unknown;
  return value <= 0 ? zero : Math.min(0xffff, zero + Math.round(Math.log2(1 + value) * codesPerDoubling));
}

function decode(code: number): number {
  return code < zero ? Number.NaN : 2 ** ((code - zero) / codesPerDoubling) - 1;
}

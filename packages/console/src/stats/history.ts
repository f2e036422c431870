/**
 * A ring buffer of one broker's activity over the last 15 minutes. It is filled even when no page is open.
 *
 * Each sample costs one pass over the topic counters. A limited number of active topics get their own ring buffer.
 */
import type { HistoryStats } from './stats.ts';

export const historyStepMs = 5_000;
export const historySteps = 180;
/** The maximum number of topics with their own history, at 6 KB each. */
const maxTopics = 200;

/** Cumulative counters since the broker started. */
export interface Counters {
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly recordsIn: number;
  readonly requests: number;
}

export interface HistorySample extends Counters {
  readonly produceMs: number;
  readonly fetchMs: number;
  readonly topics: Iterable<readonly [name: string, counters: Counters]>;
}

export class HistoryRing {
  #points: HistoryStats[] = [];
  #last: (Counters & { readonly atMs: number }) | null = null;
  readonly #topics = new Map<string, { last: Counters; points: HistoryStats[] }>();

  get points(): readonly HistoryStats[] {
    return this.#points;
  }

  ofTopic(name: string): readonly HistoryStats[] {
    return this.#topics.get(name)?.points ?? [];
  }

  /** Records a sample. `atMs` is wall-clock time. */
  add(atMs: number, { topics, ...sample }: HistorySample): void {
    const last = this.#last;
    this.#last = { ...sample, atMs };
    const seconds = last === null ? 0 : (atMs - last.atMs) / 1_000;
    // Skip the sample if the clock has gone backward.
    if (last !== null && seconds > 0) {
      const { produceMs, fetchMs } = sample;
      this.#points = kept(this.#points, { at: atMs, ...rates(sample, last, seconds), produceMs, fetchMs });
    }
    for (const [name, counters] of topics) this.#addTopic(name, counters, { at: atMs, seconds });
  }

  #addTopic(name: string, counters: Counters, { at, seconds }: { readonly at: number; readonly seconds: number }): void {
    const known = this.#topics.get(name);
    if (known === undefined) {
      if (this.#topics.size < maxTopics) this.#topics.set(name, { last: counters, points: [] });
      return;
    }
    const isQuiet = known.last.requests === counters.requests && known.last.recordsIn === counters.recordsIn;
    // Free the slot for another topic once this topic's history shows no activity.
    const oldest = known.points[0];
    if (isQuiet && (oldest === undefined || known.points.every(({ requests }) => requests === 0))) {
      this.#topics.delete(name);
      return;
    }
    if (seconds > 0) {
      known.points = kept(known.points, { at, ...rates(counters, known.last, seconds), produceMs: -1, fetchMs: -1 });
    }
    known.last = { ...counters };
  }
}

function kept(points: HistoryStats[], point: HistoryStats): HistoryStats[] {
  points.push(point);
  if (points.length > historySteps) points.shift();
  return points;
}

/** Computes per-second rates. A counter that has decreased was reset, and yields a rate of 0. */
export function rates(now: Counters, before: Counters, seconds: number): Counters {
  const rate = (key: keyof Counters): number => Math.max(0, now[key] - before[key]) / seconds;
  return { bytesIn: rate('bytesIn'), bytesOut: rate('bytesOut'), recordsIn: rate('recordsIn'), requests: rate('requests') };
}

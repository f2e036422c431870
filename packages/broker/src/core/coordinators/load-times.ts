/**
 * Tracks the maximum and mean coordinator partition load time over the last minute, for metrics. It aggregates into two
 * 30-second windows instead of storing individual samples.
 */
import { maxOf } from '@jackdaw/base';
const halfMs = 30_000;

interface Half {
  readonly beganMs: number;
  count: number;
  sumMs: number;
  longestMs: number;
}

export class LoadTimes {
  #halves: readonly Half[] = [];

  add(nowMs: number, durationMs: number): void {
    this.#forget(nowMs);
    let last = this.#halves.at(-1);
    if (last === undefined || nowMs - last.beganMs >= halfMs) {
      last = { beganMs: nowMs, count: 0, sumMs: 0, longestMs: 0 };
      this.#halves = [...this.#halves, last];
    }
    last.count++;
    last.sumMs += durationMs;
    last.longestMs = Math.max(last.longestMs, durationMs);
  }

  /** Returns null if no partition was loaded in the last minute. */
  stats(nowMs: number): { readonly longestMs: number; readonly meanMs: number } | null {
    this.#forget(nowMs);
    if (this.#halves.length === 0) return null;
    const sum = (read: (half: Half) => number): number => this.#halves.reduce((total, half) => total + read(half), 0);
    const longestMs = maxOf(this.#halves.map((half) => half.longestMs));
    return { longestMs, meanMs: sum((half) => half.sumMs) / sum((half) => half.count) };
  }

  #forget(nowMs: number): void {
    this.#halves = this.#halves.filter(({ beganMs }) => nowMs - beganMs < 2 * halfMs);
  }
}

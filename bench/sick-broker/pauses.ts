/** Finds the pauses in a series of writes or other events. */

export interface Interval {
  readonly startMs: number;
  endMs: number;
}

/** A write that takes longer is slow, unless the machine was too busy for that before the fault. */
export const slowWriteMs = 200;
/** Slow writes that are closer together belong to one stall. */
const mergeWithinMs = 500;
/** A shorter run of slow writes is not a stall, because a healthy cluster has such hiccups too. */
const minStallMs = 1_000;
/** A load that has made no progress for this long is stalled. */
export const stalledAfterMs = 3_000;

/** Merges the slow writes, which must be in the order of their start, into stalls. */
export function stallsOf(writes: readonly Interval[], slowMs = slowWriteMs): Interval[] {
  const runs: Interval[] = [];
  for (const { startMs, endMs } of writes) {
    if (endMs - startMs <= slowMs) continue;
    const last = runs.at(-1);
    if (last !== undefined && startMs < last.endMs + mergeWithinMs) last.endMs = Math.max(last.endMs, endMs);
    else runs.push({ startMs, endMs });
  }
  return runs.filter(({ startMs, endMs }) => endMs - startMs >= minStallMs);
}

/** The longest time without an event. Infinite if the events have not resumed by `toMs`. */
export function longestGapMs(timesMs: readonly number[], fromMs: number, toMs: number): number {
  let [longestMs, previousMs] = [0, fromMs];
  for (const atMs of timesMs) {
    if (atMs <= fromMs || atMs > toMs) continue;
    longestMs = Math.max(longestMs, atMs - previousMs);
    previousMs = atMs;
  }
  return toMs - previousMs > stalledAfterMs ? Infinity : Math.max(longestMs, toMs - previousMs);
}

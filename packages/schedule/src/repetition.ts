/** The times at which a repeating record is delivered, and which of them are still delivered after a long downtime. */
import { expectDefined, limitTable, type ValidationError } from '@jackdaw/base';

export interface CronRepetition {
  readonly cron: string;
  readonly timeZone: string;
}

export type Repetition = CronRepetition | { readonly everyMs: number };

/** Returns the first occurrence after `nowMs`, or why there is none. The broker supplies it, because it needs time zone data. */
export type FirstCronOccurrence = (repeat: CronRepetition, nowMs: number) => number | ValidationError;

/** Returns the first occurrence that is later than `afterMs`. */
export type NextOccurrence = (afterMs: number) => number;

/** The resolution of cron expressions. Each occurrence takes three replicated writes before it reaches its target. */
export const minIntervalMs = 1_000;
export const maxMissedOccurrences = limitTable.missedOccurrences.value;

export function isSameRepetition(one: Repetition, other: Repetition): boolean {
  if ('everyMs' in one) return 'everyMs' in other && one.everyMs === other.everyMs;
  return 'cron' in other && one.cron === other.cron && one.timeZone === other.timeZone;
}

/** The occurrences are whole intervals away from `anchorMs`, so late deliveries cause no drift. */
export function everyInterval(everyMs: number, anchorMs: number): NextOccurrence {
  return (afterMs) => anchorMs + (Math.floor((afterMs - anchorMs) / everyMs) + 1) * everyMs;
}

/**
 * Returns the occurrences from `dueMs` up to `nowMs`, or only the latest `maxMissedOccurrences` of them. The first is included
 * even if it is not due yet. Yields between scans, so that the caller can let other work run.
 */
export function* dueOccurrences(dueMs: number, nowMs: number, next: NextOccurrence): Generator<void, number[]> {
  const scanFrom = (firstMs: number): number[] => {
    const times = [];
    for (let atMs = firstMs; atMs <= nowMs && times.length <= maxMissedOccurrences; atMs = next(atMs)) times.push(atMs);
    return times;
  };
  if (dueMs > nowMs) return [dueMs];
  let times = scanFrom(dueMs);
  if (times.length <= maxMissedOccurrences) return times;
  // Search for the start by bisection. After a clock jump, there can be millions of occurrences before it.
  for (let lowMs = dueMs, highMs = nowMs; times.length !== maxMissedOccurrences && highMs - lowMs > 1;) {
    yield;
    const middleMs = Math.floor((lowMs + highMs) / 2);
    times = scanFrom(next(middleMs));
    if (times.length > maxMissedOccurrences) lowMs = middleMs;
    else highMs = middleMs;
  }
  expectDefined(times[0], 'the search ends at a due occurrence');
  return times;
}

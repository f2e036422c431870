/**
 * Reads the due time from a `deliver-at` or `deliver-after` header. A value that was probably written in the wrong unit, or
 * never set, is rejected with the likely mistake, because the record would otherwise be delivered at once or never.
 */
import { parseDuration, parseTimestamp, type ValidationError } from '@jackdaw/base';
import { minIntervalMs } from './repetition.ts';

/** A due time more than ten years ahead is almost certainly in the wrong unit. */
export const maxAheadMs = 3_660 * 86_400_000;
/** A smaller `deliver-at` value is before March 1973 and was probably given in seconds. */
const minMillis = 100_000_000_000;
/** Matches yyyyMMdd, optionally followed by HHmm or HHmmss. As milliseconds, these would be in 1970, 1976 or 2612. */
const compactDate = /^20\d\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])(?:(?:[01]\d|2[0-3])[0-5]\d(?:[0-5]\d)?)?$/;
const useMillis = 'use milliseconds since 1970';

export function dueAfter(text: string, nowMs: number): number | ValidationError {
  const delayMs = parseDuration(text);
  if (typeof delayMs === 'string') return `deliver-after: ${delayMs}`;
  return delayMs > maxAheadMs ? `deliver-after: '${text.trim()}' ${tooFarAhead()}` : nowMs + delayMs;
}

/** Parses a `deliver-every` header. */
export function intervalOf(text: string): number | ValidationError {
  const everyMs = parseDuration(text);
  if (typeof everyMs === 'string') return `deliver-every: ${everyMs}`;
  if (everyMs > maxAheadMs) return `deliver-every: '${text.trim()}' ${tooFarAhead()}`;
  if (everyMs >= minIntervalMs) return Math.round(everyMs);
  return `deliver-every: '${text.trim()}' is ${everyMs} ms, but the minimum is ${minIntervalMs} ms; use a duration such as 30s`;
}

export function dueAt(header: string, nowMs: number): number | ValidationError {
  const text = header.trim();
  const isNumber = /^-?\d{1,20}(?:\.\d{1,20})?$/.test(text);
  const dueMs = isNumber ? Math.ceil(Number(text)) : parseTimestamp(text);
  if (typeof dueMs === 'string') return `deliver-at: ${dueMs}`;
  const problem = (isNumber ? unitProblem(text, dueMs) : null) ?? rangeProblem(dueMs, nowMs);
  return problem === null ? dueMs : `deliver-at: '${text}' ${problem}`;
}

function unitProblem(text: string, value: number): ValidationError | null {
  if (compactDate.test(text)) return `looks like a date without separators or a time zone; ${useMillis}, or 2030-01-31T08:00:00Z`;
  if (value > 0 && value < minMillis) return `is before 1974; ${useMillis}, not seconds`;
  if (value >= 1e18) return `looks like nanoseconds; ${useMillis}`;
  return value >= 1e15 ? `looks like microseconds; ${useMillis}` : null;
}

function rangeProblem(dueMs: number, nowMs: number): ValidationError | null {
  if (dueMs <= 0) return 'is a zero time or before 1970, so it was probably never set; use deliver-after:0 to deliver at once';
  if (dueMs < minMillis) return 'is before 1974, so it was probably computed from seconds instead of milliseconds';
  return dueMs > nowMs + maxAheadMs ? tooFarAhead() : null;
}

function tooFarAhead(): ValidationError {
  return `makes the record due in more than ${maxAheadMs / 86_400_000} days, which is the limit`;
}

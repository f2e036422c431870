/**
 * Parses ISO 8601 times in requests. A pattern is checked first, because `Date.parse` accepts almost any text.
 */
const isoTime = /^\d{4}-\d\d-\d\d(T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)?)?$/;

/** Describes the valid times in error messages. Kafka has no negative timestamps. */
export const validTimes = 'a time in 1970 or later, such as 2026-01-31T12:00:00Z';

/** Returns epoch milliseconds, or null if the text is not a valid time or is before 1970. */
export function timeOf(text: string): number | null {
  const time = isoTime.test(text) ? Date.parse(text) : Number.NaN;
  // `Date.parse` turns 30 February into a day in March.
  const day = text.slice(0, 10);
  return time >= 0 && new Date(day).toISOString().startsWith(day) ? time : null;
}

/** Parses the `--at` option, and rejects or warns about values that probably do not mean what the user intended. */
import { UsageError } from '../failure.ts';
import { parseTimestamp } from '../input/quantities.ts';

const dayMs = 86_400_000;
/** The clocks of the brokers and of this machine may differ by this much without a warning. */
const clockSkewMs = 60_000;
/**
 * Matches a date without separators, optionally with a time, such as 20250131. Such a number is surely not meant as epoch
 * milliseconds, which would be before 1977 or after 2600.
 */
const compactDate = /^(20\d\d)(0[1-9]|1[0-2])([0-3]\d)(?:([0-2]\d)([0-5]\d)([0-5]\d)?)?$/;

/**
 * Parses `--at` into epoch milliseconds. A time of day means its most recent occurrence. Returns Infinity, which selects the
 * newest restore point, if the option is absent or `latest`.
 */
export function parseAt(given: string | undefined, warn: (message: string) => void, nowMs = Date.now()): number {
  if (given === undefined || given === 'latest') return Infinity;
  if (/^\d{1,2}:\d\d/.test(given)) return parseTimeOfDay(given, warn, nowMs);
  const [, year, month, day, hour, minute, second = '00'] = compactDate.exec(given) ?? [];
  if (year !== undefined) {
    const meant = `${year}-${month}-${day}${hour === undefined ? '' : `T${hour}:${minute}:${second}`}`;
    throw new UsageError(`--at: ${given} would be milliseconds since 1970`, `for a date, write --at ${meant}`);
  }
  const timeMs = parseTimestamp(given, '--at');
  if (timeMs > nowMs + clockSkewMs) warn(`--at ${given} is in the future, so it does not limit the points. ${nowIs(nowMs)}`);
  return timeMs;
}

function parseTimeOfDay(given: string, warn: (message: string) => void, nowMs: number): number {
  const today = dateOf(nowMs);
  const todayMs = parseTimestamp(`${today}T${given.replace(/^(?=\d:)/, '0')}`, '--at');
  const timeMs = todayMs - Math.ceil((todayMs - nowMs) / dayMs) * dayMs;
  if (dateOf(timeMs) !== today) {
    const advice = 'A time without a zone is UTC: add your zone, as in 14:05+01:00, or give the date';
    warn(`--at ${given} means yesterday, ${new Date(timeMs).toISOString()}. ${nowIs(nowMs)}. ${advice}`);
  }
  return timeMs;
}

function dateOf(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 10);
}

function nowIs(nowMs: number): string {
  return `It is now ${new Date(nowMs).toISOString()}`;
}

/** Parses the `--at` option, and rejects or warns about values that probably do not mean what the user intended. */
import { UsageError } from '../failure.ts';
import { lacksZone, missingZoneError, parseTimestamp, parseZonedTimestamp } from '../input/quantities.ts';

const dayMs = 86_400_000;
/** The clocks of the brokers and of this machine may differ by this much without a warning. */
const clockSkewMs = 60_000;
/**
 * Matches a date without separators, optionally with a time, such as 20250131. Such a number is surely not meant as epoch
 * milliseconds, which would be before 1977 or after 2600.
 */
const compactDate = /^(20\d\d)(0[1-9]|1[0-2])([0-3]\d)(?:([0-2]\d)([0-5]\d)([0-5]\d)?)?$/;

export interface AtOptions {
  readonly warn: (message: string) => void;
  /** Rejects a time without a zone, instead of reading it as UTC. Set by the commands that change something. */
  readonly needsZone?: boolean;
  readonly nowMs?: number;
}

/**
 * Parses `--at` into epoch milliseconds. A time of day means its most recent occurrence. Returns Infinity, which selects the
 * newest restore point, if the option is absent or `latest`.
 */
export function parseAt(given: string | undefined, { warn, needsZone = false, nowMs = Date.now() }: AtOptions): number {
  if (given === undefined || given === 'latest') return Infinity;
  if (/^\d{1,2}:\d\d/.test(given)) return parseTimeOfDay(given, { warn, needsZone, nowMs });
  const [, year, month, day, hour = '00', minute = '00', second = '00'] = compactDate.exec(given) ?? [];
  if (year !== undefined) {
    const meant = `${year}-${month}-${day}T${hour}:${minute}:${second}Z`;
    throw new UsageError(`--at: ${given} would be milliseconds since 1970`, `for that date in UTC, write --at ${meant}`);
  }
  const timeMs = (needsZone ? parseZonedTimestamp : parseTimestamp)(given, '--at');
  if (timeMs > nowMs + clockSkewMs) warn(`--at ${given} is in the future, so it does not limit the points. ${nowIs(nowMs)}`);
  return timeMs;
}

function parseTimeOfDay(given: string, { warn, needsZone, nowMs }: Required<AtOptions>): number {
  const today = dateOf(nowMs);
  const text = `${today}T${given.replace(/^(?=\d:)/, '0')}`;
  const todayMs = parseTimestamp(text, '--at');
  if (needsZone && lacksZone(text)) throw missingZoneError('--at', given, { written: given, timeMs: todayMs });
  const timeMs = todayMs - Math.ceil((todayMs - nowMs) / dayMs) * dayMs;
  if (dateOf(timeMs) !== today) {
    const advice = lacksZone(text)
      ? 'A time without a zone is UTC: add your zone, as in 14:05+01:00, or give the date'
      : 'For another day, give the date';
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

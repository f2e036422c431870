/**
 * Parses and formats durations, timestamps, counts, byte sizes and key=value pairs.
 *
 * Every parser throws a UsageError that names the option, so that the user knows what to correct.
 */
import { parseDuration as parseDurationText, parseTimestamp as parseTimestampText } from '@jackdaw/base';
import { parseInteger as parseIntegerText, sizeInBytes, type IntegerRange } from '@jackdaw/base/notation';
import { UsageError } from '../failure.ts';

export { formatBytes, formatDuration, type IntegerRange } from '@jackdaw/base/notation';

/** Parses a duration such as "30s", "1h30m" or "PT5M". A plain number is milliseconds, and may have a fraction. */
export function parseDuration(text: string, option: string): number {
  if (isHugeLong(text)) return Number.MAX_SAFE_INTEGER;
  const durationMs = /^\d+\.\d+$/.test(text) ? Number(text) : parseDurationText(text);
  if (typeof durationMs === 'string') throw new UsageError(`${option}: ${durationMs}`);
  return durationMs;
}

/** Parses epoch milliseconds, a timestamp, `now`, or a time such as `-1h`. A time without a zone is UTC, as in Kafka's tools. */
export function parseTimestamp(text: string, option: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (text === 'now') return Date.now();
  if (/^-\d+$/.test(text)) throw new UsageError(`${option}: "${text}" has no unit`, `for example ${text}h, or ${text}d`);
  if (text.startsWith('-')) return Math.max(0, Date.now() - parseDuration(text.slice(1), option));
  const time = parseTimestampText(text, { isUtcByDefault: true });
  if (typeof time === 'string') throw new UsageError(`${option}: ${time}`);
  return time;
}

/**
 * Like {@link parseTimestamp}, for a command that changes something. A time without a zone is rejected, because it could be hours
 * away from what the user means.
 */
export function parseZonedTimestamp(text: string, option: string): number {
  const timeMs = parseTimestamp(text, option);
  if (!lacksZone(text)) return timeMs;
  throw missingZoneError(option, text, { written: new Date(timeMs).toISOString().replace(/(\.000)?Z$/, ''), timeMs });
}

/** Whether the text is a valid date or time, except that it has no zone. */
export function lacksZone(text: string): boolean {
  return typeof parseTimestampText(text) === 'string' && typeof parseTimestampText(text, { isUtcByDefault: true }) === 'number';
}

/** Offers both readings of a time without a zone. A zone can be appended to `written`, and `timeMs` is its reading as UTC. */
export function missingZoneError(option: string, given: string, { written, timeMs }: ZonelessTime): UsageError {
  // `Date` reads a time without a zone as local time.
  const minutesBehindUtc = new Date(new Date(timeMs).toISOString().slice(0, -1)).getTimezoneOffset();
  const offset = (minutesBehindUtc > 0 ? '-' : '+') + new Date(Math.abs(minutesBehindUtc) * 60_000).toISOString().slice(11, 16);
  const local =
    minutesBehindUtc === 0
      ? `which is also this machine's time, or add your offset, as in ${written}+01:00`
      : `or ${option} ${written}${offset} for this machine's time`;
  return new UsageError(`${option}: ${given} has no time zone`, `write ${option} ${written}Z for UTC, ${local}`);
}

interface ZonelessTime {
  readonly written: string;
  readonly timeMs: number;
}

export function parseInteger(text: string, option: string, range: IntegerRange = {}): number {
  const value = parseIntegerText(text, range);
  if (typeof value === 'string') throw new UsageError(`${option}: ${value}`);
  return value;
}

/**
 * Parses a value that Kafka's tools read as a Java long. A larger one than a number can hold is capped, because published
 * configs use the largest long for "no limit".
 */
export function parseLong(text: string, option: string, range: Pick<IntegerRange, 'min'> = {}): number {
  return isHugeLong(text) ? Number.MAX_SAFE_INTEGER : parseInteger(text, option, range);
}

function isHugeLong(text: string): boolean {
  return /^\+?\d+$/.test(text) && BigInt(text) > Number.MAX_SAFE_INTEGER && BigInt(text) < 2n ** 63n;
}

/** Compiles a regular expression that must match a whole name. */
export function parsePattern(text: string, option: string): RegExp {
  try {
    return new RegExp(`^(?:${text})$`);
  } catch (error) {
    throw new UsageError(`${option}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Parses "key=value" pairs, preserving their order. A value may be empty or contain "=". */
export function parsePairs(pairs: readonly string[], option: string): Map<string, string> {
  const result = new Map<string, string>();
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    if (at <= 0) throw new UsageError(`${option}: "${pair}" is not key=value`);
    result.set(pair.slice(0, at).trim(), pair.slice(at + 1));
  }
  return result;
}

/** Parses a size such as "10MB", "512KiB" or "500k", or a plain number of bytes. A trailing "/s" is allowed. */
export function parseBytes(text: string, option: string): number {
  const bytes = sizeInBytes(text);
  if (bytes === null)
    throw new UsageError(`${option}: "${text}" is not a number of bytes`, 'for example 10MB, 512KiB or 1048576');
  return bytes;
}

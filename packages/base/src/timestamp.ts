/**
 * Parses the timestamps in record headers and command-line options, in the formats that programming languages print:
 *
 *   2030-01-31T08:00:00Z, 20300131T080000Z         ISO 8601
 *   2030-01-31 08:00:00+01                         Python, PostgreSQL
 *   2030-01-31 08:00:00 +0100 CET m=+0.01          Go; Ruby without the last two fields
 *   2030-01-31T08:00+01:00[Europe/Paris]           Java, Temporal
 *   Thu, 31 Jan 2030 08:00:00 GMT                  HTTP and email
 *   Thu Jan 31 2030 08:00:00 GMT+0100 (CET)        JavaScript
 *   Thu Jan 31 08:00:00 UTC 2030                   java.util.Date
 *
 * The UTC offset decides, and a zone name after it is ignored. `Date.parse` is not used because it rolls February 30 over into
 * March, and reads a time without a zone as local time.
 */
import type { ValidationError } from './validation-error.ts';

export interface TimestampOptions {
  /** Reads a date or time without a zone as UTC, instead of rejecting it. */
  readonly isUtcByDefault?: boolean;
}

type Fields = Readonly<Partial<Record<string, string>>>;

const monthNames = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const weekday = '(?:mon|tue|wed|thu|fri|sat|sun)';
const monthName = `(?<month>${monthNames.join('|')})`;
const fraction = String.raw`(?:[.,](?<fraction>\d{1,9}))?`;
const time = String.raw`(?<hour>\d\d):(?<minute>\d\d)(?::(?<second>\d\d)${fraction})?`;
const formats = [
  String.raw`(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)(?:[T ]${time}(?<zone>.*))?`,
  String.raw`(?<year>\d{4})(?<month>\d\d)(?<day>\d\d)T(?<hour>\d\d)(?<minute>\d\d)(?:(?<second>\d\d)${fraction})?(?<zone>.*)`,
  String.raw`(?:${weekday}, )?(?<day>\d\d?) ${monthName} (?<year>\d{4}) ${time}(?<zone>.*)`,
  String.raw`${weekday} ${monthName} (?<day>\d\d) (?<year>\d{4}) ${time}(?<zone>.*)`,
  String.raw`${weekday} ${monthName} +(?<day>\d\d?) ${time}(?<zone> \S+)? (?<year>\d{4})`,
].map((format) => new RegExp(`^${format}$`, 'i'));

const offset = String.raw`(?:Z|UTC|GMT|(?:UTC|GMT)?(?<sign>[+-])(?<hours>\d\d)(?::?(?<minutes>\d\d))?)`;
/** Go prints a four-digit offset, the zone's abbreviation (a number if it has none), and its monotonic clock. */
const goSuffix = String.raw`(?<=\d{4}) (?:[a-z]{3,5}|[+-]\d{2,4})(?: m=[+-][\d.]+)?`;
const zoneName = String.raw`(?:(?:\[[^\]]+\])+| \([^)]+\)|${goSuffix})`;
const zonePattern = new RegExp(`^${offset}${zoneName}?$`, 'i');

/** The period after which the Gregorian calendar repeats. */
const calendarCycle = { years: 400, ms: 146_097 * 86_400_000 };
const maxLength = 150;
const notATimestamp = 'is not a valid timestamp; use a value such as 2030-01-31T08:00:00Z, or milliseconds since 1970';

/** Returns milliseconds since the Unix epoch. An error begins with the quoted text, and names the cause. */
export function parseTimestamp(text: string, { isUtcByDefault = false }: TimestampOptions = {}): number | ValidationError {
  const trimmed = text.trim();
  if (trimmed.length > maxLength) return `'${trimmed.slice(0, maxLength)}…' ${notATimestamp}`;
  for (const format of formats) {
    const fields = format.exec(trimmed)?.groups;
    if (fields === undefined) continue;
    const zone = (fields['zone'] ?? '').trim();
    const offsetMs = zone === '' && isUtcByDefault ? 0 : parseZone(zone);
    if (typeof offsetMs === 'string') return `'${trimmed}' ${offsetMs}`;
    const localMs = localTimeMs(fields);
    return typeof localMs === 'string' ? `'${trimmed}' ${localMs}` : localMs - offsetMs;
  }
  return `'${trimmed}' ${notATimestamp}`;
}

/** Returns the zone's offset from UTC in milliseconds. */
function parseZone(zone: string): number | ValidationError {
  if (zone === '') return 'has no time zone; give the time with Z or a UTC offset, as in 2030-01-31T08:00:00+01:00';
  const fields: Fields | undefined = zonePattern.exec(zone)?.groups;
  if (fields === undefined) {
    const isName = /^(?:[a-z]{3,5}|\[?[a-z]+(?:\/[\w+-]+)*\]|[a-z]+(?:\/[\w+-]+)+)$/i.test(zone);
    return isName ? `is ambiguous: it has the zone name ${zone} but no UTC offset; add one, such as +01:00` : notATimestamp;
  }
  const [hours, minutes] = [Number(fields['hours'] ?? 0), Number(fields['minutes'] ?? 0)];
  if (hours > 23 || minutes > 59) return 'has a UTC offset that does not exist; the limit is 23:59';
  return (hours * 60 + minutes) * (fields['sign'] === '-' ? -60_000 : 60_000);
}

/** Returns the date and time as if they were in UTC. */
function localTimeMs(fields: Fields): number | ValidationError {
  const field = (name: string): number => Number(fields[name] ?? 0);
  const namedMonth = monthNames.indexOf((fields['month'] ?? '').toLowerCase());
  const month = namedMonth >= 0 ? namedMonth : field('month') - 1;
  // Date.UTC reads the years 0 to 99 as 1900 to 1999, so the date is computed one calendar cycle later.
  const [year, day] = [field('year') + calendarCycle.years, field('day')];
  const isDate = month >= 0 && month < 12 && day >= 1 && Date.UTC(year, month, day) < Date.UTC(year, month + 1, 1);
  if (!isDate) return 'has a date that does not exist';
  const dateMs = Date.UTC(year, month, day) - calendarCycle.ms;
  const millis = Number((fields['fraction'] ?? '').padEnd(3, '0').slice(0, 3));
  const timeOfDayMs = ((field('hour') * 60 + field('minute')) * 60 + field('second')) * 1_000 + millis;
  // ISO 8601 allows 24:00 for the end of a day.
  const isTime = field('minute') < 60 && field('second') < 60 && timeOfDayMs <= 86_400_000;
  return isTime ? dateMs + timeOfDayMs : 'has a time of day that does not exist';
}

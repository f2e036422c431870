/**
 * Parses the ISO 8601 timestamps in `deliver-at` headers. `Date.parse` is not used because it accepts dates that do not exist,
 * and rolls February 30 over into March.
 */

const timestampPattern = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?:Z|([+-])(\d\d):?(\d\d))$/;

/** Returns milliseconds since the Unix epoch, or null unless the text is a valid date and time with a UTC offset. */
export function parseTimestamp(text: string): number | null {
  const match = timestampPattern.exec(text);
  if (match === null) return null;
  const field = (group: number): number => Number(match[group] ?? 0);
  const [year, month, day] = [field(1), field(2), field(3)];
  const isDate = month >= 1 && month <= 12 && day >= 1 && Date.UTC(year, month - 1, day) < Date.UTC(year, month, 1);
  const millis = Number((match[7] ?? '').padEnd(3, '0').slice(0, 3));
  const timeOfDayMs = ((field(4) * 60 + field(5)) * 60 + field(6)) * 1_000 + millis;
  // ISO 8601 allows 24:00 for the end of a day.
  const isTime = field(5) < 60 && field(6) < 60 && timeOfDayMs <= 86_400_000;
  if (!isDate || !isTime || field(9) > 23 || field(10) > 59) return null;
  const offsetMs = (field(9) * 60 + field(10)) * (match[8] === '-' ? -60_000 : 60_000);
  return Date.UTC(year, month - 1, day) + timeOfDayMs - offsetMs;
}

/** Parses the `by_duration` strategy of `share.auto.offset.reset`, for validation and for the partition leaders. */

/** The grammar of Java's `Duration.parse`, which has no years, months or weeks. */
const byDuration =
  /^by_duration:([-+]?)P(?!$)(?:([-+]?\d+)D)?(?:T(?!$)(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?\d+(?:[.,]\d*)?)S)?)?$/i;
/** A Java `Duration` counts its seconds in a long. */
const maxSeconds = 2 ** 63;

/** Returns null for another strategy, and for a duration that is malformed or negative. */
export function resetDurationMs(reset: string): number | null {
  const [, sign, ...parts] = byDuration.exec(reset) ?? [];
  if (sign === undefined) return null;
  const [days = 0, hours = 0, minutes = 0, seconds = 0] = parts.map((part: string | undefined) =>
    Number(part?.replace(',', '.') ?? 0),
  );
  const totalSeconds = (sign === '-' ? -1 : 1) * (((days * 24 + hours) * 60 + minutes) * 60 + seconds);
  return totalSeconds >= 0 && totalSeconds <= maxSeconds ? Math.round(totalSeconds * 1_000) : null;
}

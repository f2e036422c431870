/**
 * Parses durations in configs and record headers: a number with an optional unit. The default unit is milliseconds.
 */
const unitsMs: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1_000],
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
]);

/** Converts text such as 500, 30s, 10m, 2h or 7d to milliseconds. Returns null if the text is not a duration. */
export function durationMs(text: string): number | null {
  const match = /^(\d{1,13})(ms|s|m|h|d)?$/.exec(text.trim());
  const ms = match === null ? NaN : Number(match[1]) * (unitsMs.get(match[2] ?? 'ms') ?? 1);
  return Number.isSafeInteger(ms) ? ms : null;
}

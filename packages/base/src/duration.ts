/**
 * Parses the durations in record headers, configs and command-line options, in the formats that programming languages print:
 *
 *   500                          milliseconds
 *   1h30m, 1.5h, 2 hours 5 min   numbers with units (Go, Kotlin, Rust and plain English)
 *   PT5M, P1DT2H                 ISO 8601 (Java, Temporal)
 *   0:05:00, 1 day, 2:00:00      hours, minutes and seconds (Python, PostgreSQL; .NET writes the days as 1.02:00:00)
 *
 * Text with more than one plausible meaning is rejected. A day has 24 hours. Fractions of a millisecond are rounded up, so that
 * a delay never ends early.
 */
import type { ValidationError } from './validation-error.ts';

/** A decimal number and its unit. The number stays text, because 1.1 × 1000 is not exact in floating point. */
type Term = readonly [amount: string, unit: string];

const units: readonly (readonly [nanos: number, names: string])[] = [
  [1, 'ns nsec nanos nanosecond nanoseconds'],
  [1e3, 'us \u00b5s \u03bcs usec micros microsecond microseconds'],
  [1e6, 'ms msec msecs millis millisecond milliseconds'],
  [1e9, 's sec secs second seconds'],
  [60e9, 'm min mins minute minutes'],
  [3_600e9, 'h hr hrs hour hours'],
  [86_400e9, 'd day days'],
  [604_800e9, 'w wk wks week weeks'],
];
const nanosPerUnit: ReadonlyMap<string, number> = new Map(
  units.flatMap(([nanos, names]) => names.split(' ').map((name) => [name, nanos])),
);
const calendarUnit = /^(?:mo|mos|mon|mons|months?|y|yrs?|years?)$/;

const maxLength = 100;
const notADuration = 'is not a duration; use a value such as 500 (milliseconds), 30s, 1h30m, 2 days or PT5M';

/** Converts a duration to whole milliseconds. Returns null if `parseDuration` rejects the text. */
export function durationMs(text: string): number | null {
  const ms = parseDuration(text);
  return typeof ms === 'number' ? ms : null;
}

/** Converts a duration to whole milliseconds. An error begins with the quoted text, and names the cause and the remedy. */
export function parseDuration(text: string): number | ValidationError {
  const trimmed = text.trim();
  if (trimmed.length > maxLength) return `'${trimmed.slice(0, maxLength)}…' ${notADuration}`;
  const ms = parseSimple(trimmed) ?? parseGeneral(trimmed);
  if (typeof ms === 'string') return `'${trimmed}' ${ms}`;
  return Number.isSafeInteger(ms) ? ms : `'${trimmed}' is too long; the limit is ${Number.MAX_SAFE_INTEGER} ms`;
}

/** The fast path for a whole number with one unit. The broker parses a duration for every scheduled record. */
function parseSimple(text: string): number | null {
  const match = /^(\d+)(ms|s|m|h|d)?$/.exec(text);
  return match === null ? null : Number(match[1]) * ((nanosPerUnit.get(match[2] ?? 'ms') ?? NaN) / 1e6);
}

function parseGeneral(text: string): number | ValidationError {
  if (/^-[\d.P]|^P.*-\d/i.test(text)) return 'is negative; use a duration of 0 or more';
  const terms = /^P/i.test(text) ? isoTerms(text) : plainTerms(text);
  return typeof terms === 'string' ? terms : sumMs(terms);
}

const isoUnits = ['years', 'months', 'w', 'd', 'h', 'm', 's'];
const isoPattern = new RegExp(
  '^P(?=.)(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?=.)(?:#H)?(?:#M)?(?:#S)?)?$'.replaceAll('#', String.raw`(\d+(?:[.,]\d+)?)`),
  'i',
);

function isoTerms(text: string): Term[] | ValidationError {
  const match = isoPattern.exec(text);
  if (match === null) return notADuration;
  return isoUnits.map((unit, index) => [(match[index + 1] ?? '0').replace(',', '.'), unit]);
}

/** Splits text into numbers with units, which may be followed by hours, minutes and seconds. */
function plainTerms(text: string): Term[] | ValidationError {
  if (/\d,\d/.test(text)) {
    return 'is ambiguous: a comma can separate thousands or decimals; write 1500 or 1.5 with a unit';
  }
  const terms: Term[] = [];
  let rest = text;
  for (;;) {
    const match = /^(\d+(?:\.\d+)?|\.\d+)\s*(\p{L}+)(?:,?\s+(?:and\s+)?(?=\S))?/u.exec(rest);
    if (match === null) break;
    const [matched, amount = '', unit = ''] = match;
    if (unit === 'M') return `is ambiguous: M can mean minutes or months; write ${amount}m for minutes, or use days`;
    const name = unit.toLowerCase();
    if (!nanosPerUnit.has(name) && !calendarUnit.test(name)) return notADuration;
    // Rejecting a repeated unit catches typos. It also limits the number of terms, and so the cost of parsing a duration.
    if (terms.some(([, earlier]) => isSameUnit(earlier, name))) return `repeats the unit ${unit}; use each unit at most once`;
    terms.push([amount, name]);
    rest = rest.slice(matched.length);
  }
  if (rest === '') return terms.length > 0 ? terms : notADuration;
  if (/^\d+(?:\.\d+)?$/.test(rest)) return `is ambiguous: ${rest} has no unit; add ms, s, m, h or d`;
  if (/^\d+:\d\d(?:\.\d+)?$/.test(rest)) {
    return 'is ambiguous: it can mean hours and minutes, or minutes and seconds; use H:MM:SS, or units as in 1h30m';
  }
  const clock = /^(?:(\d+)\.)?(\d+):([0-5]\d):([0-5]\d(?:\.\d+)?)$/.exec(rest);
  if (clock === null) return notADuration;
  return [...terms, ...['d', 'h', 'm', 's'].map((unit, index): Term => [clock[index + 1] ?? '0', unit])];
}

function isSameUnit(one: string, other: string): boolean {
  const nanos = nanosPerUnit.get(one);
  // Months and years have no entry in `nanosPerUnit`, so they are told apart by their first letter.
  return nanos === nanosPerUnit.get(other) && (nanos !== undefined || one[0] === other[0]);
}

function sumMs(terms: readonly Term[]): number | ValidationError {
  let totalNanos = 0n;
  for (const [amount, unit] of terms) {
    const nanos = nanosPerUnit.get(unit);
    if (nanos !== undefined) {
      const [whole = '', fraction = ''] = amount.split('.');
      totalNanos += (BigInt(whole + fraction) * BigInt(nanos)) / 10n ** BigInt(fraction.length);
    } else if (Number(amount) !== 0) {
      // Some libraries print every field, as in P0Y0M1DT0H0M0S, so zero months and years are allowed.
      return 'is ambiguous: months and years vary in length; use days, such as 30d (five minutes are 5m or PT5M)';
    }
  }
  return Number((totalNanos + 999_999n) / 1_000_000n);
}

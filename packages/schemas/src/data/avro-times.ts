/**
 * Converts Avro's dates, times and timestamps to and from ISO 8601. `Date` and `Temporal` cover only a fraction of the years that
 * a 64-bit timestamp can hold, and Java's largest long is a common way to say "never".
 */

/** The number of digits after the decimal point of the seconds. */
export type FractionDigits = 3 | 6 | 9;

const unitsPerSecond = { 3: 1e3, 6: 1e6, 9: 1e9 } as const;
const secondsPerDay = 86_400;
const msPerDay = 1_000 * secondsPerDay;
/** The Gregorian calendar repeats after 400 years, so any year can be shifted into the range of `Date.UTC`. */
const calendarCycle = { years: 400, days: 146_097 };
/** Counted from 1 March of the year 0. */
const daysBefore1970 = 719_468;
const maxYearDigits = 9;

/** Formats days since 1970. As in Java, a year before 0 or after 9999 has a sign. */
export function dateText(days: number): string {
  // This is Howard Hinnant's `civil_from_days`. Its years start in March, so that a leap day is the last day of a year.
  const cycles = Math.floor((days + daysBefore1970) / calendarCycle.days);
  const dayOfCycle = days + daysBefore1970 - cycles * calendarCycle.days;
  const leapDays = Math.floor(dayOfCycle / 1_460) - Math.floor(dayOfCycle / 36_524) + Math.floor(dayOfCycle / 146_096);
  const yearOfCycle = Math.floor((dayOfCycle - leapDays) / 365);
  const dayOfYear = dayOfCycle - (365 * yearOfCycle + Math.floor(yearOfCycle / 4) - Math.floor(yearOfCycle / 100));
  const monthsSinceMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * monthsSinceMarch + 2) / 5) + 1;
  const month = ((monthsSinceMarch + 2) % 12) + 1;
  const year = cycles * calendarCycle.years + yearOfCycle + (month <= 2 ? 1 : 0);
  const sign = year < 0 ? '-' : year > 9_999 ? '+' : '';
  return `${sign}${padded(Math.abs(year), 4)}-${padded(month, 2)}-${padded(day, 2)}`;
}

export function isTimeOfDay(units: number, digits: FractionDigits): boolean {
  return units >= 0 && units < secondsPerDay * unitsPerSecond[digits];
}

/** Formats a time of day. The fraction always has all its digits, so that the texts of one field sort by time. */
export function timeText(units: number, digits: FractionDigits): string {
  const fraction = units % unitsPerSecond[digits];
  const seconds = (units - fraction) / unitsPerSecond[digits];
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  return `${padded(hours, 2)}:${padded(minutes % 60, 2)}:${padded(seconds % 60, 2)}.${padded(fraction, digits)}`;
}

/** Formats a timestamp without a time zone. */
export function timestampText(units: number | bigint, digits: FractionDigits): string {
  const unitsPerDay = secondsPerDay * unitsPerSecond[digits];
  const rest = typeof units === 'number' ? units % unitsPerDay : Number(units % BigInt(unitsPerDay));
  const days = typeof units === 'number' ? (units - rest) / unitsPerDay : Number(units / BigInt(unitsPerDay));
  return rest < 0
    ? `${dateText(days - 1)}T${timeText(rest + unitsPerDay, digits)}`
    : `${dateText(days)}T${timeText(rest, digits)}`;
}

/** Returns days since 1970, or null unless the text is a date that fits in 32 bits. */
export function parseDate(text: string): number | null {
  const reader = new TimeReader(text);
  const days = reader.date();
  return reader.isAtEnd && days === (days | 0) ? days : null;
}

/** Returns null unless the text is a time of day that needs no rounding. */
export function parseTime(text: string, digits: FractionDigits): number | null {
  const reader = new TimeReader(text);
  const units = reader.time(digits);
  return reader.isAtEnd && !Number.isNaN(units) ? units : null;
}

/** Returns null unless the text is a timestamp that fits in 64 bits without rounding, and has a zone exactly if `hasZone`. */
export function parseDateTime(text: string, digits: FractionDigits, hasZone: boolean): number | bigint | null {
  const reader = new TimeReader(text);
  const days = reader.date();
  // SQL databases write a space in place of the T.
  if (!reader.accept('T') && !reader.accept(' ')) return null;
  const rest = reader.time(digits) - (hasZone ? reader.zoneSeconds() * unitsPerSecond[digits] : 0);
  if (!reader.isAtEnd || Number.isNaN(days + rest)) return null;
  const unitsPerDay = secondsPerDay * unitsPerSecond[digits];
  if (Number.isSafeInteger((Math.abs(days) + 2) * unitsPerDay)) return days * unitsPerDay + rest;
  const units = BigInt(days) * BigInt(unitsPerDay) + BigInt(rest);
  return BigInt.asIntN(64, units) === units ? units : null;
}

function padded(number: number, length: number): string {
  return String(number).padStart(length, '0');
}

/** Reads the parts of an ISO 8601 text in order. A method returns NaN if its part is invalid. */
class TimeReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#text.length;
  }

  accept(character: string): boolean {
    if (this.#text[this.#at] !== character) return false;
    this.#at++;
    return true;
  }

  /** Returns days since 1970. */
  date(): number {
    const sign = this.#sign();
    const year = Number.isNaN(sign) ? this.#digits(4) : sign * this.#digits(4, maxYearDigits);
    const month = this.accept('-') ? this.#digits(2) : Number.NaN;
    const day = this.accept('-') ? this.#digits(2) : Number.NaN;
    const cycles = Math.floor((year - 2_000) / calendarCycle.years);
    const shiftedYear = year - cycles * calendarCycle.years;
    const ms = Date.UTC(shiftedYear, month - 1, day);
    const exists = month >= 1 && month <= 12 && day >= 1 && (day <= 28 || ms < Date.UTC(shiftedYear, month, 1));
    return exists ? ms / msPerDay + cycles * calendarCycle.days : Number.NaN;
  }

  /** Returns the units since midnight. The seconds and their fraction are optional. */
  time(digits: FractionDigits): number {
    const minutes = this.#below(24) * 60 + (this.accept(':') ? this.#below(60) : Number.NaN);
    if (!this.accept(':')) return minutes * 60 * unitsPerSecond[digits];
    const seconds = minutes * 60 + this.#below(60);
    return seconds * unitsPerSecond[digits] + (this.accept('.') ? this.#fraction(digits) : 0);
  }

  /** Reads `Z`, or an offset from UTC such as `+01`, `+0100` or `+01:00`. */
  zoneSeconds(): number {
    if (this.accept('Z')) return 0;
    const sign = this.#sign();
    const hours = this.#below(24);
    const minutes = this.accept(':') || !this.isAtEnd ? this.#below(60) : 0;
    return sign * (hours * 60 + minutes) * 60;
  }

  #fraction(digits: FractionDigits): number {
    const start = this.#at;
    const fraction = this.#digits(1, digits) * 10 ** (digits - (this.#at - start));
    // Further zeros do not change the value.
    while (this.#text[this.#at] === '0') this.#at++;
    return fraction;
  }

  #sign(): number {
    return this.accept('+') ? 1 : this.accept('-') ? -1 : Number.NaN;
  }

  #below(limit: number): number {
    const number = this.#digits(2);
    return number < limit ? number : Number.NaN;
  }

  #digits(minCount: number, maxCount = minCount): number {
    let number = 0;
    let count = 0;
    for (; count < maxCount; count++, this.#at++) {
      const digit = this.#text.charCodeAt(this.#at) - 0x30;
      if (!(digit >= 0 && digit <= 9)) break;
      number = number * 10 + digit;
    }
    return count >= minCount ? number : Number.NaN;
  }
}

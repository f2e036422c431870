/**
 * JSON numbers with their exact decimal value. A double cannot hold 12345678901234.5678, and in binary arithmetic 19.99 is not a
 * multiple of 0.01.
 */
import { canonicalDecimal, parseDecimal, type Decimal } from '@jackdaw/base';

/** A number literal that a double would not reproduce, such as 1.50, 1e400 or one with 18 digits. */
export class NumberLiteral {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

/** A `number` stands for the shortest decimal that identifies it, so 0.1 is exactly one tenth. */
export type JsonNumber = number | bigint | NumberLiteral;

export function isJsonNumber(value: unknown): value is JsonNumber {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof NumberLiteral;
}

export function isJsonObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof NumberLiteral);
}

function decimalOf(value: JsonNumber): Decimal {
  return parseDecimal(String(value));
}

/** Returns a text that is the same for equal numbers, however they are written. */
export function canonicalNumber(value: JsonNumber): string {
  return canonicalDecimal(String(value));
}

/** Returns a negative number, zero or a positive number if `a` is less than, equal to or greater than `b`. */
export function compareNumbers(a: JsonNumber, b: JsonNumber): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  const x = decimalOf(a);
  const y = decimalOf(b);
  if (x.sign !== y.sign) return x.sign - y.sign;
  const magnitude = x.digits.length + x.exponent - (y.digits.length + y.exponent);
  if (magnitude !== 0) return x.sign * magnitude;
  if (x.digits === y.digits) return 0;
  return x.digits > y.digits ? x.sign : -x.sign;
}

export function isInteger(value: JsonNumber): boolean {
  return typeof value === 'number' ? Number.isInteger(value) : decimalOf(value).exponent >= 0;
}

/** `divisor` must not be zero. */
export function isMultipleOf(value: JsonNumber, divisor: JsonNumber): boolean {
  const x = decimalOf(value);
  const y = decimalOf(divisor);
  if (x.sign === 0) return true;
  if (x.exponent < y.exponent) return false;
  // Cap the zeros appended to the dividend, so that a huge exponent does not create a huge bigint. Each zero only adds a factor
  // of 2 and of 5, and the divisor has fewer than four of each per digit, so more zeros cannot change the result.
  const zeros = Math.min(x.exponent - y.exponent, 4 * y.digits.length);
  return BigInt(x.digits + '0'.repeat(zeros)) % BigInt(y.digits) === 0n;
}

/** Returns the value as a `number` if it is a safe integer. Returns null unless it is an integer that fits the given type. */
export function integerOf(value: JsonNumber, bits: 32 | 64, isSigned: boolean): number | bigint | null {
  if (typeof value === 'number' && value === (value | 0) && (isSigned || value >= 0)) return value | 0;
  if (!isInteger(value)) return null;
  const { sign, digits, exponent } = decimalOf(value);
  if (digits.length + exponent > 20) return null;
  const integer = BigInt(sign) * BigInt(digits + '0'.repeat(exponent));
  if (integer !== (isSigned ? BigInt.asIntN(bits, integer) : BigInt.asUintN(bits, integer))) return null;
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer;
}

/** Returns the nearest double, which is infinite if the value is out of range. */
export function doubleOf(value: JsonNumber): number {
  return Number(value instanceof NumberLiteral ? value.text : value);
}

/** Returns the nearest 32-bit float, which is infinite if the value is out of range. */
export function floatOf(value: JsonNumber): number {
  const double = doubleOf(value);
  const float = Math.fround(double);
  const other = 2 * double - float;
  if (float === double || !Number.isFinite(other) || Math.fround(other) !== other) return float;
  // The double is halfway between two floats, so rounding it again could pick the wrong one. The decimal value decides.
  const side = compareNumbers(value, new NumberLiteral(`${BigInt(double * 2 ** 150) * 5n ** 150n}e-150`));
  if (side === 0) return float;
  return side > 0 ? Math.max(float, other) : Math.min(float, other);
}

/** Returns the JSON for a double. JSON has no NaN and no infinity, so they become strings. */
export function doubleJson(value: number): number | string {
  return Number.isFinite(value) ? value : String(value);
}

/** Returns the JSON for a 32-bit float: the shortest decimal that identifies it. */
export function floatJson(value: number): number | string {
  if (value === 0 || !Number.isFinite(value)) return doubleJson(value);
  // Start at six digits, except for subnormal floats. A normal float preserves six decimal digits, so if a shorter decimal
  // identifies it, rounding to six digits gives that same decimal.
  for (let digits = Math.abs(value) < 2 ** -126 ? 1 : 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    // Many parsers round twice, by way of a double. The decimal must identify the float for them too.
    if (Math.fround(short) === value && floatOf(short) === value) return short;
  }
  return Number(value.toPrecision(9));
}

/** Returns the value of one of the strings that stand for NaN and the infinities, or null for any other value. */
export function nonFiniteOf(value: unknown): number | null {
  return value === 'NaN' || value === 'Infinity' || value === '-Infinity' ? Number(value) : null;
}

/**
 * Converts Avro's decimals to and from exact JSON numbers. Avro stores the *unscaled* value, such as 1250 for 12.50 with a scale
 * of 2, as a big-endian two's complement integer.
 */
import { limitTable, parseDecimal } from '@jackdaw/base';
import type { DecimalParams } from '../avro/logical-types.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { NumberLiteral, type JsonNumber } from './json-number.ts';

/** The limit for a JSON number, less the room for a sign and an exponent, so that every printed decimal can be parsed again. */
export const maxDecimalDigits = limitTable.numberDigits.value - 20;
/** The longest integer that is always exact in a double. */
const maxSafeBytes = 6;

/** Returns null if the bytes are empty, or the value has more digits than the precision. */
export function decimalJson(bytes: Uint8Array, { precision, scale }: DecimalParams): NumberLiteral | null {
  if (bytes.length === 0 || bytes.length > maxDecimalDigits) return null;
  const unscaled = integerIn(bytes);
  const sign = unscaled < 0 ? '-' : '';
  const digits = String(unscaled < 0 ? -unscaled : unscaled);
  if (digits.length > Math.min(precision, maxDecimalDigits)) return null;
  if (scale === 0) return new NumberLiteral(sign + digits);
  if (scale < 0 || scale > maxDecimalDigits) return new NumberLiteral(`${sign}${digits}E${-scale}`);
  const padded = digits.padStart(scale + 1, '0');
  return new NumberLiteral(`${sign}${padded.slice(0, -scale)}.${padded.slice(-scale)}`);
}

/** Returns null if the number would have to be rounded or is too large. `size` is null to use as few bytes as possible. */
export function decimalBytes(value: JsonNumber, { precision, scale }: DecimalParams, size: number | null): Uint8Array | null {
  const { sign, digits, exponent } = parseDecimal(String(value));
  if (sign === 0) return new Uint8Array(size ?? 1);
  const zeros = exponent + scale;
  if (zeros < 0 || digits.length + zeros > Math.min(precision, maxDecimalDigits)) return null;
  const magnitude = BigInt(digits + '0'.repeat(zeros));
  // In two's complement, -n has the inverted bits of n - 1.
  let rest = sign < 0 ? magnitude - 1n : magnitude;
  let length = 1;
  for (let high = rest >> 7n; high > 0n; high >>= 8n) length++;
  const bytes = new Uint8Array(size ?? length);
  for (let at = bytes.length - 1; at >= 0; at--, rest >>= 8n) bytes[at] = Number(rest & 255n) ^ (sign < 0 ? 255 : 0);
  return bytes;
}

/** Reads a `big-decimal`, which holds the unscaled value and then its own scale. Returns null if it is malformed. */
export function bigDecimalJson(bytes: Uint8Array): NumberLiteral | null {
  const reader = new ByteReader(bytes);
  try {
    const unscaled = reader.sized();
    const scale = Number(reader.long());
    return scale === (scale | 0) && reader.rest().length === 0 ? decimalJson(unscaled, { precision: Infinity, scale }) : null;
  } catch (error) {
    if (error instanceof InvalidDataError) return null;
    throw error;
  }
}

/** As in Java's `BigDecimal`, the scale is the one that the number is written with, so 1.50 keeps its last zero. */
export function bigDecimalBytes(value: JsonNumber): Uint8Array | null {
  const [mantissa = '', exponent = '0'] = String(value).toLowerCase().split('e');
  const scale = (mantissa.split('.')[1]?.length ?? 0) - Number(exponent);
  const unscaled = scale === (scale | 0) ? decimalBytes(value, { precision: Infinity, scale }, null) : null;
  if (unscaled === null) return null;
  const writer = new ByteWriter();
  writer.sized(unscaled);
  writer.long(scale);
  return writer.written();
}

function integerIn(bytes: Uint8Array): number | bigint {
  if (bytes.length > maxSafeBytes) return BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toHex()}`));
  let integer = (bytes[0] ?? 0) > 127 ? -1 : 0;
  for (const byte of bytes) integer = integer * 256 + byte;
  return integer;
}

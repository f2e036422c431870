/** Converts between the texts that the reference implementations exchange and Jackdaw's records, and corrupts encoded data. */
import type { Prng } from '@jackdaw/base';
import { exactJsonText, parseExactJson, type DataCodec } from '../../src/index.ts';
import { resultOf } from './tally.ts';

export const schemaId = 1;
export const recordHeader = '0000000001';

/** Returns the encoded data in hex, without the given header. */
export function encoded(codec: DataCodec, header: string, json: string): string {
  return resultOf(() => Buffer.from(codec.encode(parseExactJson(json))).toString('hex', header.length / 2));
}

export function decoded(codec: DataCodec, header: string, hex: string): string {
  return resultOf(() => exactJsonText(codec.decode(Buffer.from(header + hex, 'hex'))));
}

/** Rewrites JSON with sorted keys and with one spelling for each double. Integers keep all their digits. */
export function comparable(result: string): string {
  return result.startsWith('!') ? result : canonical(parseExactJson(result));
}

function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  if (typeof value !== 'object' || value === null) return exactJsonText(value);
  if (Object.getPrototypeOf(value) !== Object.prototype) return exactJsonText(Number(exactJsonText(value)));
  const entries = Object.entries(value).map(([name, inner]) => `${JSON.stringify(name)}:${canonical(inner)}`);
  return `{${entries.sort().join(',')}}`;
}

/** Truncates the data, appends a byte or replaces one. */
export function corrupted(hex: string, random: Prng): string {
  const at = 2 * random.below(Math.max(1, hex.length / 2));
  const byte = Buffer.of(random.below(random.chance(0.5) ? 256 : 32)).toString('hex');
  return pick(random, [hex.slice(0, at), hex + byte, hex.slice(0, at) + byte + hex.slice(at + 2)]);
}

export function pick<T>(random: Prng, values: readonly T[]): T {
  return values[random.below(values.length)] as T;
}

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** Returns the literal of a finite float or double with random bits. */
export function randomReal(random: Prng, type: 'float' | 'double'): string {
  const bytes = Buffer.from(random.bytes(8));
  const value = type === 'float' ? bytes.readFloatLE() : bytes.readDoubleLE();
  return Number.isFinite(value) ? value.toExponential() : '0.5';
}

/** True if two JSON texts are equal, except for numbers where `isSame` accepts the difference. */
export function differOnlyInNumbers(a: string, b: string, isSame: (a: number, b: number) => boolean): boolean {
  const token = /"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*|null|./gs;
  const first = a.match(token) ?? [];
  const second = b.match(token) ?? [];
  return (
    first.length === second.length && first.every((one, at) => one === second[at] || isSame(Number(one), Number(second[at])))
  );
}

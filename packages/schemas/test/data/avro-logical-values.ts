/** Every logical type of Avro, with a generator of its stored values in Avro's JSON encoding. */
import type { Prng } from '@jackdaw/base';

export interface LogicalType {
  readonly schema: { readonly type: string; readonly logicalType: string; readonly name?: string };
  /** Returns a value that is valid for the logical type. */
  readonly value: (random: Prng) => unknown;
}

const latin = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

/** Returns a signed integer of up to `bits` bits. Small and extreme values are as likely as the others. */
function integer(random: Prng, bits: number): bigint {
  if (random.chance(0.05)) return random.chance(0.5) ? 2n ** BigInt(bits - 1) - 1n : -(2n ** BigInt(bits - 1));
  return BigInt.asIntN(1 + random.below(bits), BigInt(`0x${random.bytes(16).toHex()}`));
}

/** Returns the two's complement, with as few bytes as possible unless `size` is given. */
function twosComplement(value: bigint, size = 1): string {
  if (BigInt.asIntN(8 * size, value) !== value) return twosComplement(value, size + 1);
  return latin(
    Buffer.from(
      BigInt.asUintN(8 * size, value)
        .toString(16)
        .padStart(2 * size, '0'),
      'hex',
    ),
  );
}

function decimal(precision: number, scale: number, size?: number): LogicalType {
  const carrier = size === undefined ? { type: 'bytes' } : { type: 'fixed', name: `Decimal${size}`, size };
  const schema = { ...carrier, logicalType: 'decimal', precision, scale };
  return { schema, value: (random) => twosComplement(integer(random, 128) % 10n ** BigInt(precision), size) };
}

function fixed(logicalType: string, name: string, size: number): LogicalType {
  const schema = { type: 'fixed', name, size, logicalType };
  return { schema, value: (random) => latin(random.bytes(size)) };
}

function bigDecimal(random: Prng): string {
  const unscaled = twosComplement(integer(random, 128));
  // Both the length and the scale are zigzag varints of one byte.
  return `${String.fromCharCode(2 * unscaled.length)}${unscaled}${String.fromCharCode(random.below(128))}`;
}

function uuid(random: Prng): string {
  return [4, 2, 2, 2, 6].map((size) => random.bytes(size).toHex()).join('-');
}

export const logicalTypes: readonly LogicalType[] = [
  decimal(9, 2),
  decimal(38, 18),
  decimal(20, 0),
  decimal(4, 4),
  decimal(9, 3, 4),
  decimal(30, 10, 16),
  { schema: { type: 'bytes', logicalType: 'big-decimal' }, value: bigDecimal },
  { schema: { type: 'string', logicalType: 'uuid' }, value: uuid },
  fixed('uuid', 'Id', 16),
  fixed('duration', 'Span', 12),
  { schema: { type: 'int', logicalType: 'date' }, value: (random) => integer(random, 32) },
  { schema: { type: 'int', logicalType: 'time-millis' }, value: (random) => random.below(86_400_000) },
  {
    schema: { type: 'long', logicalType: 'time-micros' },
    value: (random) => random.below(86_400) * 1e6 + random.below(1e6),
  },
  ...['timestamp', 'local-timestamp'].flatMap((kind) =>
    ['millis', 'micros', 'nanos'].map((unit) => ({
      schema: { type: 'long', logicalType: `${kind}-${unit}` },
      value: (random: Prng) => integer(random, 64),
    })),
  ),
];

/**
 * A bounds-checked reader for Avro's binary primitives, the counterpart of `byte-writer.ts`.
 */
import { exactText } from './exact-text.ts';
import { InvalidDataError } from './invalid-data-error.ts';

export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  byte(): number {
    return this.#bytes[this.#take(1)] ?? 0;
  }

  float(): number {
    return this.#view.getFloat32(this.#take(4), true);
  }

  double(): number {
    return this.#view.getFloat64(this.#take(8), true);
  }

  /** Reads a zigzag varint. Returns a bigint if the value is not a safe integer. */
  long(): number | bigint {
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.byte();
      low |= (byte & 127) << shift;
      if (byte < 128) return (low >>> 1) ^ -(low & 1);
    }
    // Timestamps take up to eight bytes, which are much cheaper to add up in two numbers than in a bigint.
    let high = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.byte();
      high |= (byte & 127) << shift;
      if (byte >= 128) continue;
      if (high >= 2 ** 25) return signed(BigInt(low) | (BigInt(high) << 28n));
      const half = high * 2 ** 27 + (low >>> 1);
      return (low & 1) === 0 ? half : -half - 1;
    }
    let all = BigInt(low) | (BigInt(high) << 28n);
    for (let shift = 56n; shift < 70n; shift += 7n) {
      const byte = this.byte();
      all |= BigInt(byte & 127) << shift;
      if (byte < 128 && all >> 64n === 0n) return signed(all);
      if (byte < 128) break;
    }
    throw new InvalidDataError('a number has more than 64 bits');
  }

  raw(length: number): Uint8Array {
    const start = this.#take(length);
    return this.#bytes.subarray(start, start + length);
  }

  sized(): Uint8Array {
    const length = this.long();
    if (length < 0) throw new InvalidDataError(`invalid length ${length}`);
    return this.raw(Number(length));
  }

  text(): string {
    return exactText(this.sized());
  }

  rest(): Uint8Array {
    return this.raw(this.#bytes.length - this.#at);
  }

  #take(length: number): number {
    const start = this.#at;
    if (length > this.#bytes.length - start) throw new InvalidDataError('the data is truncated');
    this.#at += length;
    return start;
  }
}

function signed(zigzag: bigint): number | bigint {
  const value = (zigzag >> 1n) ^ -(zigzag & 1n);
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

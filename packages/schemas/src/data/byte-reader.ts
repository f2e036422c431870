/**
 * A bounds-checked reader for Avro's binary primitives, the counterpart of `byte-writer.ts`.
 */
import { exactText } from './exact-text.ts';
import { InvalidDataError } from './invalid-data-error.ts';

/** Up to this length, a loop is faster than the native decoder. */
const maxLoopedLength = 12;
/** Floats are copied here, which is faster than creating a view of each record. */
const scratch = new DataView(new ArrayBuffer(8));

export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  byte(): number {
    return this.#bytes[this.#take(1)] ?? 0;
  }

  float(): number {
    return this.#copy(4).getFloat32(0, true);
  }

  double(): number {
    return this.#copy(8).getFloat64(0, true);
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
    return this.raw(this.#length());
  }

  text(): string {
    const length = this.#length();
    const start = this.#take(length);
    const ascii = length <= maxLoopedLength ? asciiText(this.#bytes, start, this.#at) : null;
    return ascii ?? exactText(this.#bytes.subarray(start, this.#at));
  }

  rest(): Uint8Array {
    return this.raw(this.remainingBytes);
  }

  get remainingBytes(): number {
    return this.#bytes.length - this.#at;
  }

  #length(): number {
    const length = this.long();
    if (length < 0) throw new InvalidDataError(`invalid length ${length}`);
    return Number(length);
  }

  #copy(length: number): DataView {
    const start = this.#take(length);
    for (let i = 0; i < length; i++) scratch.setUint8(i, this.#bytes[start + i] as number);
    return scratch;
  }

  #take(length: number): number {
    const start = this.#at;
    if (length > this.#bytes.length - start) throw new InvalidDataError('the data is truncated');
    this.#at += length;
    return start;
  }
}

/** Returns null if the bytes are not ASCII. */
function asciiText(bytes: Uint8Array, start: number, end: number): string | null {
  let text = '';
  for (let at = start; at < end; at++) {
    const byte = bytes[at] as number;
    if (byte > 127) return null;
    text += String.fromCharCode(byte);
  }
  return text;
}

function signed(zigzag: bigint): number | bigint {
  const value = (zigzag >> 1n) ^ -(zigzag & 1n);
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

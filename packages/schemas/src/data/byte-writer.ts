/**
 * A growable buffer for writing Avro's binary primitives.
 */
import { utf8Encode, utf8EncodeInto } from '@jackdaw/base';

const slabBytes = 16 * 1024;
/** From this length, the native encoder is faster than a loop. */
const minNativeLength = 32;

interface Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The bytes before this position belong to earlier writers. */
  readonly start: number;
}

/** The unused end of the last writer's buffer. Allocating a buffer takes longer than encoding a typical record. */
let spare: Slab | null = null;

export class ByteWriter {
  #bytes: Uint8Array;
  #view: DataView;
  #start: number;
  #position: number;

  constructor() {
    const { bytes, view, start } = spare ?? newSlab(slabBytes);
    spare = null;
    this.#bytes = bytes;
    this.#view = view;
    this.#start = this.#position = start;
  }

  byte(value: number): void {
    this.#room(1);
    this.#bytes[this.#position++] = value;
  }

  float(value: number): void {
    this.#room(4);
    this.#view.setFloat32(this.#position, value, true);
    this.#position += 4;
  }

  double(value: number): void {
    this.#room(8);
    this.#view.setFloat64(this.#position, value, true);
    this.#position += 8;
  }

  /** Writes a 64-bit integer as a zigzag varint. */
  long(value: number | bigint): void {
    if (typeof value === 'number' && value === (value | 0)) {
      let rest = ((value << 1) ^ (value >> 31)) >>> 0;
      for (; rest > 127; rest >>>= 7) this.byte((rest & 127) | 128);
      this.byte(rest);
      return;
    }
    const long = BigInt(value);
    let rest = BigInt.asUintN(64, (long << 1n) ^ (long >> 63n));
    for (; rest > 127n; rest >>= 7n) this.byte(Number(rest & 127n) | 128);
    this.byte(Number(rest));
  }

  raw(bytes: Uint8Array): void {
    this.#room(bytes.length);
    this.#bytes.set(bytes, this.#position);
    this.#position += bytes.length;
  }

  sized(bytes: Uint8Array): void {
    this.long(bytes.length);
    this.raw(bytes);
  }

  text(text: string): void {
    const lengthBefore = this.#position - this.#start;
    // Assume that the text is ASCII, as most are, and start over if it is not.
    this.long(text.length);
    if (this.#ascii(text)) return;
    this.#position = this.#start + lengthBefore;
    this.sized(utf8Encode(text));
  }

  /** Ends the writing. The result shares its buffer with those of other writers, so copy it to keep or transfer it. */
  written(): Uint8Array {
    if (this.#bytes.length === slabBytes) spare = { bytes: this.#bytes, view: this.#view, start: this.#position };
    return this.#bytes.subarray(this.#start, this.#position);
  }

  /** Writes one byte per character. Returns false if the text is not ASCII. */
  #ascii(text: string): boolean {
    this.#room(text.length);
    const start = this.#position;
    this.#position += text.length;
    if (text.length >= minNativeLength) return utf8EncodeInto(text, this.#bytes.subarray(start, this.#position)) === text.length;
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code > 127) return false;
      this.#bytes[start + at] = code;
    }
    return true;
  }

  #room(more: number): void {
    if (this.#position + more <= this.#bytes.length) return;
    const length = this.#position - this.#start;
    const { bytes, view } = newSlab(Math.max(slabBytes, length * 2, length + more));
    bytes.set(this.#bytes.subarray(this.#start, this.#position));
    this.#bytes = bytes;
    this.#view = view;
    this.#start = 0;
    this.#position = length;
  }
}

function newSlab(sizeBytes: number): Slab {
  const bytes = new Uint8Array(sizeBytes);
  return { bytes, view: new DataView(bytes.buffer), start: 0 };
}

/**
 * Packs numbers and texts into one string, which is the most compact variable-length value on the JavaScript heap: 16 bytes plus
 * one per Latin-1 character. An object needs 8 bytes for each field and 16 more for each timestamp, and a `Uint8Array` about 200.
 *
 * Packed strings never leave the process, so their format can change freely.
 */

/** Integers below this magnitude are packed as varints. Any other number is packed as text. */
const varintLimit = 2 ** 50;
/** Bounds the arguments of one call to `String.fromCharCode`. */
const maxPendingCodes = 4_096;

export class Packer {
  readonly #parts: string[] = [];
  #codes: number[] = [];

  number(value: number): this {
    if (!Number.isInteger(value) || Math.abs(value) >= varintLimit) return this.#varint(0).text(String(value));
    return this.#varint(value < 0 ? -2 * value : 2 * value + 1);
  }

  text(value: string): this {
    this.#varint(value.length);
    if (value === '') return this;
    this.#flush();
    this.#parts.push(value);
    return this;
  }

  bytes(value: Uint8Array): this {
    this.#varint(value.length);
    for (const byte of value) this.#push(byte);
    return this;
  }

  /**
   * Returns the packed string. It uses `join`, which yields a flat string, whereas concatenation would keep every part in memory.
   */
  finish(): string {
    this.#flush();
    return this.#parts.join('');
  }

  #varint(value: number): this {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#push(0x80 + (rest % 0x80));
    this.#push(rest);
    return this;
  }

  #push(code: number): void {
    if (this.#codes.push(code) >= maxPendingCodes) this.#flush();
  }

  #flush(): void {
    this.#parts.push(String.fromCharCode(...this.#codes));
    this.#codes = [];
  }
}

/** Reads values in the order in which they were packed. */
export class Unpacker {
  readonly #packed: string;
  #position = 0;

  constructor(packed: string) {
    this.#packed = packed;
  }

  get hasMore(): boolean {
    return this.#position < this.#packed.length;
  }

  number(): number {
    const code = this.#varint();
    if (code === 0) return Number(this.text());
    return code % 2 === 0 ? -code / 2 : (code - 1) / 2;
  }

  text(): string {
    const length = this.#varint();
    this.#position += length;
    return this.#packed.slice(this.#position - length, this.#position);
  }

  bytes(): Uint8Array {
    const bytes = new Uint8Array(this.#varint());
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.#packed.charCodeAt(this.#position++);
    return bytes;
  }

  #varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const code = this.#packed.charCodeAt(this.#position++);
      value += (code & 0x7f) * scale;
      if (!(code >= 0x80)) return value;
    }
  }
}

/** Returns the bytes that V8 needs for a string's characters: one each, or two each if any character is beyond Latin-1. */
export function charBytes(text: string): number {
  return text !== '' && /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}

/** The average overhead of a string: its header and its padding. */
export const stringBytes = 20;
/** The average memory of a `Map` entry. A table is between half full and full. */
export const mapEntryBytes = 44;

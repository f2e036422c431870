/**
 * Header blocks (HPACK, RFC 7541) for a connection without a dynamic table, which `openingFrames` turns off.
 *
 * Only `:status` is taken from the static table. The other fields that the stream needs are not in that table, or come from
 * `encodeHeaders`, which spells out every name.
 */
import { Buffer } from 'node:buffer';
import type { RpcHeaders } from '../rpc-network.ts';
import { FramingError } from './frames.ts';

/** The values of `:status` in the static table, from index 8 on. */
const staticStatuses = ['200', '204', '206', '304', '400', '404', '500'];
const firstStatusIndex = 8;
const lastStaticIndex = 61;

/**
 * HPACK's Huffman table: for each code length, the characters in the order of their codes. The code is canonical, so that is
 * enough to decode it. Only printable ASCII is covered, because gRPC allows nothing else in a header.
 */
const charactersByCodeLength: Readonly<Record<number, string>> = {
  5: '012aceiost',
  6: ' %-./3456789=A_bdfghlmnpru',
  7: ':BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz',
  8: '&*,;XZ',
  10: '!"()?',
  11: "'+|",
  12: '#>',
  13: '\0$@[]~',
  14: '^}',
  15: '<`{',
  19: '\\',
};
const longestCodeBits = 19;

export function encodeHeaders(headers: RpcHeaders): Buffer {
  const fields = Object.entries(headers).map(([name, value]) => [0, ...encodeString(name), ...encodeString(value)]);
  return Buffer.from(fields.flat());
}

/** Throws FramingError. */
export function decodeHeaders(block: Buffer): RpcHeaders {
  const reader = new BlockReader(block);
  const fields = new Map<string, string>();
  while (!reader.isAtEnd) {
    const first = reader.peek();
    const isTableSizeUpdate = (first & 0xe0) === 0x20;
    const isWholeFieldIndexed = first >= 0x80;
    const index = reader.integer(isWholeFieldIndexed ? 7 : first >= 0x40 ? 6 : isTableSizeUpdate ? 5 : 4);
    if (isTableSizeUpdate) continue;
    if (index > lastStaticIndex) throw new FramingError('a header refers to the dynamic table, whose size is 0');
    const status = staticStatuses[index - firstStatusIndex];
    const name = status !== undefined ? ':status' : index === 0 && !isWholeFieldIndexed ? reader.string() : undefined;
    const value = isWholeFieldIndexed ? status : reader.string();
    if (name !== undefined && value !== undefined) fields.set(name, value);
  }
  return Object.fromEntries(fields);
}

function encodeString(text: string): number[] {
  const bytes = Buffer.from(text, 'latin1');
  if (bytes.length < 0x7f) return [bytes.length, ...bytes];
  const length = [0x7f];
  let rest = bytes.length - 0x7f;
  for (; rest >= 0x80; rest >>= 7) length.push((rest & 0x7f) | 0x80);
  return [...length, rest, ...bytes];
}

class BlockReader {
  readonly #block: Buffer;
  #position = 0;

  constructor(block: Buffer) {
    this.#block = block;
  }

  get isAtEnd(): boolean {
    return this.#position === this.#block.length;
  }

  peek(): number {
    const byte = this.#block[this.#position];
    if (byte === undefined) throw new FramingError('a header block is truncated');
    return byte;
  }

  /** Reads an integer that starts in the low `prefixBits` of the next byte. */
  integer(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1;
    let value = this.#byte() & mask;
    if (value < mask) return value;
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.#byte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new FramingError('an integer in a header block is too large');
  }

  string(): string {
    const isHuffman = this.peek() >= 0x80;
    const length = this.integer(7);
    if (length > this.#block.length - this.#position) throw new FramingError('a header block is truncated');
    const bytes = this.#block.subarray(this.#position, this.#position + length);
    this.#position += length;
    return isHuffman ? decodeHuffman(bytes) : bytes.toString('latin1');
  }

  #byte(): number {
    const byte = this.peek();
    this.#position++;
    return byte;
  }
}

/** Decodes an HPACK Huffman string. At the first character that is not printable ASCII, it appends U+FFFD and stops. */
function decodeHuffman(bytes: Buffer): string {
  let text = '';
  /** The value of the bits read for the current character, minus the first Huffman code of that length. */
  let rank = 0;
  let codeBits = 0;
  for (const byte of bytes) {
    for (let bit = 7; bit >= 0; bit--) {
      rank = 2 * rank + ((byte >> bit) & 1);
      const characters = charactersByCodeLength[++codeBits] ?? '';
      if (rank < characters.length) {
        text += characters.charAt(rank);
        rank = codeBits = 0;
      } else if (codeBits === longestCodeBits) return `${text}\ufffd`;
      else rank -= characters.length;
    }
  }
  return text;
}

/**
 * The LZ4 block format: sequences that each consist of a token, literals and a match.
 *
 * It is implemented here because a decoder for untrusted input must enforce an output limit, which no available library does.
 * The format is specified in the LZ4 project's lz4_Block_format.md.
 */
import { codecLz4, CorruptCompressedError } from '@jackdaw/protocol';

import { copyLiterals, copyLongMatch, longRunBytes } from './bounded-output.ts';
import { findMatches, type Match, type MatchSink } from './match-finder.ts';

const minMatchBytes = 4;
/** A length nibble with this value means that more length bytes follow. */
const longLength = 15;
/**
 * The fast path keeps this distance from the end of the input and of the output. One of its sequences takes under 600 bytes. The
 * rest is for V8 13, which stops inlining a DataView's methods after an access close to its end, at twice the cost.
 */
const marginBytes = 1024;

/** Returns the worst-case compressed size of `count` bytes. */
export function lz4BlockBound(count: number): number {
  return count + Math.ceil(count / 255) + 16;
}

export interface Lz4Target {
  bytes: Uint8Array;
  /** The output range: writing starts at `position` and must stop before `limit`. */
  position: number;
  limit: number;
  /** The earliest position that a match may refer to: the start of the block, or of the frame if blocks are dependent. */
  historyStart: number;
}

/**
 * Decompresses one block. Returns the position after the output, or −1 if the output would exceed `target.limit`. Throws
 * `CorruptCompressedError` if the block is malformed.
 */
export function inflateLz4Block(block: Uint8Array, target: Lz4Target): number {
  const { bytes, limit, historyStart } = target;
  const end = block.length;
  const input = new DataView(block.buffer, block.byteOffset, end);
  const output = new DataView(bytes.buffer, bytes.byteOffset, limit);
  const cursor = { from: 0, position: target.position };
  while (cursor.from < end) {
    if (cursor.from < end - marginBytes) inflateCommonSequences(input, output, cursor, historyStart);
    let { from, position } = cursor;
    const token = block[from++] as number;
    let literals = token >>> 4;
    if (literals === longLength) {
      const extra = readLongLength(block, from);
      literals += extra;
      from += bytesOfLongLength(extra);
    }
    if (literals > end - from) corrupt('truncated literals');
    if (literals > limit - position) return -1;
    copyLiterals(block, from, { to: bytes, position, count: literals });
    position += literals;
    from += literals;
    if (from === end) return position;
    if (end - from < 2) corrupt('truncated match offset');
    const offset = (block[from] as number) | ((block[from + 1] as number) << 8);
    from += 2;
    if (offset === 0 || offset > position - historyStart) corrupt('a match offset points before the start of the data');
    let length = (token & longLength) + minMatchBytes;
    if (length === longLength + minMatchBytes) {
      const extra = readLongLength(block, from);
      length += extra;
      from += bytesOfLongLength(extra);
    }
    if (length > limit - position) return -1;
    if (length > longRunBytes) {
      position = copyLongMatch(bytes, position, { offset, length });
    } else {
      let source = position - offset;
      for (const stop = source + length; source < stop;) bytes[position++] = bytes[source++] as number;
    }
    cursor.from = from;
    cursor.position = position;
  }
  return corrupt('a block ends without its final literals');
}

/**
 * The fast path. It copies whole words and so writes a few bytes too many, which the next run overwrites. It stops at the
 * margins, and before any sequence that has a very long run, repeats less than a word, or is malformed.
 */
function inflateCommonSequences(
  input: DataView,
  output: DataView,
  cursor: { from: number; position: number },
  historyStart: number,
): void {
  const inputEnd = input.byteLength - marginBytes;
  const outputEnd = output.byteLength - marginBytes;
  let { from, position } = cursor;
  while (from < inputEnd && position < outputEnd) {
    const token = input.getUint8(from);
    let next = from + 1;
    let literals = token >>> 4;
    if (literals === longLength) literals += input.getUint8(next++);
    if (literals === longLength + 255) break;
    let done = 0;
    do {
      output.setInt32(position + done, input.getInt32(next + done, true), true);
      output.setInt32(position + done + 4, input.getInt32(next + done + 4, true), true);
      done += 8;
    } while (done < literals);
    next += literals;
    const offset = input.getUint16(next, true);
    next += 2;
    let length = token & longLength;
    if (length === longLength) length += input.getUint8(next++);
    let to = position + literals;
    if (length === longLength + 255 || offset < 4 || offset > to - historyStart) break;
    from = next;
    position = to + length + minMatchBytes;
    do {
      output.setInt32(to, output.getInt32(to - offset, true), true);
      output.setInt32(to + 4, output.getInt32(to + 4 - offset, true), true);
      output.setInt32(to + 8, output.getInt32(to + 8 - offset, true), true);
      output.setInt32(to + 12, output.getInt32(to + 12 - offset, true), true);
      to += 16;
    } while (to < position);
  }
  cursor.from = from;
  cursor.position = position;
}

/** Reads the extra length bytes at `from` and returns their sum. A byte of 255 means that another follows. */
function readLongLength(block: Uint8Array, from: number): number {
  let end = from;
  while (block[end] === 255) end++;
  if (end >= block.length) corrupt('truncated length');
  return (end - from) * 255 + (block[end] as number);
}

function bytesOfLongLength(extra: number): number {
  return Math.floor(extra / 255) + 1;
}

/** Compresses `source[start, end)`, at most 64 KiB, into `target`. Returns the position after the output. */
export function deflateLz4Block(
  source: Uint8Array,
  range: { start: number; end: number },
  target: { bytes: Uint8Array; position: number },
): number {
  const sink = new Lz4Sink(source, target.bytes, target.position);
  findMatches(source, range, sink);
  return sink.position;
}

class Lz4Sink implements MatchSink {
  position: number;
  readonly #source: Uint8Array;
  readonly #bytes: Uint8Array;

  constructor(source: Uint8Array, bytes: Uint8Array, position: number) {
    this.#source = source;
    this.#bytes = bytes;
    this.position = position;
  }

  onSequence(literalStart: number, literalEnd: number, match: Match): void {
    const count = literalEnd - literalStart;
    const extra = match.length - minMatchBytes;
    const isLast = match.length === 0;
    const lengthNibble = isLast ? 0 : Math.min(extra, longLength);
    this.#bytes[this.position++] = (Math.min(count, longLength) << 4) | lengthNibble;
    if (count >= longLength) this.#writeLength(count - longLength);
    copyLiterals(this.#source, literalStart, { to: this.#bytes, position: this.position, count });
    this.position += count;
    if (isLast) return;
    this.#bytes[this.position++] = match.offset;
    this.#bytes[this.position++] = match.offset >>> 8;
    if (extra >= longLength) this.#writeLength(extra - longLength);
  }

  #writeLength(rest: number): void {
    for (; rest >= 255; rest -= 255) this.#bytes[this.position++] = 255;
    this.#bytes[this.position++] = rest;
  }
}

function corrupt(detail: string): never {
  throw new CorruptCompressedError(codecLz4, detail);
}

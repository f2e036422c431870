/**
 * Compresses to the LZ4 block format: sequences that each consist of a token, literals and a match. The format is specified in
 * the LZ4 project's lz4_Block_format.md.
 */
import { copyRun } from './copy-run.ts';
import { findMatches, type Match, type MatchSink } from './match-finder.ts';

const minMatchBytes = 4;
/** A length nibble with this value means that more length bytes follow. */
const longLength = 15;

/** Returns the worst-case compressed size of `count` bytes. */
export function lz4BlockBound(count: number): number {
  return count + Math.ceil(count / 255) + 16;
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
    copyRun(this.#source, literalStart, this.#bytes, this.position, count);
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

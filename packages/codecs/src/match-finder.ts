/**
 * The greedy LZ77 match search shared by LZ4 and Snappy. A hash table maps each five-byte sequence to its last position.
 *
 * Like both formats, it favors speed over ratio. Matches keep the distance from the end of a block that LZ4 requires. Snappy
 * does not need that, but loses almost nothing by it.
 */

const maxHashBits = 14;
const minHashBits = 8;
const minMatchBytes = 4;
/** LZ4 block format: the last match starts at least 12 bytes before the end, and the last 5 bytes are literals. */
const lastMatchDistance = 12;
const lastLiteralBytes = 5;
/** After every 2^skipShift consecutive misses the search takes larger steps, to get through incompressible data quickly. */
const skipShift = 6;

/** Receives the search results: a run of literals followed by a match. */
export interface MatchSink {
  /** Reports the literals `[literalStart, literalEnd)` and the match that follows. A match length of 0 ends the block. */
  onSequence(literalStart: number, literalEnd: number, match: Match): void;
}

export interface Match {
  offset: number;
  length: number;
}

let sharedTable: Uint16Array | undefined;

/** Reports `source[start, end)`, at most 64 KiB, as sequences to `sink`. The `Match` object is reused between calls. */
export function findMatches(source: Uint8Array, range: { start: number; end: number }, sink: MatchSink): void {
  const { start } = range;
  const size = range.end - start;
  const view = new DataView(source.buffer, source.byteOffset + start, size);
  const match: Match = { offset: 0, length: 0 };
  const hashBits = Math.min(maxHashBits, Math.max(minHashBits, 32 - Math.clz32(size)));
  const hashShift = 32 - hashBits;
  // An unused slot points to the first byte, which is as good a candidate as any.
  const table = (sharedTable ??= new Uint16Array(1 << maxHashBits)).fill(0, 0, 1 << hashBits);
  let anchor = 0;
  let position = 1;
  let misses = 0;
  for (const last = size - lastMatchDistance; position < last;) {
    const sequence = view.getInt32(position, true);
    const slot = Math.imul(sequence + Math.imul(view.getUint8(position + 4), 0x85ebca77), 0x9e3779b1) >>> hashShift;
    const candidate = table[slot] as number;
    table[slot] = position;
    if (view.getInt32(candidate, true) !== sequence) {
      position += 1 + (misses++ >> skipShift);
      continue;
    }
    misses = 0;
    match.offset = position - candidate;
    match.length = matchLength(view, position, candidate, size - lastLiteralBytes);
    sink.onSequence(start + anchor, start + position, match);
    position += match.length;
    anchor = position;
  }
  match.offset = 0;
  match.length = 0;
  sink.onSequence(start + anchor, start + size, match);
}

function matchLength(view: DataView, position: number, candidate: number, end: number): number {
  let length = minMatchBytes;
  for (; position + length + 4 <= end; length += 4) {
    const difference = view.getInt32(candidate + length) ^ view.getInt32(position + length);
    // The words are big-endian, so each equal byte at their start is eight leading zeros.
    if (difference !== 0) return length + (Math.clz32(difference) >>> 3);
  }
  while (position + length < end && view.getUint8(candidate + length) === view.getUint8(position + length)) length++;
  return length;
}

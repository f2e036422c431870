/**
 * The greedy LZ77 match search shared by LZ4 and Snappy. A hash table maps each four-byte sequence to its last position.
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

let table: Int32Array | undefined;

/** Reports `source[start, end)`, at most 64 KiB, as sequences to `sink`. The `Match` object is reused between calls. */
export function findMatches(source: Uint8Array, range: { start: number; end: number }, sink: MatchSink): void {
  const { start, end } = range;
  const view = new DataView(source.buffer, source.byteOffset, source.length);
  const match: Match = { offset: 0, length: 0 };
  const hashBits = Math.min(maxHashBits, Math.max(minHashBits, 32 - Math.clz32(end - start)));
  const hashShift = 32 - hashBits;
  table ??= new Int32Array(1 << maxHashBits);
  // Entries are positions relative to `start`, plus one. Zero means an empty slot.
  table.fill(0, 0, 1 << hashBits);
  let anchor = start;
  let position = start;
  let misses = 0;
  for (const last = end - lastMatchDistance; position < last;) {
    const sequence = view.getInt32(position, true);
    const slot = Math.imul(sequence, 0x9e3779b1) >>> hashShift;
    const candidate = start + (table[slot] as number) - 1;
    table[slot] = position - start + 1;
    if (candidate < start || view.getInt32(candidate, true) !== sequence) {
      position += 1 + (misses++ >> skipShift);
      continue;
    }
    misses = 0;
    match.offset = position - candidate;
    match.length = matchLength(view, position, candidate, end - lastLiteralBytes);
    sink.onSequence(anchor, position, match);
    position += match.length;
    anchor = position;
  }
  match.offset = 0;
  match.length = 0;
  sink.onSequence(anchor, end, match);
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

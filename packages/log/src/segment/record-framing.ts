/**
 * Follows the length fields of a damaged batch's records, to find how far the batch extends when its header cannot tell.
 *
 * A record counts only as far as its own length and the lengths of its fields agree. Compressed records cannot be followed.
 */

export interface Framing {
  /** The number of bytes, from the start of the batch, that are known to belong to it. May exceed the bytes available. */
  readonly sizeBytes: number;
  /** True if a complete record ends there, so that the next batch may start there. */
  readonly endsWithRecord: boolean;
}

const headerBytes = 61;
const maxVarintBytes = 10;

/** `bytes` start with the batch's header, which is not read. */
export function followRecords(bytes: Uint8Array): Framing {
  let framing: Framing = { sizeBytes: headerBytes, endsWithRecord: false };
  for (;;) {
    const next = followRecord(bytes, framing.sizeBytes);
    if (next === null) return framing;
    if (!next.endsWithRecord) return next;
    framing = next;
  }
}

/** Returns null if no record starts at `start`. */
function followRecord(bytes: Uint8Array, start: number): Framing | null {
  const cursor = { bytes, position: start };
  const length = readVarint(cursor);
  const end = cursor.position + length;
  // Kafka does not use a record's attributes byte, so it must be 0.
  if (!(length > 0) || bytes[cursor.position++] !== 0) return null;
  const [timestampDelta, offsetDelta] = [readVarint(cursor), readVarint(cursor)];
  if (Number.isNaN(timestampDelta) || !(offsetDelta >= 0)) return null;
  let known: Framing | null = null;
  const skipField = (): boolean => {
    const sizeBytes = readVarint(cursor);
    cursor.position += Math.max(0, sizeBytes);
    if (!(sizeBytes >= -1 && cursor.position <= end)) return false;
    known = { sizeBytes: cursor.position, endsWithRecord: false };
    return true;
  };
  const skipKeyAndValue = (): boolean => skipField() && skipField();
  if (!skipKeyAndValue()) return known;
  let headers = readVarint(cursor);
  while (headers > 0 && skipKeyAndValue()) headers--;
  return headers === 0 && cursor.position === end ? { sizeBytes: end, endsWithRecord: true } : known;
}

/** Reads a zigzag varint. Returns NaN if it is too long or cut off. */
function readVarint(cursor: { readonly bytes: Uint8Array; position: number }): number {
  let value = 0;
  for (let i = 0; i < maxVarintBytes; i++) {
    const byte = cursor.bytes[cursor.position++];
    if (byte === undefined) break;
    value += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }
  return Number.NaN;
}

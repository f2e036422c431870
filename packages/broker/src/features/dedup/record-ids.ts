/** Finds the deduplication ids in a batch's records. It allocates nothing for a record without one. */
import { limitTable } from '@jackdaw/base';
import { dedupIdHeader, keyedId, overlapIdPrefix, readVarint, RecordCursor, retryIdPrefix } from '@jackdaw/protocol';

export interface RecordId {
  readonly batchIndex: number;
  /** The header's bytes, one for each character. Null if there are none, or too many. */
  readonly id: string | null;
  /** True for a record with a null value, which makes the id usable again. */
  readonly isRelease: boolean;
  /** The value of the preceding id header, if there is one. See `idMarkers`. */
  readonly marker: string | null;
}

export const maxIdBytes = limitTable.dedupIdBytes.value;
const headerKey = Buffer.from(dedupIdHeader);

/**
 * Which records get a keyed id. An ordered queue has `all` in its job topic. Its schedule topic has `allButCancellations`,
 * because a cancellation without a key releases the id for every key.
 */
export type Keying = 'none' | 'all' | 'allButCancellations';

/** `records` are the uncompressed records of a valid batch. */
export function* eachRecordId(records: Uint8Array, keying: Keying = 'none'): Generator<RecordId, void> {
  const bytes = Buffer.from(records.buffer, records.byteOffset, records.length);
  const cursor = new RecordCursor(bytes);
  const reader = { bytes, position: 0, end: bytes.length };
  for (let batchIndex = 0; !cursor.isAtEnd(); batchIndex++) {
    cursor.advance();
    reader.position = cursor.headersPosition;
    const isRelease = cursor.valueLength < 0;
    let id: string | null = null;
    let marker: string | null = null;
    for (let index = 0; index < cursor.headersCount; index++) {
      const keyLength = readVarint(reader);
      const isId = keyLength === headerKey.length && startsWithKey(bytes, reader.position);
      reader.position += keyLength;
      const valueLength = Math.max(readVarint(reader), 0);
      if (isId) {
        if (id?.startsWith(retryIdPrefix) === true && marker === null) yield { batchIndex, id, isRelease, marker };
        marker = id;
        id = bytes.toString('latin1', reader.position, reader.position + Math.min(valueLength, maxIdBytes + 1));
      }
      reader.position += valueLength;
    }
    if (id === null) continue;
    if (id === '' || id.length > maxIdBytes) id = null;
    else if (keying !== 'none' && isKeyed(id, cursor, keying)) id = keyedId(id, cursor.key());
    yield { batchIndex, id, isRelease, marker };
  }
}

function isKeyed(id: string, { keyLength, valueLength }: RecordCursor, keying: Keying): boolean {
  if (id.startsWith(retryIdPrefix) || id.startsWith(overlapIdPrefix)) return false;
  return keying === 'all' || keyLength >= 0 || valueLength >= 0;
}

function startsWithKey(bytes: Uint8Array, position: number): boolean {
  for (let index = 0; index < headerKey.length; index++) if (bytes[position + index] !== headerKey[index]) return false;
  return true;
}

/**
 * The index of aborted transactions whose markers are in one segment (Kafka's TransactionIndex and AbortedTxn).
 *
 * A `read_committed` fetch includes aborted records, together with a list that lets the client skip them. The index is small,
 * so it stays in memory. `.txnindex` is written when the segment is sealed or the log is closed, and only if it has entries.
 * Recovery rebuilds it after an unclean shutdown (B6).
 *
 * A wrong entry would hide committed records from consumers, and compaction would delete them. The format has no checksum, so
 * `.txnindex.crc` holds one (`recovery/aborted-transactions.ts`).
 */

import { floorIndex, utf8Decode, utf8Encode, type Offset } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';

/** An aborted transaction, from its first offset to its abort marker (KIP-98). */
export interface AbortedTransaction {
  producerId: number;
  firstOffset: Offset;
  lastOffset: Offset;
  lastStableOffset: Offset;
}

const currentVersion = 0;
const entryBytes = 34;
const twoTo32 = 0x1_0000_0000;

export function encodeTransactionIndex(aborted: readonly AbortedTransaction[]): Uint8Array {
  const bytes = new Uint8Array(aborted.length * entryBytes);
  const view = new DataView(bytes.buffer);
  for (const [i, entry] of aborted.entries()) {
    const position = i * entryBytes;
    view.setInt16(position, currentVersion);
    const values = [entry.producerId, entry.firstOffset, entry.lastOffset, entry.lastStableOffset];
    for (const [field, value] of values.entries()) {
      view.setInt32(position + 2 + field * 8, Math.floor(value / twoTo32));
      view.setUint32(position + 6 + field * 8, value % twoTo32);
    }
  }
  return bytes;
}

/** The content of `.txnindex.crc`: the index's CRC, and the size of the segment that the index covers. */
export function transactionIndexChecksum(index: Uint8Array, segmentBytes: number): Uint8Array {
  return utf8Encode(`${crcText(index)} ${segmentBytes}\n`);
}

export function matchesChecksum(index: Uint8Array, checksum: Uint8Array): boolean {
  return utf8Decode(checksum).startsWith(crcText(index));
}

/** Whether the segment has grown since the checksum was written, so that the index may lack entries. */
export function isChecksumOutdated(checksum: Uint8Array, segmentBytes: number): boolean {
  return !(Number(utf8Decode(checksum).split(' ')[1]) >= segmentBytes);
}

function crcText(index: Uint8Array): string {
  return crc32c(index).toString(16).padStart(8, '0');
}

/** Parses a transaction index. Returns null if it is invalid and must be rebuilt from the log. */
export function decodeTransactionIndex(bytes: Uint8Array, baseOffset: Offset): AbortedTransaction[] | null {
  if (bytes.length % entryBytes !== 0) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const aborted: AbortedTransaction[] = [];
  let previousLastOffset = -1;
  for (let position = 0; position < bytes.length; position += entryBytes) {
    const int64 = (field: number): number =>
      view.getInt32(position + 2 + field * 8) * twoTo32 + view.getUint32(position + 6 + field * 8);
    if (view.getInt16(position) > currentVersion || int64(2) < baseOffset || int64(2) <= previousLastOffset) return null;
    previousLastOffset = int64(2);
    aborted.push({ producerId: int64(0), firstOffset: int64(1), lastOffset: int64(2), lastStableOffset: int64(3) });
  }
  return aborted;
}

/**
 * Adds the transactions that overlap [fetchOffset, upperBoundOffset) to `found`. Returns true if later segments need not be
 * searched, because an entry's last stable offset has reached the upper bound.
 */
export function collectAborted(
  aborted: readonly AbortedTransaction[],
  range: { fetchOffset: Offset; upperBoundOffset: Offset },
  found: AbortedTransaction[],
): boolean {
  // The entries are sorted by marker offset.
  for (let i = floorIndex(aborted, range.fetchOffset - 1, ({ lastOffset }) => lastOffset) + 1; i < aborted.length; i++) {
    const entry = aborted[i] as AbortedTransaction;
    if (entry.firstOffset < range.upperBoundOffset) found.push(entry);
    if (entry.lastStableOffset >= range.upperBoundOffset) return true;
  }
  return false;
}

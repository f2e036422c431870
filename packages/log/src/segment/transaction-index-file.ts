/**
 * The formats of `.txnindex` (Kafka's AbortedTxn) and of its checksum file.
 *
 * A wrong entry would hide committed records from consumers, and compaction would delete them. Kafka's format has no checksum, so
 * `.txnindex.crc` holds one (`recovery/aborted-transactions.ts`).
 */
import { utf8Decode, utf8Encode, type Offset } from '@jackdaw/base';

/** An aborted transaction, from its first offset to its abort marker (KIP-98). */
export interface AbortedTransaction {
  producerId: number;
  firstOffset: Offset;
  lastOffset: Offset;
  lastStableOffset: Offset;
}

export const entryBytes = 34;
const currentVersion = 0;
const twoTo32 = 0x1_0000_0000;

export function writeEntry(bytes: Uint8Array, position: number, entry: AbortedTransaction): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset + position, entryBytes);
  view.setInt16(0, currentVersion);
  for (const [field, value] of [entry.producerId, entry.firstOffset, entry.lastOffset, entry.lastStableOffset].entries()) {
    view.setInt32(2 + field * 8, Math.floor(value / twoTo32));
    view.setUint32(6 + field * 8, value % twoTo32);
  }
}

/** Parses entries without validating them. */
export function readEntries(bytes: Uint8Array): AbortedTransaction[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const int64 = (position: number): number => view.getInt32(position) * twoTo32 + view.getUint32(position + 4);
  const entries: AbortedTransaction[] = [];
  for (let at = 0; at < bytes.length; at += entryBytes) {
    entries.push({
      producerId: int64(at + 2),
      firstOffset: int64(at + 10),
      lastOffset: int64(at + 18),
      lastStableOffset: int64(at + 26),
    });
  }
  return entries;
}

/** Parses all or part of an index whose markers are at or above `minOffset`. Returns null if it is invalid. */
export function decodeTransactionIndex(bytes: Uint8Array, minOffset: Offset): AbortedTransaction[] | null {
  if (bytes.length % entryBytes !== 0) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const entries = readEntries(bytes);
  const isValid = ({ lastOffset }: AbortedTransaction, i: number): boolean =>
    view.getInt16(i * entryBytes) <= currentVersion && lastOffset > (entries[i - 1]?.lastOffset ?? minOffset - 1);
  return entries.every(isValid) ? entries : null;
}

/** The content of `.txnindex.crc`: the index's CRC, and the size of the segment that the index covers. */
export function transactionIndexChecksum(crc: number, segmentBytes: number): Uint8Array {
  return utf8Encode(`${crcText(crc)} ${segmentBytes}\n`);
}

export function matchesChecksum(crc: number, checksum: Uint8Array): boolean {
  return utf8Decode(checksum).startsWith(crcText(crc));
}

/** Whether the segment has grown since the checksum was written, so that the index may lack entries. */
export function isChecksumOutdated(checksum: Uint8Array, segmentBytes: number): boolean {
  return !(Number(utf8Decode(checksum).split(' ')[1]) >= segmentBytes);
}

function crcText(crc: number): string {
  return crc.toString(16).padStart(8, '0');
}

/**
 * Recovers what it can from journal frames that fail their CRC. One frame holds the records of many logs, so one flipped bit must
 * not cost all of them.
 *
 * A single flipped bit is corrected. A wrong correction cannot produce wrong records, because every batch has its own CRC. After
 * worse damage, the batches that are still valid are taken from the frame one by one.
 */
import type { BytePosition } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchSizeInBytes, crc32c, isValidCrc } from '@jackdaw/protocol';
import { findFlippedBit, flipBit, singleBitVariants } from '../disk/bit-errors.ts';
import { entryHeaderBytes, frameHeaderBytes, idBytes, frameMagic, readEntry, type JournalEntry } from './journal-frames.ts';

const batchHeaderBytes = 61;

/** Repairs the frame at `start` in place if its only defect is one flipped bit. Returns whether it was repaired. */
export function correctFrame(file: Buffer, start: BytePosition, secret: string): boolean {
  if (start + frameHeaderBytes > file.length) return false;
  const found = file.toString('latin1', start + 12, start + 12 + idBytes);
  if (found.split('').filter((character, i) => character !== secret[i]).length > 1) return false;
  const [sizeBytes, crc] = [file.readUInt32BE(start + 4), file.readUInt32BE(start + 8)];
  const fits = (size: number): boolean => size >= frameHeaderBytes && start + size <= file.length;
  const sizes = [sizeBytes, ...singleBitVariants(sizeBytes, 32)];
  const trueSize = sizes.find((size) => fits(size) && crc32c(file, start + 12, start + size) === crc);
  if (trueSize !== undefined) {
    // If only the magic number is wrong, repair it only if it differs in one bit. A torn write can leave it zero, and such a
    // frame was never acknowledged.
    if (trueSize === sizeBytes && !singleBitVariants(frameMagic, 32).includes(file.readUInt32BE(start))) return false;
    file.writeUInt32BE(frameMagic, start);
    file.writeUInt32BE(trueSize, start + 4);
    return true;
  }
  if (!fits(sizeBytes)) return false;
  const covered = file.subarray(start + 12, start + sizeBytes);
  const bit = findFlippedBit(covered, crc);
  if (bit === 'checksum') file.writeUInt32BE(crc32c(covered), start + 8);
  else if (bit !== null) flipBit(covered, bit);
  return bit !== null;
}

/**
 * Returns one entry per valid batch in a corrupt frame. Control entries are skipped, because they have no checksum of their
 * own.
 */
export function intactEntries(frame: Buffer): JournalEntry[] {
  const entries: JournalEntry[] = [];
  for (let at = frameHeaderBytes; at + 2 <= frame.length && at + entryHeaderBytes + frame.readUInt16BE(at) <= frame.length;) {
    const { entry, next } = readEntry(frame, at);
    const { batches } = entry;
    for (let start = 0; batches.length - start >= batchHeaderBytes;) {
      const end = start + batchSizeInBytes(batches, start);
      if (end < start + batchHeaderBytes || end > batches.length) break;
      const [from, to] = [batchBaseOffset(batches, start), batchLastOffset(batches, start) + 1];
      const isInRange = from >= entry.from && to <= entry.to && (start > 0 || from === entry.from);
      if (isInRange && isValidCrc(batches, start)) entries.push({ ...entry, from, to, batches: batches.subarray(start, end) });
      start = end;
    }
    at = next;
  }
  return entries;
}

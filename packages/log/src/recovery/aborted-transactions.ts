/**
 * Loads the transaction indexes of a log that is being opened, and checks each against its `.txnindex.crc`.
 *
 * A mismatch alone is not damage: a crash can come between the two writes, and an older release rewrites the index without the
 * checksum. So the index is rebuilt from the batches, and only reported if the result differs from the file and matches the
 * checksum. If both files are gone, `.hasaborts` shows that there was an index.
 *
 * If both files were restored from an old copy, they match each other. That is detected from the segment size in the checksum
 * file, which is then smaller than the actual size.
 */
import { crc32c } from '@jackdaw/protocol';
import { readSmallFile, readSmallRange } from '../disk/fs.ts';
import { hasAbortsSuffix, timeIndexSuffix, transactionChecksumSuffix, transactionIndexSuffix } from '../files/file-names.ts';
import type { Segment } from '../segment/segment.ts';
import { decodeTransactionIndex, entryBytes, isChecksumOutdated, matchesChecksum } from '../segment/transaction-index-file.ts';

const chunkBytes = 4_096 * entryBytes;

export class AbortedTransactionLoader {
  /** The segments whose transaction index must be rebuilt from their batches. */
  readonly toRebuild = new Set<Segment>();
  /** The stored checksum of each segment whose transaction index was saved completely but does not match it. */
  readonly #mismatches = new Map<Segment, Uint8Array>();
  /** The file size of each transaction index that may be outdated, because its segment has grown since it was saved. */
  readonly #outdated = new Map<Segment, number>();
  readonly #lost = new Set<Segment>();

  /** `isHalfDeleted`: a crash interrupted the deletion of the segment, which explains missing files. Throws StorageError. */
  load(segment: Segment, isHalfDeleted: boolean): void {
    const { fs } = segment.context;
    const index = readIndex(segment);
    const checksum = readSmallFile(fs, segment.path(transactionChecksumSuffix));
    const isMismatch = checksum !== null && !matchesChecksum(index.crc, checksum);
    // The time index is written last. Without it, a crash may have come between the checksum and the index.
    const wasSaved = fs.stat(segment.path(timeIndexSuffix)) !== null;
    if (isMismatch && wasSaved) this.#mismatches.set(segment, checksum);
    // A crash right after compaction leaves a segment without any index, although it may have aborted transactions.
    const isMissing = index.sizeBytes === 0 && segment.sizeBytes > 0 && !wasSaved;
    const isLost = index.sizeBytes === 0 && checksum === null && fs.stat(segment.path(hasAbortsSuffix)) !== null;
    if (isLost && !isHalfDeleted) this.#lost.add(segment);
    const isOutdated = checksum !== null && !isMismatch && isChecksumOutdated(checksum, segment.sizeBytes);
    if (isOutdated) this.#outdated.set(segment, index.sizeBytes);
    if (isMissing || isLost || isMismatch || isOutdated || !index.isValid) {
      segment.aborted.clear();
      this.toRebuild.add(segment);
    }
    // Written by Kafka or an older release. The next flush adds the checksum.
    if (checksum === null && index.sizeBytes > 0) segment.hasUnsavedIndexes = true;
  }

  /**
   * Reports the transaction index files that turned out to be missing, outdated or corrupt. Call this after the indexes have been
   * rebuilt.
   */
  reportDamage(): void {
    for (const segment of this.#lost) {
      // An empty rebuilt index means that nothing was lost. An older release deletes an index that it no longer needs, but leaves
      // `.hasaborts`.
      if (segment.aborted.sizeBytes === 0) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({
        path,
        problem: 'it is missing',
        consequence: 'it is rebuilt from the batches',
        outcome: 'repaired',
      });
    }
    for (const [segment, sizeBytes] of this.#outdated) {
      if (segment.aborted.sizeBytes <= sizeBytes) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({
        path,
        problem: 'it is older than its segment',
        consequence: 'it is rebuilt from the batches',
        outcome: 'repaired',
      });
    }
    for (const [segment, checksum] of this.#mismatches) {
      if (!matchesChecksum(segment.aborted.crc(), checksum)) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({
        path,
        problem: 'its checksum does not match',
        consequence: 'it is rebuilt from the batches',
        outcome: 'repaired',
      });
    }
  }
}

/** Reads the index file into the segment in chunks, because it may be very large. A missing file counts as empty. */
function readIndex(segment: Segment): { readonly sizeBytes: number; readonly crc: number; readonly isValid: boolean } {
  const { fs } = segment.context;
  const path = segment.path(transactionIndexSuffix);
  const index = { sizeBytes: 0, crc: 0, isValid: true };
  segment.aborted.clear();
  if (fs.stat(path) === null) return index;
  const file = fs.open(path, 'read');
  try {
    let minOffset = segment.baseOffset;
    for (const sizeBytes = fs.size(file); index.sizeBytes < sizeBytes;) {
      const chunk = readSmallRange(fs, file, index.sizeBytes, Math.min(chunkBytes, sizeBytes - index.sizeBytes));
      if (chunk.length === 0) break;
      index.sizeBytes += chunk.length;
      index.crc = crc32c(chunk, 0, chunk.length, index.crc);
      const entries = index.isValid ? decodeTransactionIndex(chunk, minOffset) : null;
      index.isValid = entries !== null;
      for (const entry of entries ?? []) segment.aborted.append(entry);
      minOffset = (entries?.at(-1)?.lastOffset ?? 0) + 1;
    }
    return index;
  } finally {
    fs.close(file);
  }
}

/**
 * Loads the transaction indexes of a log that is being opened, and checks each against its `.txnindex.crc`.
 *
 * A mismatch alone is not damage: a crash can come between the two writes, and an older release rewrites the index without the
 * checksum. So the index is rebuilt from the batches, and only reported if the result differs from the file and matches the
 * checksum. If both files are gone, `.hasaborts` shows that there was an index.
 *
 * An old copy of both files is consistent in itself, but the checksum file names a smaller segment.
 */
import { readSmallFile } from '../disk/fs.ts';
import { hasAbortsSuffix, timeIndexSuffix, transactionChecksumSuffix, transactionIndexSuffix } from '../files/file-names.ts';
import type { Segment } from '../segment/segment.ts';
import {
  decodeTransactionIndex,
  encodeTransactionIndex,
  isChecksumOutdated,
  matchesChecksum,
} from '../segment/transaction-index.ts';

export class AbortedTransactionLoader {
  /** The segments whose transaction index must be rebuilt from their batches. */
  readonly toRebuild = new Set<Segment>();
  /** Checksums that do not match their index, although it was saved completely. */
  readonly #mismatches = new Map<Segment, Uint8Array>();
  /** The sizes in bytes of indexes that were saved before their segment grew. */
  readonly #outdated = new Map<Segment, number>();
  readonly #lost = new Set<Segment>();

  /** `isHalfDeleted`: a crash interrupted the deletion of the segment, which explains missing files. Throws StorageError. */
  load(segment: Segment, isHalfDeleted: boolean): void {
    const { fs } = segment.context;
    const index = readSmallFile(fs, segment.path(transactionIndexSuffix)) ?? new Uint8Array(0);
    const checksum = readSmallFile(fs, segment.path(transactionChecksumSuffix));
    const isMismatch = checksum !== null && !matchesChecksum(index, checksum);
    // The time index is written last. Without it, a crash may have come between the checksum and the index.
    const wasSaved = fs.stat(segment.path(timeIndexSuffix)) !== null;
    if (isMismatch && wasSaved) this.#mismatches.set(segment, checksum);
    // A crash right after compaction leaves a segment without any index, although it may have aborted transactions.
    const isMissing = index.length === 0 && segment.sizeBytes > 0 && !wasSaved;
    const isLost = index.length === 0 && checksum === null && fs.stat(segment.path(hasAbortsSuffix)) !== null;
    if (isLost && !isHalfDeleted) this.#lost.add(segment);
    const isOutdated = checksum !== null && !isMismatch && isChecksumOutdated(checksum, segment.sizeBytes);
    if (isOutdated) this.#outdated.set(segment, index.length);
    const aborted = isMissing || isLost || isMismatch || isOutdated ? null : decodeTransactionIndex(index, segment.baseOffset);
    if (aborted === null) this.toRebuild.add(segment);
    else segment.aborted = aborted;
    // Written by Kafka or an older release. The next flush adds the checksum.
    if (checksum === null && index.length > 0) segment.hasUnsavedIndexes = true;
  }

  /** Call this after the rebuild. */
  reportDamage(): void {
    for (const segment of this.#lost) {
      // An older release removes an index that is no longer needed, but not the other files.
      if (segment.aborted.length === 0) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({ path, problem: 'it is missing', consequence: 'it is rebuilt from the batches' });
    }
    for (const [segment, sizeBytes] of this.#outdated) {
      if (encodeTransactionIndex(segment.aborted).length <= sizeBytes) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({
        path,
        problem: 'it is older than its segment',
        consequence: 'it is rebuilt from the batches',
      });
    }
    for (const [segment, checksum] of this.#mismatches) {
      if (!matchesChecksum(encodeTransactionIndex(segment.aborted), checksum)) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({
        path,
        problem: 'its checksum does not match',
        consequence: 'it is rebuilt from the batches',
      });
    }
  }
}

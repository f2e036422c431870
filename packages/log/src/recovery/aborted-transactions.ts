/**
 * Loads the transaction indexes of a log that is being opened, and checks each against its `.txnindex.crc`.
 *
 * A mismatch alone is not damage: a crash can come between the two writes, and an older release rewrites the index without the
 * checksum. So the index is rebuilt from the batches, and only reported if the result differs from the file and matches the
 * checksum.
 */
import { readSmallFile } from '../disk/fs.ts';
import { timeIndexSuffix, transactionChecksumSuffix, transactionIndexSuffix } from '../files/file-names.ts';
import type { Segment } from '../segment/segment.ts';
import { decodeTransactionIndex, encodeTransactionIndex, transactionIndexChecksum } from '../segment/transaction-index.ts';

export class AbortedTransactionLoader {
  /** Segments whose aborted transactions have to be found in the batches again. */
  readonly toRebuild = new Set<Segment>();
  /** Checksums that do not match their index. */
  readonly #mismatches = new Map<Segment, Uint8Array>();

  /** Throws StorageError. */
  load(segment: Segment): void {
    const { fs } = segment.context;
    const index = readSmallFile(fs, segment.path(transactionIndexSuffix)) ?? new Uint8Array(0);
    const checksum = readSmallFile(fs, segment.path(transactionChecksumSuffix));
    if (checksum !== null && !matches(index, checksum)) this.#mismatches.set(segment, checksum);
    // A crash right after compaction leaves a segment without any index, although it may have aborted transactions.
    const isMissing = index.length === 0 && segment.sizeBytes > 0 && fs.stat(segment.path(timeIndexSuffix)) === null;
    const aborted = isMissing || this.#mismatches.has(segment) ? null : decodeTransactionIndex(index, segment.baseOffset);
    if (aborted === null) this.toRebuild.add(segment);
    else segment.aborted = aborted;
    // Written by Kafka or an older release. The next flush adds the checksum.
    if (checksum === null && index.length > 0) segment.hasUnsavedIndexes = true;
  }

  /** Call this after the rebuild. */
  reportDamage(): void {
    for (const [segment, checksum] of this.#mismatches) {
      if (!matches(encodeTransactionIndex(segment.aborted), checksum)) continue;
      const path = segment.path(transactionIndexSuffix);
      segment.context.onDamagedFile?.({ path, problem: 'its checksum is wrong', consequence: 'it is rebuilt from the batches' });
    }
  }
}

function matches(index: Uint8Array, checksum: Uint8Array): boolean {
  return Buffer.compare(transactionIndexChecksum(index), checksum) === 0;
}

/**
 * The output of a compaction, `<baseOffset>.log.cleaned`, which will replace one or more segments.
 *
 * The file has no offset gaps. Offsets whose records were all removed are covered by an empty batch (61 bytes), one per leader
 * epoch. A compacted log is therefore as contiguous as any other, and a gap always indicates corruption (B3).
 *
 * If a tombstone or a marker has expired among those offsets, there are two empty batches with different marks, and the first
 * ends where it was. A follower that has received it then need not copy the log afresh (`removal-marks.ts`).
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch, encodeBatch, noLeaderEpoch } from '@jackdaw/protocol';
import { join } from 'node:path';
import { cleanedSuffix, logSuffix, segmentFileName } from '../files/file-names.ts';
import { StorageError, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { maxRelativeOffset } from '../segment/offset-index.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import { newTransactionIndex } from '../segment/segment.ts';
import type { TransactionIndex } from '../segment/transaction-index.ts';
import { SegmentIndexes } from '../segment/segment-indexes.ts';
import { removalMarks } from './removal-marks.ts';

/** The log that the compacted file will become part of. */
export interface RewrittenLog {
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  /**
   * Throws a `noSpace` StorageError if the disk lacks room for `bytes`. Maintenance writes may use part of the reserved space.
   */
  readonly expectRoom: (bytes: number, isUpkeep: boolean) => void;
}

/** Batches are buffered up to this size and then written together. */
const writeBytes = 256 << 10;
/** The file is synced in steps of this size, because the fsyncs that producers wait for would queue behind a larger one. */
export const syncStepBytes = 8 << 20;

export class CompactedFile {
  readonly baseOffset: Offset;
  readonly indexes: SegmentIndexes;
  #aborted: TransactionIndex | null = null;
  sizeBytes = 0;
  readonly #log: RewrittenLog;
  readonly #path: string;
  #file: FileHandle | null;
  #nextOffset: Offset;
  /** The leader epoch of the batches dropped since the last written batch, or null if none were dropped. */
  #droppedEpoch: LeaderEpoch | null = null;
  readonly #hasMarks: boolean;
  /** The offset after the last batch that was added or dropped. */
  #inputEnd: Offset;
  /** The offset after the last removed offset at which a tombstone or a marker may have expired. */
  #expiredEnd: Offset = 0;
  #buffered: Uint8Array[] = [];
  #bufferedBytes = 0;
  #syncedBytes = 0;

  /** `hasMarks` gives the empty batches removal marks. Throws StorageError. */
  constructor(log: RewrittenLog, baseOffset: Offset, { hasMarks = false } = {}) {
    const { fs, directory } = log.segments.context;
    this.#log = log;
    this.baseOffset = baseOffset;
    this.#nextOffset = baseOffset;
    this.#inputEnd = baseOffset;
    this.#hasMarks = hasMarks;
    this.indexes = new SegmentIndexes(baseOffset);
    this.#path = join(directory.path, segmentFileName(baseOffset, logSuffix) + cleanedSuffix);
    this.#file = fs.open(this.#path, 'write');
    // Discard any content left by a compaction that crashed.
    fs.truncate(this.#file, 0);
  }

  /** The aborted transactions whose marker is in this file and that still have a data batch. */
  get aborted(): TransactionIndex {
    return (this.#aborted ??= newTransactionIndex(this.#log.segments.context));
  }

  /** Hands the transaction index over to the new segment, so that `discard` does not close it. */
  takeAborted(): TransactionIndex {
    const { aborted } = this;
    this.#aborted = null;
    return aborted;
  }

  get #fs(): Fs {
    return this.#log.segments.context.fs;
  }

  /** Appends a retained batch. Batches must be added or dropped in offset order. Throws StorageError. */
  add(batch: Uint8Array): void {
    this.#advanceInput(batchBaseOffset(batch, 0), batchLastOffset(batch, 0) + 1);
    this.#coverTo(batchBaseOffset(batch, 0));
    this.#append(batch);
  }

  /** `hasExpired` is true if a tombstone or a marker in the batch expires now, or may have expired earlier. */
  drop(batch: Uint8Array, hasExpired: boolean): void {
    const leaderEpoch = batchLeaderEpoch(batch, 0);
    this.#advanceInput(batchBaseOffset(batch, 0), batchLastOffset(batch, 0) + 1);
    if (this.#droppedEpoch !== leaderEpoch) this.#coverTo(batchBaseOffset(batch, 0));
    this.#droppedEpoch = leaderEpoch;
    if (hasExpired) this.#expiredEnd = this.#inputEnd;
  }

  /** An offset gap in the input comes from Kafka's compaction, which may have removed anything there. */
  #advanceInput(baseOffset: Offset, endOffset: Offset): void {
    if (baseOffset > this.#inputEnd) this.#expiredEnd = baseOffset;
    this.#inputEnd = endOffset;
  }

  /** Syncs the file if it has grown by `syncStepBytes`. Call this regularly while adding batches. Rejects with StorageError. */
  async syncIfDue(): Promise<void> {
    if (this.#file === null || this.sizeBytes - this.#syncedBytes < syncStepBytes) return;
    this.flush();
    this.#syncedBytes = this.sizeBytes;
    await this.#fs.dataSync(this.#file);
  }

  /** Covers all remaining offsets below `endOffset` and fsyncs the file. Does not sync the directory entry. */
  async finish(endOffset: Offset): Promise<void> {
    this.#advanceInput(endOffset, endOffset);
    // If the log already had a gap after this segment, `endOffset` may be beyond the offsets that one segment can hold.
    this.#coverTo(Math.min(endOffset, this.baseOffset + maxRelativeOffset + 1));
    this.flush();
    this.indexes.complete();
    if (this.#file !== null) await this.#fs.dataSync(this.#file);
    this.#close();
  }

  /** Closes and deletes the unfinished file. */
  discard(): void {
    this.#aborted?.close();
    this.#close();
    try {
      this.#fs.unlink(this.#path);
    } catch (error) {
      // Ignore a storage error. A leftover file is removed at the next startup.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** Fills the offset gap before `endOffset` with empty batches that have the leader epoch of the removed records. */
  #coverTo(endOffset: Offset): void {
    const leaderEpoch = this.#droppedEpoch ?? this.#log.epochs.epochForOffset(endOffset - 1) ?? noLeaderEpoch;
    this.#droppedEpoch = null;
    if (this.#hasMarks) this.#appendEmpty(Math.min(this.#expiredEnd, endOffset), leaderEpoch, removalMarks.expired);
    this.#appendEmpty(endOffset, leaderEpoch, this.#hasMarks ? removalMarks.superseded : removalMarks.unknown);
  }

  #appendEmpty(endOffset: Offset, leaderEpoch: LeaderEpoch, baseTimestamp: number): void {
    if (endOffset <= this.#nextOffset) return;
    const baseOffset = this.#nextOffset;
    this.#append(encodeBatch({ records: [], baseOffset, lastOffset: endOffset - 1, leaderEpoch, baseTimestamp }));
  }

  #append(batch: Uint8Array): void {
    const interval = this.#log.segments.context.indexIntervalBytes;
    this.indexes.add(batch, 0, { filePosition: this.sizeBytes, interval });
    this.sizeBytes += batch.length;
    this.#nextOffset = batchLastOffset(batch, 0) + 1;
    this.#buffered.push(batch);
    this.#bufferedBytes += batch.length;
    if (this.#bufferedBytes >= writeBytes) this.flush();
  }

  /** Writes the buffered batches, after which the caller may reuse their memory. Throws StorageError. */
  flush(): void {
    if (this.#file === null || this.#bufferedBytes === 0) return;
    this.#log.expectRoom(this.#bufferedBytes, true);
    writeFully(this.#fs, this.#file, this.#buffered, this.sizeBytes - this.#bufferedBytes);
    this.#buffered = [];
    this.#bufferedBytes = 0;
  }

  #close(): void {
    if (this.#file !== null) this.#fs.close(this.#file);
    this.#file = null;
  }
}

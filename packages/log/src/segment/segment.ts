/**
 * One segment of a log: `<baseOffset>.log` and its indexes.
 *
 * The last segment of a log is active: it takes the appends, and its indexes are in memory. Sealed segments load on demand.
 * `OpenSegments` may close any file that is not pinned. Index files are written by `saveIndexes`, as part of the flush
 * that follows a roll, and when the log closes; until then recovery would rebuild them.
 */

import { assert, type BytePosition, type Offset } from '@jackdaw/base';
import { dirname, join } from 'node:path';
import {
  hasAbortsSuffix,
  logSuffix,
  offsetIndexSuffix,
  segmentFileName,
  sizeSuffix,
  timeIndexSuffix,
  transactionChecksumSuffix,
  transactionIndexSuffix,
} from '../files/file-names.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import type { PartitionDirectory } from '../files/partition-directory.ts';
import { syncOrFailNow } from '../disk/final-sync.ts';
import { StorageError, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
import { transactionIndexChecksum } from './transaction-index-file.ts';
import { TransactionIndex } from './transaction-index.ts';
import { firstDamagedOffset } from './first-damage.ts';
import { maxRelativeOffset } from './offset-index.ts';
import type { OpenSegments } from './open-segments.ts';
import { loadIndexes, rebuildIndexes, SegmentIndexes, type IndexedLog } from './segment-indexes.ts';
import { writeSizeFile } from './size-file.ts';

/** What all segments of a log share. */
export interface SegmentContext {
  readonly fs: Fs;
  readonly directory: PartitionDirectory;
  readonly openSegments: OpenSegments;
  /** `index.interval.bytes`. */
  indexIntervalBytes: number;
  readonly onDamagedFile?: DamageListener | undefined;
  /** Called when a segment's `damagedFrom` is set. */
  readonly onCorrupt?: (() => void) | undefined;
}

export function newTransactionIndex({ fs, directory, openSegments }: SegmentContext): TransactionIndex {
  return new TransactionIndex((bytes) => openSegments.transactionPages.add(fs, dirname(directory.path), bytes));
}

export class Segment {
  readonly baseOffset: Offset;
  readonly context: SegmentContext;
  /** The wall-clock creation time. For a segment found at startup, it is an estimate (see `recovery/creation-times.ts`). */
  createdMs: number;
  /** True while `createdMs` is only the modification time that the file had at startup. */
  isFirstTimestampUnread = false;
  lastAppendMs: number;
  /** A fixed per-segment jitter that keeps many logs from rolling at the same time (`segment.jitter.ms`). */
  jitterMs = 0;
  /** Transactions that were aborted by a marker in this segment, in order. */
  readonly aborted: TransactionIndex;
  isActive = false;
  /** The suffix of the file with the batches. A compacted segment is read from its `.swap` file until that is renamed. */
  fileSuffix: string = logSuffix;
  /** True once retention has synced the segment's directory entry. */
  isNameSynced = false;
  /** True while the index files are out of date. The indexes stay in memory until they are saved. */
  hasUnsavedIndexes = false;
  /** True if the file has an unsynced truncation, which a crash could undo. */
  hasUnsyncedTruncation = false;
  /** True from recovery until the next sync. The killed process may have truncated the file without syncing it. */
  isInherited = false;
  /** True if the file was truncated, or a failed append was rolled back, and the next append must sync it first. */
  #mayGrowBack = false;
  /** True if the segment is sealed and its indexes are saved, but its size file is not. */
  #hasUnsavedSize = false;
  #sizeBytes: BytePosition;
  /** The loaded indexes, or null. Always loaded for the active segment. */
  #indexes: SegmentIndexes | null = null;
  #loading: Promise<SegmentIndexes> | null = null;
  /** The max timestamp and its offset, cached for when the indexes are not loaded. */
  #knownTimestamp: { timestamp: number; offset: Offset };
  /** The max timestamp as read from the batches by this process, or null if it is known only from the time index. */
  #confirmedTimestamp: number | null = null;
  #file: FileHandle | null = null;
  #pins = 0;
  #truncations = 0;
  #isDeleted = false;
  #damagedFrom: Offset | null = null;

  constructor(
    context: SegmentContext,
    baseOffset: Offset,
    state: { sizeBytes: BytePosition; createdMs: number; aborted?: TransactionIndex },
  ) {
    this.context = context;
    this.aborted = state.aborted ?? newTransactionIndex(context);
    this.baseOffset = baseOffset;
    this.createdMs = state.createdMs;
    this.lastAppendMs = state.createdMs;
    this.#sizeBytes = state.sizeBytes;
    this.#knownTimestamp = { timestamp: -1, offset: baseOffset };
  }

  /** Creates an empty active segment. Its directory entry is not durable until the directory is synced. */
  static create(context: SegmentContext, baseOffset: Offset, nowMs: number): Segment {
    const segment = new Segment(context, baseOffset, { sizeBytes: 0, createdMs: nowMs });
    const file = context.fs.open(segment.path(logSuffix), 'write');
    segment.#file = file;
    segment.#confirmedTimestamp = -1;
    // Discard any data left by a roll that a crash partly undid.
    if (context.fs.size(file) > 0) context.fs.truncate(file, 0);
    segment.becomeActive(new SegmentIndexes(baseOffset));
    return segment;
  }

  get sizeBytes(): BytePosition {
    return this.#sizeBytes;
  }

  get isDeleted(): boolean {
    return this.#isDeleted;
  }

  /** The offset of the first damaged batch that was found while state was derived from this segment, or null. */
  get damagedFrom(): Offset | null {
    return this.#damagedFrom;
  }

  /** Reports a damaged batch, so that it is repaired like one that a read has found (B3). */
  markDamaged(offset: Offset): void {
    if (this.#isDeleted || offset >= (this.#damagedFrom ?? Infinity)) return;
    this.#damagedFrom = offset;
    this.context.onCorrupt?.();
  }

  /** Finds and reports the damage that has stopped a scan. The segment must be acquired. Rejects with StorageError. */
  async locateDamage(): Promise<void> {
    if (this.#damagedFrom !== null || this.#isDeleted) return;
    const truncations = this.#truncations;
    const offset = await firstDamagedOffset(this.indexedLog());
    if (offset !== null && truncations === this.#truncations) this.markDamaged(offset);
  }

  get isPinned(): boolean {
    return this.#pins > 0;
  }

  get indexBytes(): number {
    return this.#indexes?.sizeBytes ?? 0;
  }

  /** The segment's indexes. They must be loaded, as they always are for the active segment. */
  get indexes(): SegmentIndexes {
    assert(this.#indexes !== null, 'the indexes of a segment are not loaded', this.baseOffset);
    return this.#indexes;
  }

  /** Largest timestamp of a batch, or −1; with the last offset of the first batch that has it. */
  get maxTimestamp(): { timestamp: number; offset: Offset } {
    if (this.#indexes === null) return this.#knownTimestamp;
    return { timestamp: this.#indexes.maxTimestamp, offset: this.#indexes.maxTimestampOffset };
  }

  /** Caches the time index's last entry, so that the max timestamp is available without loading the indexes. */
  setKnownTimestamp(known: { timestamp: number; offset: Offset }): void {
    this.#knownTimestamp = known;
  }

  get isTimestampConfirmed(): boolean {
    return this.#confirmedTimestamp !== null;
  }

  confirmTimestamp(timestamp: number): void {
    this.#confirmedTimestamp = timestamp;
  }

  /**
   * Returns the time from which retention measures the segment's age: its max timestamp. If that is missing or in the future,
   * returns the last append time, so that the segment still expires (B19).
   */
  agesFrom(nowMs: number): number {
    const timestamp = Math.max(this.maxTimestamp.timestamp, this.#confirmedTimestamp ?? -1);
    return timestamp >= 0 && timestamp <= nowMs ? timestamp : this.lastAppendMs;
  }

  path(suffix: string): string {
    return join(this.context.directory.path, segmentFileName(this.baseOffset, suffix));
  }

  // Appending ---------------------------------------------------------------------------------------------------

  /** Whether the offset fits this segment's 32-bit relative offsets (B13). */
  canHold(offset: Offset): boolean {
    return offset >= this.baseOffset && offset - this.baseOffset <= maxRelativeOffset;
  }

  /**
   * Appends whole batches without syncing, and returns their file position. A failed write is rolled back and throws
   * StorageError: `noSpace` if the disk is full, or `io` if the disk or the rollback failed.
   */
  append(batches: Uint8Array, nowMs: number): BytePosition {
    assert(this.isActive, 'append to a sealed segment', this.baseOffset);
    const position = this.#sizeBytes;
    const file = this.file();
    if (this.#mayGrowBack) {
      // Sync the truncation first. A crash that undid it but kept this append would restore the removed batches, followed by
      // valid ones. Replication would not notice, because it compares only the epoch of the last batch.
      syncOrFailNow(this.context.fs, file, this.path(logSuffix));
      this.#mayGrowBack = false;
    }
    try {
      writeFully(this.context.fs, file, [batches], position);
    } catch (error) {
      this.#undoAppend(file, position);
      throw error;
    }
    this.#sizeBytes = position + batches.length;
    this.lastAppendMs = nowMs;
    this.hasUnsavedIndexes = true;
    return position;
  }

  /** Syncs the file's data, unless the segment is deleted. Rejects with StorageError. */
  async sync(): Promise<void> {
    if (this.#isDeleted) return;
    this.#pins++;
    try {
      this.isInherited = false;
      this.hasUnsyncedTruncation = false;
      await this.context.fs.dataSync(this.file());
    } finally {
      this.release();
    }
  }

  #undoAppend(file: FileHandle, sizeBytes: BytePosition): void {
    try {
      if (this.context.fs.size(file) === sizeBytes) return;
      this.hasUnsyncedTruncation = true;
      this.#mayGrowBack = true;
      this.context.fs.truncate(file, sizeBytes);
    } catch (error) {
      throw new StorageError('io', this.path(logSuffix), 'failed to roll back a failed append', error);
    }
  }

  /** Makes this the active segment. */
  becomeActive(indexes: SegmentIndexes): void {
    this.#indexes = indexes;
    this.isActive = true;
    if (this.#file === null) this.context.openSegments.forget(this);
    else this.context.openSegments.addActive(this, this.#file);
  }

  /** Installs indexes that a scan has built. The next flush saves them. */
  takeIndexes(indexes: SegmentIndexes): void {
    this.#damagedFrom = null;
    this.#indexes = indexes;
    this.hasUnsavedIndexes = true;
  }

  /** Closes the segment to further appends. The next flush writes its index files. */
  seal(): void {
    this.indexes.complete();
    if (this.#confirmedTimestamp !== null)
      this.#confirmedTimestamp = Math.max(this.#confirmedTimestamp, this.indexes.maxTimestamp);
    this.hasUnsavedIndexes = true;
    this.isActive = false;
    this.context.openSegments.activeIndexes.forget(this);
    this.context.openSegments.touch(this);
  }

  // Reading -----------------------------------------------------------------------------------------------------

  /** Loads the indexes if necessary, and pins the segment until `release` is called. */
  async acquire(): Promise<SegmentIndexes> {
    this.#pins++;
    try {
      return this.#indexes ?? (await this.#load());
    } catch (error) {
      this.release();
      throw error;
    }
  }

  /** Keeps the file open while `use` runs, without loading the indexes. */
  async whilePinned<T>(use: () => Promise<T>): Promise<T> {
    this.#pins++;
    try {
      return await use();
    } finally {
      this.release();
    }
  }

  release(): void {
    this.#pins--;
    assert(this.#pins >= 0, 'a segment was released more often than acquired');
    if (this.#isDeleted) this.#evictIfUnused();
    else if (!this.isActive) this.context.openSegments.touch(this);
  }

  async #load(): Promise<SegmentIndexes> {
    this.#loading ??= this.#loadAndInstall().finally(() => (this.#loading = null));
    return this.#loading;
  }

  async #loadAndInstall(): Promise<SegmentIndexes> {
    const { indexes, wereRebuilt } = await loadIndexes(this.indexedLog());
    if (indexes.isPartial) await this.locateDamage();
    // A truncation during the load may have made this the active segment, with its own indexes.
    if (this.#indexes !== null) return this.#indexes;
    this.#indexes = indexes;
    if (wereRebuilt && !indexes.isPartial) this.hasUnsavedIndexes = true;
    return indexes;
  }

  /** Rebuilds a sealed segment's indexes after they have proved wrong. The caller must have acquired the segment. */
  async rebuildIndexes(): Promise<SegmentIndexes> {
    assert(!this.isActive, 'the indexes of the active segment are made in memory');
    const rebuilt = await rebuildIndexes(this.indexedLog());
    if (rebuilt.isPartial) await this.locateDamage();
    if (this.isActive) return this.indexes;
    this.#indexes = rebuilt;
    if (!rebuilt.isPartial) this.hasUnsavedIndexes = true;
    return rebuilt;
  }

  indexedLog(): IndexedLog {
    const { fs, indexIntervalBytes } = this.context;
    return {
      fs,
      file: this.file(),
      baseOffset: this.baseOffset,
      sizeBytes: this.#sizeBytes,
      interval: indexIntervalBytes,
      path: (suffix) => this.path(suffix),
    };
  }

  /**
   * Returns the `.log` file's handle, opening it if necessary. Pin the segment to use the handle after an `await`. A deleted
   * segment's file is never recreated.
   */
  file(): FileHandle {
    if (this.#file !== null) return this.#file;
    const { fs, openSegments } = this.context;
    const file = fs.open(this.path(this.fileSuffix), this.#isDeleted ? 'read' : 'write');
    this.#file = file;
    if (this.isActive) openSegments.addActive(this, file);
    else if (!this.#isDeleted) openSegments.touch(this);
    return file;
  }

  /** Closes the file unless the segment is pinned. It is reopened on demand. */
  closeIfUnpinned(): void {
    if (this.#pins === 0) this.#closeFile();
  }

  evict(): void {
    if (this.#indexes !== null) this.#knownTimestamp = this.maxTimestamp;
    if (!this.hasUnsavedIndexes || this.#isDeleted) this.#indexes = null;
    this.#closeFile();
  }

  #closeFile(): void {
    if (this.#file !== null) this.context.fs.close(this.#file);
    this.#file = null;
  }

  // Truncating, saving and closing ------------------------------------------------------------------------------

  /** Truncates the file at a batch boundary. `indexes` must describe the remaining batches. */
  truncateTo(position: BytePosition, indexes: SegmentIndexes): void {
    this.forgetSize();
    this.context.fs.truncate(this.file(), position);
    this.hasUnsyncedTruncation = true;
    this.#mayGrowBack = true;
    this.#sizeBytes = position;
    this.#indexes = indexes;
    this.#confirmedTimestamp = null;
    this.#truncations++;
    if (this.#damagedFrom !== null && this.#damagedFrom >= indexes.nextOffset) this.#damagedFrom = null;
    this.hasUnsavedIndexes = true;
    this.aborted.truncateTo(indexes.nextOffset);
  }

  /**
   * Writes the index files and syncs them, off the event loop. Without `isSynced`, a power loss may damage the offset and time
   * indexes, which are then rebuilt (B4).
   */
  async saveIndexes({ isSynced = true } = {}): Promise<void> {
    if (!this.hasUnsavedIndexes || this.#isDeleted) return;
    const indexes = await this.acquire();
    try {
      // An active segment stays dirty, because it may be appended to during the write.
      this.hasUnsavedIndexes = this.isActive;
      const [isSealed, truncations] = [!this.isActive, this.#truncations];
      // Make the segment's directory entry durable first. If a crash left the indexes without the segment, recovery would report
      // it as lost.
      const { fs, directory } = this.context;
      if (!this.isActive && fs.stat(this.path(timeIndexSuffix)) === null) await fs.syncDirectory(directory.path);
      const abortedBytes = this.aborted.sizeBytes;
      if (abortedBytes > 0) {
        // Write the checksum first, so that an incomplete index is not mistaken for an older release's index without one.
        await this.#saveFile(transactionChecksumSuffix, [transactionIndexChecksum(this.aborted.crc(), this.#sizeBytes)]);
        await this.#saveFile(transactionIndexSuffix, this.aborted.chunks(abortedBytes));
        await this.#markAborts();
      } else if (!this.#isDeleted) {
        // These files rarely exist, and a failed unlink costs several times as much as a stat.
        const paths = [hasAbortsSuffix, transactionChecksumSuffix, transactionIndexSuffix].map((suffix) => this.path(suffix));
        for (const path of paths) if (fs.stat(path) !== null) fs.unlink(path);
      }
      if (indexes.isPartial) return;
      // Write the offset and time indexes last, because recovery takes a time index as proof that the transaction index was
      // saved.
      await this.#saveFile(offsetIndexSuffix, [indexes.offsets.toBytes().slice()], isSynced);
      await this.#saveFile(timeIndexSuffix, [indexes.times.toBytes().slice()], isSynced);
      this.#hasUnsavedSize = isSealed && truncations === this.#truncations;
    } catch (error) {
      this.hasUnsavedIndexes = true;
      if (!this.#isDeleted) throw error;
    } finally {
      this.release();
    }
  }

  get hasUnsavedSize(): boolean {
    return this.#hasUnsavedSize && !this.#isDeleted;
  }

  /**
   * Writes the size file. `endOffset` is the next segment's base offset. This segment and all earlier ones must have been synced.
   * Rejects with StorageError.
   */
  async saveSize(endOffset: Offset): Promise<void> {
    this.#hasUnsavedSize = false;
    this.context.directory.onNamesChanged();
    await writeSizeFile(this.context.fs, this.path(sizeSuffix), { sizeBytes: this.#sizeBytes, endOffset });
  }

  /** Removes the size file, because the segment is about to change. Throws StorageError. */
  forgetSize(): void {
    this.#hasUnsavedSize = false;
    this.context.fs.unlink(this.path(sizeSuffix));
  }

  /** Creates the `.hasaborts` marker. Most segments have no transaction index, so a lost one would otherwise go unnoticed. */
  async #markAborts(): Promise<void> {
    const { fs, directory } = this.context;
    if (this.#isDeleted || fs.stat(this.path(hasAbortsSuffix)) !== null) return;
    // Make the transaction index's directory entry durable first. A marker without the index would be reported as a lost index
    // after a crash.
    await fs.syncDirectory(directory.path);
    await this.#saveFile(hasAbortsSuffix, []);
  }

  async #saveFile(suffix: string, chunks: Iterable<Uint8Array>, isSynced = true): Promise<void> {
    const { fs } = this.context;
    if (this.#isDeleted) return;
    const file = fs.open(this.path(suffix), 'write');
    try {
      fs.truncate(file, 0);
      let position = 0;
      for (const chunk of chunks) if (chunk.length > 0) position += writeFully(fs, file, [chunk], position);
      if (isSynced) await fs.dataSync(file);
    } finally {
      fs.close(file);
    }
  }

  /** Marks the segment as removed from the log. Its file is closed when the last read finishes (B14). */
  markDeleted(): void {
    this.#isDeleted = true;
    this.isActive = false;
    this.hasUnsavedIndexes = false;
    this.aborted.close();
    this.context.openSegments.activeIndexes.forget(this);
    this.context.openSegments.forget(this);
    this.#evictIfUnused();
  }

  #evictIfUnused(): void {
    if (this.#pins === 0) this.evict();
  }

  /** Closes the segment when its log closes. The file stays open until any read or sync in progress finishes. */
  close(): void {
    this.markDeleted();
  }
}

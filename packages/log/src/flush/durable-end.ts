/**
 * Tracks how much of a log would survive a power loss: the synced part of its segments, plus what the journal holds.
 *
 * Only data beyond the durable end needs to be journaled. That requires the end's position in the active segment to be known,
 * and the segment's directory entry to be durable. Syncing the log's files establishes both, and a truncation invalidates them.
 */
import { assert, type BytePosition, type Offset } from '@jackdaw/base';
import { StorageError } from '../disk/fs.ts';
import { logSuffix } from '../files/file-names.ts';
import { maxTailBytes, type JournalTail } from '../journal/sync-journal.ts';
import type { Segment } from '../segment/segment.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import { RecentAppends } from './recent-appends.ts';

/**
 * The largest borrowed append that is copied for the journal. Copies below 4 KiB come from Node's buffer pool, whereas a larger
 * one needs its own allocation.
 */
const maxCopiedBytes = 4_095;

/** A snapshot of the log end, taken when a sync starts. */
export interface LogEnd {
  readonly offset: Offset;
  readonly segment: Segment;
  readonly position: BytePosition;
  readonly changes: number;
}

export class DurableEnd {
  readonly #segments: SegmentList;
  /** Everything below this offset is synced in the segment files. Never above the log end offset. Recovery starts here. */
  #syncedOffset: Offset;
  /** The synced offset that the sync in progress will establish. A truncation lowers it. */
  #syncTarget: Offset;
  /** Everything below this offset is durable, in either the segment files or the journal. */
  #safeOffset: Offset;
  /** The file position of the durable end, or null if it is unknown until the next sync. */
  #filePosition: { readonly segment: Segment; readonly position: BytePosition } | null = null;
  /** Counts truncations and in-place changes. Each one invalidates the `LogEnd` snapshots taken before it. */
  #changes = 0;
  #journaledBytes = 0;
  readonly #recent = new RecentAppends(maxTailBytes);

  constructor(segments: SegmentList, syncedOffset: Offset) {
    this.#segments = segments;
    this.#syncedOffset = syncedOffset;
    this.#syncTarget = segments.endOffset;
    this.#safeOffset = syncedOffset;
  }

  get syncedOffset(): Offset {
    return this.#syncedOffset;
  }

  /** The durable offset. Records below it survive a power loss. */
  get offset(): Offset {
    return Math.max(this.#syncedOffset, this.#safeOffset);
  }

  /** Whether the journal has records that the segments' files may lack. */
  get needsJournal(): boolean {
    return this.#safeOffset > this.#syncedOffset;
  }

  /** The size of the data beyond the durable end, or Infinity if only a sync of the log's files can make it durable. */
  get tailBytes(): number {
    const { active } = this.#segments;
    return this.#filePosition?.segment === active ? active.sizeBytes - this.#filePosition.position : Infinity;
  }

  /** The amount that has been journaled since the last sync of the log's files began. */
  get journaledBytes(): number {
    return this.#journaledBytes;
  }

  /**
   * Records an append at `position` in the active segment. Small appends are kept in memory for the journal. `isBorrowed` means
   * that the caller will reuse the buffer: a small append is then copied, and a large one is later read back from the file.
   */
  onAppended(batches: Uint8Array, position: BytePosition, isBorrowed: boolean): void {
    if (!isBorrowed) this.#recent.add(batches, position);
    else if (batches.length <= maxCopiedBytes) this.#recent.add(Buffer.from(batches), position);
    else this.#recent.clear();
  }

  onRolled(): void {
    this.#recent.clear();
  }

  /** Lowers the durable end after the log has been truncated to `offset`, or modified from there on. */
  lowerTo(offset: Offset): void {
    this.#changes++;
    this.#recent.clear();
    this.#safeOffset = Math.min(this.#safeOffset, offset);
    this.#filePosition = null;
    this.#syncedOffset = Math.min(this.#syncedOffset, offset);
    this.#syncTarget = Math.min(this.#syncTarget, offset);
  }

  /** Resets the durable end for a log that restarts empty at `offset`. The directory must already be synced. */
  startAt(offset: Offset): void {
    this.#syncedOffset = offset;
    this.#safeOffset = offset;
    this.#filePosition = null;
  }

  // Segment syncs -----------------------------------------------------------------------------------------------

  /** Takes a snapshot of the log end. Call this before syncing the files, and pass the result to `onSynced` afterwards. */
  beginSync(): LogEnd {
    this.#journaledBytes = 0;
    this.#syncTarget = this.#segments.endOffset;
    return this.#logEnd();
  }

  onSynced(end: LogEnd): void {
    this.#syncedOffset = Math.max(this.#syncedOffset, Math.min(this.#syncTarget, this.#segments.endOffset));
    this.#raise(end);
  }

  #logEnd(): LogEnd {
    const { active, endOffset } = this.#segments;
    return { offset: endOffset, segment: active, position: active.sizeBytes, changes: this.#changes };
  }

  /** Advances the durable end to a snapshot that is now on disk. Returns false if a truncation invalidated the snapshot. */
  #raise({ offset, segment, position, changes }: LogEnd): boolean {
    if (changes !== this.#changes) return false;
    assert(offset <= this.#segments.endOffset, 'the durable offset never passes the log end (B1)', offset);
    if (offset < this.#safeOffset) return true;
    this.#safeOffset = offset;
    this.#filePosition = { segment, position };
    if (segment === this.#segments.active) this.#recent.forgetBelow(position);
    return true;
  }

  // The journal -------------------------------------------------------------------------------------------------

  /**
   * Returns the data beyond the durable end. Returns null if it is empty, exceeds `maxBytes`, or needs a sync of the log's
   * files.
   */
  unsyncedTail(maxBytes: number): Omit<JournalTail, 'name' | 'topicId'> | null {
    const { active } = this.#segments;
    const sizeBytes = this.tailBytes;
    if (sizeBytes === 0 || sizeBytes > maxBytes) return null;
    const position = active.sizeBytes - sizeBytes;
    const end = this.#logEnd();
    return {
      sizeBytes,
      from: this.#safeOffset,
      to: end.offset,
      copyTo: (target) => {
        if (!this.#recent.copyTo(target, position)) readNow(active, target, position);
      },
      confirm: () => {
        this.#journaledBytes += sizeBytes;
        return this.#raise(end);
      },
    };
  }
}

/** Reads synchronously, which is cheap because the data was just written and is in the page cache. */
function readNow(segment: Segment, target: Uint8Array, start: BytePosition): void {
  const file = segment.file();
  for (let at = 0; at < target.length;) {
    const count = segment.context.fs.readSmall(file, target.subarray(at), start + at);
    if (count === 0) throw new StorageError('io', segment.path(logSuffix), 'failed to read back appended data');
    at += count;
  }
}

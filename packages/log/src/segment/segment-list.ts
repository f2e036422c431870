/**
 * A log's ordered list of segments, and its start and end offsets.
 *
 * An open log always has at least one segment. The last one is the active segment.
 */

import { assert, floorIndex, type Offset } from '@jackdaw/base';
import { segmentSuffixes } from '../files/file-names.ts';
import { FirstSegmentMarker } from '../files/first-segment-marker.ts';
import { FollowerCopies } from './follower-copies.ts';
import type { Segment, SegmentContext } from './segment.ts';

/** Compaction removes at most this many segments in one step, because the files are renamed synchronously. */
export const maxSegmentsPerRemoval = 200;

export interface SegmentTime {
  readonly baseOffset: Offset;
  /** The wall-clock time of the last append. */
  readonly lastAppendMs: number;
}

export interface SegmentSummary extends SegmentTime {
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** −1 if no batch has a timestamp. It may come from the time index, which has no checksum. */
  readonly maxTimestamp: number;
  /** The time by which the batches with old timestamps had arrived, or −1 if there are none. */
  readonly arrivalMs: number;
}

/** The replacement of some segments by their compacted file (`compaction/segment-swap.ts`). */
export interface PendingSwap {
  /** Resolves when the swap has ended. Rejects with StorageError. */
  finish(): Promise<void>;
  /** Completes the swap with synchronous fsyncs. Throws StorageError. */
  finishNow(): void;
}

export class SegmentList {
  readonly context: SegmentContext;
  readonly firstMarker: FirstSegmentMarker;
  readonly copies = new FollowerCopies();
  /** The log start offset. Records below it are hidden even if still on disk. Only a truncation can lower it (B14). */
  startOffset: Offset = 0;
  /**
   * True while `startOffset` may belong to an earlier topic with the same name: it comes from a checkpoint entry without a topic
   * id, and no leader has confirmed it.
   */
  hasUnconfirmedStart = false;
  /** Next offset to write. */
  endOffset: Offset = 0;
  /** The offset up to which the log has been compacted. */
  compactedOffset: Offset = 0;
  /**
   * True while `compactedOffset` is known only from the checkpoint. The records below it may have been replaced by uncompacted
   * ones since then.
   */
  hasUnconfirmedCompaction = false;
  /** The earliest time at which a tombstone or marker below `compactedOffset` expires. It is 0 until a compaction has looked. */
  deleteHorizonMs = 0;
  /** The base offset of the first corrupt batch that a read encountered, or null. */
  corruptOffset: Offset | null = null;
  /** Counts truncations and segment deletions. If it changes during a read, the result may be stale. */
  truncations = 0;
  /** How many of `truncations` were deletions by retention, which leave all remaining segments unchanged. */
  retentionDeletions = 0;
  /**
   * Set when all segments are removed, and cleared by a move to another log directory when it restarts its copy. The records that
   * are fetched afterwards have the same offsets and epochs, but may be compacted further.
   */
  wasEmptied = false;
  /** While this is set, nothing but the swap may change or remove a sealed segment. */
  swap: PendingSwap | null = null;
  /** Sorted by base offset. */
  #segments: Segment[] = [];

  constructor(context: SegmentContext) {
    this.context = context;
    this.firstMarker = new FirstSegmentMarker(context.directory);
  }

  get all(): readonly Segment[] {
    return this.#segments;
  }

  get count(): number {
    return this.#segments.length;
  }

  get active(): Segment {
    const last = this.#segments[this.#segments.length - 1];
    assert(last !== undefined, 'a log without segments');
    return last;
  }

  get first(): Segment {
    const first = this.#segments[0];
    assert(first !== undefined, 'a log without segments');
    return first;
  }

  get sizeBytes(): number {
    let total = 0;
    for (const segment of this.#segments) total += segment.sizeBytes;
    return total;
  }

  /** Describes the segments from the one that contains the log start offset. */
  summaries(arrivalMsOf: (segment: Segment) => number): SegmentSummary[] {
    return this.#segments.slice(this.indexFor(this.startOffset)).map((segment, i, listed) => ({
      baseOffset: segment.baseOffset,
      endOffset: listed[i + 1]?.baseOffset ?? this.endOffset,
      sizeBytes: segment.sizeBytes,
      maxTimestamp: segment.maxTimestamp.timestamp,
      lastAppendMs: segment.lastAppendMs,
      arrivalMs: arrivalMsOf(segment),
    }));
  }

  /** Returns the index of the segment that contains `offset`, or 0 if the offset precedes all segments. */
  indexFor(offset: Offset): number {
    return Math.max(
      0,
      floorIndex(this.#segments, offset, (segment) => segment.baseOffset),
    );
  }

  at(index: number): Segment | undefined {
    return this.#segments[index];
  }

  add(segment: Segment): void {
    const last = this.#segments.at(-1);
    assert(last === undefined || last.baseOffset < segment.baseOffset, 'segment out of order', segment.baseOffset);
    this.#segments.push(segment);
  }

  /** Replaces `count` segments, starting with the one that has the same base offset as `segment`. */
  replace(count: number, segment: Segment): void {
    const index = this.indexFor(segment.baseOffset);
    assert(this.#segments[index]?.baseOffset === segment.baseOffset, 'no segment begins there', segment.baseOffset);
    this.#segments.splice(index, count, segment);
  }

  /** Updates the marker of the first segment. Call this before the files of earlier segments are deleted. Throws StorageError. */
  markFirst(): void {
    this.firstMarker.set(this.count > 1 ? this.first.baseOffset : null);
  }

  /** Removes and returns the first `count` segments. */
  removeFirst(count: number): Segment[] {
    assert(this.swap === null, 'segments are deleted during a swap');
    return this.#segments.splice(0, count);
  }

  /** Removes and returns the segments from `index` onward. */
  removeFrom(index: number): Segment[] {
    assert(this.swap === null, 'a log is truncated during a swap');
    if (index === 0) this.wasEmptied = true;
    return this.#segments.splice(index);
  }

  /**
   * Renames the files of removed segments, in order, and schedules their deletion for wall-clock time `dueMs`. Throws
   * StorageError.
   */
  deleteFiles(segments: readonly Segment[], dueMs: number): void {
    const { directory } = this.context;
    const removal = { dueMs, removal: ++this.truncations };
    for (const segment of segments) {
      segment.markDeleted();
      // Rename the `.log` file last. A segment can be opened without its indexes, but not the reverse.
      for (const suffix of segmentSuffixes) directory.removeLater(segment.path(suffix), removal);
    }
  }

  /**
   * Runs an asynchronous read, and retries it if the log was truncated or had segments deleted meanwhile, since the result or
   * error may be stale (B14).
   */
  async consistently<T>(read: () => Promise<T>): Promise<T> {
    for (;;) {
      const { truncations } = this;
      try {
        const found = await read();
        if (truncations === this.truncations) return found;
      } catch (error) {
        if (truncations === this.truncations) throw error;
      }
    }
  }
}

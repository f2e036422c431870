/**
 * Rebuilds a log's producer state while it is loaded, from the newest usable snapshot and the batches after it. The same replay
 * rebuilds the transaction indexes that are missing or corrupt (B5, B6).
 */
import type { Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { isTransientError } from '../disk/fs.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import { scanBatches } from '../segment/batch-scanner.ts';
import { firstDamagedOffset } from '../segment/first-damage.ts';
import { readIntactBatches } from '../segment/intact-batches.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { Segment } from '../segment/segment.ts';
import type { AbortedTransactionLoader } from './aborted-transactions.ts';

export class ProducerReplay {
  readonly #segments: SegmentList;
  readonly #producers: ProducerState;
  readonly #aborted: AbortedTransactionLoader;

  constructor(segments: SegmentList, producers: ProducerState, aborted: AbortedTransactionLoader) {
    this.#segments = segments;
    this.#producers = producers;
    this.#aborted = aborted;
  }

  /** Starts again from the newest snapshot at or below `offset`. */
  loadSnapshot(offset: Offset, nowMs: number): void {
    this.#producers.recentAppends.onLoad(this.#segments.all, nowMs);
    this.#producers.loadNewestSnapshot(offset, this.#segments.first.baseOffset, nowMs);
  }

  /** If a transaction index must be rebuilt, deletes all but the first snapshot, to force a replay of the whole log. */
  forgetSnapshotsIfRebuilding(): void {
    const firstBase = this.#segments.first.baseOffset;
    if (this.#aborted.toRebuild.size > 0) this.#producers.snapshots.delete((offset) => offset > firstBase);
  }

  /**
   * Recreates the producer snapshot at a segment's base offset, which a crash or recovery itself may have removed. Without it,
   * the producer state would be lost once retention deletes the earlier segments (C1).
   */
  takeSnapshotAt(index: number): void {
    const baseOffset = this.#segments.at(index)?.baseOffset;
    if (index === 0 || baseOffset === undefined) return;
    this.#producers.endOffset = Math.max(this.#producers.endOffset, baseOffset);
    if (this.#producers.endOffset > baseOffset) return;
    try {
      this.#producers.takeSnapshot();
    } catch (error) {
      // A transient error is safe to ignore: retention does not delete the earlier segments while this snapshot is missing.
      if (!isTransientError(error)) throw error;
    }
  }

  /**
   * Replays batches from the producers' end offset up to `limit`, in the segments before `endIndex`. Returns the first segment
   * that is damaged, at which recovery must then start, or null.
   */
  async replayUpTo(endIndex: number, limit: Offset): Promise<Segment | null> {
    for (let index = this.#segments.indexFor(this.#producers.endOffset); index < endIndex; index++) {
      const segment = this.#segments.at(index);
      if (segment === undefined || this.#producers.endOffset >= limit) break;
      this.takeSnapshotAt(index);
      const isCollecting = this.#aborted.toRebuild.has(segment);
      // An earlier replay may have added this segment's aborted transactions already. Remove them to avoid duplicates.
      if (isCollecting) segment.aborted.truncateTo(this.#producers.endOffset);
      const isIntact = await segment.whilePinned(() => this.#replaySegment(segment, isCollecting ? segment : null));
      if (isCollecting) segment.hasUnsavedIndexes = true;
      if (!isIntact) return segment;
    }
    this.#producers.endOffset = Math.max(this.#producers.endOffset, limit);
    return null;
  }

  /** Returns false if the segment has a damaged batch. */
  async #replaySegment(segment: Segment, collecting: Segment | null): Promise<boolean> {
    const log = segment.indexedLog();
    const start = segment.isActive ? segment.indexes.positionBefore(this.#producers.endOffset) : 0;
    let nextOffset = segment.baseOffset;
    const end = await scanBatches(log.fs, log.file, { start, end: log.sizeBytes, verifyCrc: true }, (bytes, position) => {
      const baseOffset = batchBaseOffset(bytes, position);
      if (baseOffset < nextOffset || baseOffset > this.#producers.endOffset) return false;
      nextOffset = batchLastOffset(bytes, position) + 1;
      this.replayBatch(collecting, bytes, position);
      return true;
    });
    if (end === log.sizeBytes) return true;
    if ((await firstDamagedOffset(log)) !== null) return false;
    // The offsets have a gap, left either by Kafka's log cleaner or by a damaged base offset. `readIntactBatches` corrects the
    // latter.
    for await (const { kind, bytes } of readIntactBatches(log)) {
      if (kind !== 'batch') return false;
      this.replayBatch(collecting, bytes, 0);
    }
    return true;
  }

  /** Replays one batch into the producer state. If `segment` is given, records aborted transactions in it. */
  replayBatch(segment: Segment | null, bytes: Uint8Array, position: number): void {
    if (batchLastOffset(bytes, position) < this.#producers.endOffset) return;
    for (const completed of this.#producers.replayBatch(bytes, position)) {
      const lastStableOffset = this.#producers.completeTransaction(completed);
      const { producerId, firstOffset, lastOffset } = completed;
      if (completed.isAborted) segment?.aborted.append({ producerId, firstOffset, lastOffset, lastStableOffset });
    }
  }
}

/**
 * Takes periodic producer snapshots within large segments. A truncation synchronously replays the log from the last snapshot,
 * so that distance must stay short.
 */
import type { Offset } from '@jackdaw/base';
import { isTransientError } from '../disk/fs.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { ProducerState } from './producer-state.ts';

/** The minimum number of bytes appended between two snapshots within a segment. */
const intervalBytes = 64 << 20;
/**
 * A snapshot is due once the bytes appended reach this multiple of the snapshot's size, or the batches appended reach the number
 * of producers.
 */
const snapshotShare = 64;
const bytesPerProducer = 150;
/** The number of snapshots kept in addition to those at segment boundaries. */
const keptBetweenRolls = 2;

export class SnapshotSchedule {
  readonly #segments: SegmentList;
  readonly #producers: ProducerState;
  /** The bytes appended since the last snapshot. */
  #sizeBytes = 0;

  constructor(segments: SegmentList, producers: ProducerState) {
    this.#segments = segments;
    this.#producers = producers;
  }

  /**
   * Takes a snapshot if one is due. Ignores a transient error, which only lengthens the next replay, and throws any other
   * StorageError.
   */
  onAppended(sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    if (this.#sizeBytes < intervalBytes) return;
    const { producerCount, batchesSinceSnapshot } = this.#producers;
    if (this.#sizeBytes < producerCount * bytesPerProducer * snapshotShare && batchesSinceSnapshot < producerCount) return;
    this.#sizeBytes = 0;
    try {
      this.#producers.takeSnapshot();
    } catch (error) {
      if (isTransientError(error)) return;
      throw error;
    }
    this.#deleteOld();
  }

  /** Restarts the interval, because a roll takes a snapshot. */
  onRolled(): void {
    this.#sizeBytes = 0;
  }

  #deleteOld(): void {
    const { snapshots } = this.#producers;
    const starts = new Set<Offset>(this.#segments.all.map((segment) => segment.baseOffset));
    const between = snapshots.offsets.filter((offset) => !starts.has(offset));
    const oldestKept = between.at(-keptBetweenRolls) ?? 0;
    snapshots.delete((offset) => offset < oldestKept && !starts.has(offset));
  }
}

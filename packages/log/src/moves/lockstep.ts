/**
 * Keeps a copy in step with a log that is still being written, so that the copy can replace the log in any event-loop turn.
 *
 * Initially the copy lags behind the log, and new appends are buffered while that gap is filled. From then on, every change to
 * the log is applied to the copy in the same turn, and data counts as durable only once it is on both disks. Whichever of the
 * two survives a crash therefore has every acknowledged record. If the copy cannot keep up, it is detached and the log
 * continues alone.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import type { LockstepCopy } from '../partition/lockstep-copy.ts';
import type { OpenLog } from '../partition/open-log.ts';
import type { PartitionLog } from '../partition/partition-log.ts';

/** The most data that may be buffered while the gap is being filled. */
const maxBufferedBytes = 16 << 20;

export class Lockstep implements LockstepCopy {
  /** The source log's end offset when the lockstep started. */
  readonly gapEnd: Offset;
  readonly #source: OpenLog;
  readonly #copy: PartitionLog;
  readonly #onEnd: () => void;
  /** The appends buffered while the gap is filled, or null once the copy is in step. */
  #buffered: Uint8Array[] | null = [];
  #bufferedBytes = 0;
  /** The source's durable offset when the copy caught up. The reported durable offset must not fall below it. */
  #floor: Offset = 0;
  #startFloor: Offset = 0;
  #failure: Error | null = null;

  /** Subscribes to the source log's changes. `onEnd` is called on detaching, which may advance the log's durable offset. */
  constructor(source: OpenLog, copy: PartitionLog, onEnd: () => void) {
    this.#source = source;
    this.#copy = copy;
    this.#onEnd = onEnd;
    this.gapEnd = source.segments.endOffset;
    source.copy = this;
  }

  /** True once the copy has been detached from the source log. */
  get isDetached(): boolean {
    return this.#source.copy !== this;
  }

  /** The error that detached the copy, or null if it is still attached or was detached without an error. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Applies the buffered appends once the gap is filled. Returns false if the copy has been detached. */
  getInStep(): boolean {
    for (const batches of this.#buffered ?? []) this.#change(() => void this.#copy.appendAsFollower(batches));
    if (this.isDetached) return false;
    const { config, epochs, segments, durable, startCheckpoint } = this.#source;
    const { startOffset, endOffset } = segments;
    this.#buffered = null;
    this.#floor = config.flushMode === 'pageCache' ? endOffset : durable.offset;
    this.#startFloor = startCheckpoint.offset;
    this.#change(() => {
      this.#copy.updateConfig(config);
      this.#copy.current.epochs.adopt(epochs.entries);
      this.#copy.adoptArrivalMarks(this.#source.arrivals.marks);
      this.#copy.advanceLogStartOffset(startOffset, endOffset);
    });
    return !this.isDetached;
  }

  /** Detaches the copy, so that the log continues alone. */
  detach(): void {
    if (this.isDetached) return;
    this.#source.copy = null;
    this.#onEnd();
  }

  durableBelow(offset: Offset): Offset {
    return this.#buffered === null ? Math.max(this.#floor, Math.min(offset, this.#copy.durableOffset)) : offset;
  }

  durableStart(offset: Offset): Offset {
    return this.#buffered === null ? Math.max(this.#startFloor, Math.min(offset, this.#copy.durableStartOffset)) : offset;
  }

  onAppended(batches: Uint8Array): void {
    if (this.#buffered === null) {
      return this.#change(() => {
        this.#copy.adoptArrivalMarks(this.#source.arrivals.marks);
        this.#copy.appendAsFollower(batches);
      });
    }
    // Copy the bytes, because on a follower they are in a receive buffer that will be reused.
    this.#buffered.push(new Uint8Array(batches));
    this.#bufferedBytes += batches.length;
    if (this.#bufferedBytes > maxBufferedBytes) this.detach();
  }

  onTruncated(offset: Offset): void {
    this.#floor = Math.min(this.#floor, offset);
    this.#startFloor = Math.min(this.#startFloor, offset);
    if (this.#buffered === null) this.#change(() => this.#copy.truncateTo(offset));
    else this.detach();
  }

  onFullyTruncated(offset: Offset, producers: Uint8Array | null): void {
    this.#floor = offset;
    this.#startFloor = Math.min(this.#startFloor, offset);
    if (this.#buffered === null) this.#change(() => this.#copy.truncateFullyAndStartAt(offset, producers));
    else this.detach();
  }

  onStartRaised(offset: Offset): void {
    if (this.#buffered === null) this.#change(() => void this.#copy.advanceLogStartOffset(offset, this.#copy.logEndOffset));
  }

  onEpoch(epoch: LeaderEpoch, startOffset: Offset): void {
    if (this.#buffered === null) this.#change(() => this.#copy.assignEpochStartOffset(epoch, startOffset));
  }

  onRewritten(): void {
    this.detach();
  }

  #change(change: () => void): void {
    if (this.isDetached) return;
    try {
      change();
      const { endOffset } = this.#source.segments;
      if (this.#copy.logEndOffset === endOffset || this.#buffered !== null) return;
      this.#failure = new Error(
        `the copy ends at offset ${this.#copy.logEndOffset}, but the source log ends at offset ${endOffset}`,
      );
    } catch (error) {
      // Do not rethrow: the operation succeeded on the source log.
      this.#failure = error instanceof Error ? error : new Error(String(error));
    }
    this.detach();
  }
}

/**
 * Tracks the offset at which crash recovery would start, and its checkpointed value.
 *
 * A truncation can leave the checkpoint too high: it claims that everything below R is synced, although the log was truncated
 * below R and appended to again. The checkpoint is therefore lowered before a truncation and before a roll (B7).
 */
import { sometimes, type Offset } from '@jackdaw/base';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { DurableEnd } from './durable-end.ts';

export interface RecoveryPointOptions {
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly durable: DurableEnd;
  /** The value in the checkpoint file. */
  readonly checkpointed: Offset;
  /** Synchronously checkpoints a new value. Throws StorageError. */
  readonly persist: (recoveryPoint: Offset) => void;
}

export class RecoveryPoint {
  readonly #options: RecoveryPointOptions;
  /** The highest value that the checkpoint file may hold. */
  #checkpointed: Offset;

  constructor(options: RecoveryPointOptions) {
    this.#options = options;
    this.#checkpointed = options.checkpointed;
  }

  /**
   * The current recovery point. Everything below it is synced. It never passes a segment with an unsynced truncation, because a
   * crash could restore that segment's old tail. It also does not advance while the epoch checkpoint lacks the epoch of a
   * synced record, because recovery rebuilds epochs only from the batches that it scans (B6).
   */
  get offset(): Offset {
    const { segments, epochs, durable } = this.#options;
    let recoveryPoint = durable.syncedOffset;
    if (!epochs.isInFileBelow(recoveryPoint)) recoveryPoint = Math.min(recoveryPoint, this.#checkpointed);
    for (const segment of segments.all) {
      if (segment.hasUnsyncedTruncation) recoveryPoint = Math.min(recoveryPoint, segment.baseOffset);
    }
    return recoveryPoint;
  }

  /**
   * Lowers the checkpoint if it is too high now, or would be after a truncation to `limit`. If this throws StorageError, for
   * example on a full disk, nothing has changed.
   */
  lower(limit: Offset = Number.POSITIVE_INFINITY): void {
    const recoveryPoint = Math.min(this.offset, limit);
    if (this.#checkpointed <= recoveryPoint) return;
    sometimes('log: recovery point lowered on the disk');
    this.#options.persist(recoveryPoint);
    this.#checkpointed = recoveryPoint;
  }

  /** Called when a checkpoint write starts. Until it completes, the disk may hold either the old or the new value. */
  onCheckpointBegun(recoveryPoint: Offset): void {
    this.#checkpointed = Math.max(this.#checkpointed, recoveryPoint);
  }

  /** Called when the checkpoint durably holds `recoveryPoint`. */
  onCheckpointed(recoveryPoint: Offset): void {
    this.#checkpointed = recoveryPoint;
  }
}

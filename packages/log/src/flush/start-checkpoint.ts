/**
 * Tracks the checkpointed log start offset, which lags behind the in-memory one and applies after a crash.
 */
import type { Offset } from '@jackdaw/base';
import type { SegmentList } from '../segment/segment-list.ts';
import type { DurableEnd } from './durable-end.ts';

export interface StartCheckpointOptions {
  readonly segments: SegmentList;
  readonly durable: DurableEnd;
  /** The value in the checkpoint file. */
  readonly checkpointed: Offset;
  /** Synchronously checkpoints a new value. Throws StorageError. */
  readonly persist: (startOffset: Offset) => void;
  /** Schedules a checkpoint of all log start offsets in the directory. */
  readonly request: () => void;
}

export class StartCheckpoint {
  readonly #options: StartCheckpointOptions;
  #offset: Offset;
  /** The value of the latest checkpoint write that has started, which may already be on disk. */
  #begun: Offset = 0;

  constructor(options: StartCheckpointOptions) {
    this.#options = options;
    this.#offset = Math.min(options.checkpointed, options.segments.startOffset);
  }

  /** The durable log start offset: after a crash, the log starts no earlier. Never above the current log start offset. */
  get offset(): Offset {
    return this.#offset;
  }

  /**
   * The log start offset to checkpoint next. While some records are durable only in the journal, it is capped at the synced
   * offset: a start offset beyond the end of the segments would hide the journaled records from recovery.
   */
  get next(): Offset {
    const { segments, durable } = this.#options;
    if (!durable.needsJournal) return segments.startOffset;
    return Math.max(this.#offset, Math.min(segments.startOffset, durable.syncedOffset));
  }

  /** Schedules a checkpoint after the log start offset has advanced to `offset`. */
  requestFor(offset: Offset): void {
    if (offset > this.#offset) this.#options.request();
  }

  /**
   * Lowers the checkpoint before a truncation below it. Otherwise, after a crash, the old start offset would hide the records
   * appended since. If this throws StorageError, nothing has changed.
   */
  lower(limit: Offset): void {
    if (Math.max(this.#offset, this.#begun) <= limit) return;
    this.#options.persist(limit);
    this.#offset = Math.min(this.#offset, limit);
    this.#begun = limit;
  }

  /** Called when a checkpoint write starts. The value may reach the disk at any time afterwards. */
  onCheckpointBegun(startOffset: Offset): void {
    this.#begun = startOffset;
  }

  /** Called when the checkpoint durably holds `startOffset`. Returns whether the durable start offset advanced. */
  onCheckpointed(startOffset: Offset): boolean {
    const before = this.#offset;
    this.#offset = Math.min(startOffset, this.#options.segments.startOffset);
    return this.#offset > before;
  }
}

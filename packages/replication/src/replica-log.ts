/**
 * The view of a local log that the replication state machines need: its offsets and epochs, and truncation.
 *
 * `PartitionLog` implements this interface, and tests use an in-memory version. Only the driver appends and reads records.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';

/** The exclusive end offset of a leader epoch. Both fields are -1 if the epoch is unknown, as in Kafka. */
export interface EpochEndOffset {
  readonly leaderEpoch: LeaderEpoch;
  readonly endOffset: Offset;
}

export interface ReplicaLog {
  readonly logStartOffset: Offset;
  /** The log start offset that would survive a power failure. At most `logStartOffset`. */
  readonly durableStartOffset: Offset;
  /** The next offset to write. */
  readonly logEndOffset: Offset;
  /** Records below this offset have been fsynced, or only written in page-cache mode. At most `logEndOffset`. */
  readonly durableOffset: Offset;
  /** Returns the latest leader epoch in the log, or null if there is none. */
  latestEpoch(): LeaderEpoch | null;
  /**
   * Returns the end offset of the largest known epoch ≤ `epoch` (KIP-101, KIP-279). If there is none, it returns `{-1, -1}` and
   * never guesses the log end offset (A4).
   */
  endOffsetForEpoch(epoch: LeaderEpoch): EpochEndOffset;
  /** Records that `epoch` starts at `startOffset`. Called when this replica becomes the leader. */
  assignEpochStartOffset(epoch: LeaderEpoch, startOffset: Offset): void;
  /**
   * Removes all records at or above `offset`, and all epochs that start there. That includes an empty epoch at the log end, as
   * in Kafka's `UnifiedLog.truncateTo`.
   */
  truncateTo(offset: Offset): void;
  /**
   * Removes all records and restarts the log at `offset`. `producers` is the leader's producer snapshot as of that offset, or
   * null to start without producer state.
   */
  truncateFullyAndStartAt(offset: Offset, producers: Uint8Array | null): void;
}

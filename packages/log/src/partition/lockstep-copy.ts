/**
 * A copy of a log in another directory that mirrors each change immediately, and will replace the log (see `moves/`). While it
 * is attached, data counts as durable only once it is on both disks.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';

export interface LockstepCopy {
  /** Returns the durable offset to report, given that the source's disk has everything below `offset`. */
  durableBelow(offset: Offset): Offset;
  /** Returns the durable log start offset to report, given that the source has checkpointed `offset`. */
  durableStart(offset: Offset): Offset;
  onAppended(batches: Uint8Array): void;
  /** Called after the log has been truncated to `offset`. */
  onTruncated(offset: Offset): void;
  /** Called after the log has been emptied and restarted at `offset`. */
  onFullyTruncated(offset: Offset, producers: Uint8Array | null): void;
  onStartRaised(offset: Offset): void;
  onEpoch(epoch: LeaderEpoch, startOffset: Offset): void;
  /** Called after batches have been modified in place. */
  onRewritten(): void;
}

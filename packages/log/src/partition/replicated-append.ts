/**
 * Appends batches that come from another replica, or from the source log of a move.
 */
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { UnexpectedOffsetError } from './follower-append.ts';
import type { MaintainedLog } from './maintained-log.ts';

/**
 * Appends replicated batches, even if the first one starts before an empty log's start offset. That happens when records were
 * deleted up to the middle of a batch. The log then restarts at the batch's base offset, as in Kafka's `Partition`. The
 * previous log start offset is restored afterwards, because the leader's may have regressed in a crash (B14). Throws the same
 * errors as `appendAsFollower`.
 */
export function appendReplicated(log: MaintainedLog, batches: Uint8Array): void {
  const { logEndOffset, logStartOffset } = log;
  try {
    log.appendAsFollower(batches);
  } catch (error) {
    if (!(error instanceof UnexpectedOffsetError) || logStartOffset !== logEndOffset) throw error;
    const baseOffset = batchBaseOffset(batches, 0);
    if (error.baseOffset !== baseOffset || batchLastOffset(batches, 0) < logEndOffset) throw error;
    const producers = log.current.producers.encoded();
    log.truncateFullyAndStartAt(baseOffset, producers);
    try {
      log.appendAsFollower(batches);
    } catch (appendError) {
      // The disk is full. Restore the old end offset, so that the log does not end below its high watermark (A5).
      if (!log.isOffline) log.truncateFullyAndStartAt(logEndOffset, producers);
      throw appendError;
    }
    log.advanceLogStartOffset(logStartOffset, log.logEndOffset);
  }
}

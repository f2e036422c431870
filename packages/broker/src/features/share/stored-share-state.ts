/** Reads a share partition's state from the share coordinator. */
import { ErrorCode, isError } from '@jackdaw/protocol';
import type { ShareState } from '@jackdaw/share';
import { retriableErrors } from './persister-errors.ts';
import type { SharePartitionLeaderOptions } from './share-partition-context.ts';
import type { CountStoredRanges } from './share-state-charges.ts';
import { startOffsetOf } from './start-offset.ts';
import type { WriteQueue } from './write-queue.ts';

/** Resolves to the stored state. A group that is new to the partition first gets its start offset. */
export async function loadShareState(options: SharePartitionLeaderOptions, writes: WriteQueue): Promise<ShareState | ErrorCode> {
  const { key, leaderPartition, persister, clock, config, searches } = options;
  const found = await persister.read(key, leaderPartition.leader.leaderEpoch).catch(() => ErrorCode.UNKNOWN_SERVER_ERROR);
  if (isError(found) || found.startOffset >= 0) return found;
  const startOffset = await startOffsetOf(leaderPartition, config().autoOffsetReset, clock, searches);
  if (typeof startOffset !== 'number') return startOffset.errorCode;
  // Persist the start offset now. Otherwise the next leader would start at its own log end and skip records.
  const errorCode = await writes.write({ ...found, startOffset, deliveryCompleteCount: 0 });
  return errorCode === ErrorCode.NONE ? { ...found, startOffset } : errorCode;
}

/**
 * Returns a function that asks the share coordinator how many ranges it stores for this partition. It is not a method, because
 * the returned closure must not keep the unloaded partition in memory.
 */
export function storedRangeCounter({
  key,
  leaderPartition: { leader },
  persister,
}: SharePartitionLeaderOptions): CountStoredRanges {
  const { leaderEpoch } = leader;
  return async () => {
    const found = await persister.read(key, leaderEpoch);
    if (!isError(found)) return found.batches.length;
    return retriableErrors.has(found) ? Infinity : 0;
  };
}

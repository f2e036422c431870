/** Resolves a share group's start offset in a partition that it has never read (`share.auto.offset.reset`). */
import type { Clock, Offset } from '@jackdaw/base';
import { resetDurationMs } from '@jackdaw/metadata';
import { ErrorCode, isError } from '@jackdaw/protocol';
import { brokerOwner, searchBothTiers } from '../../core/fetch/both-tiers.ts';
import type { TimestampSearches } from '../../core/fetch/timestamp-searches.ts';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';

/** How long a search waits for the object store. The partition is then loaded again. */
const storeTimeoutMs = 5_000;

/** Returns the start offset, or an error code, for example while a new leader's high watermark is not yet known. */
export async function startOffsetOf(
  leaderPartition: LeaderPartition,
  reset: string,
  clock: Clock,
  searches: Pick<TimestampSearches, 'run'>,
): Promise<Offset | { errorCode: ErrorCode }> {
  const { leader, replica } = leaderPartition;
  if (reset.toLowerCase() === 'earliest') {
    const start = replica.bounds.reportedLogStartOffset;
    return start < 0 ? { errorCode: ErrorCode.OFFSET_NOT_AVAILABLE } : start;
  }
  const end = replica.bounds.visibleEndOffset;
  if (end === null || !leader.isHighWatermarkReady) return { errorCode: ErrorCode.OFFSET_NOT_AVAILABLE };
  const durationMs = resetDurationMs(reset);
  if (durationMs === null) return end;
  const timestampMs = Math.max(0, clock.wallMs() - durationMs);
  const deadlineMs = clock.monotonicMs() + storeTimeoutMs;
  const found = await searchBothTiers(
    {
      ...leaderPartition,
      owner: brokerOwner,
      isTimedOut: () => clock.monotonicMs() > deadlineMs,
      run: (step) => searches.run({ owner: brokerOwner, isClosed: false }, step),
    },
    timestampMs,
    (maxBytes) => replica.reader.offsetForTimestamp(leader, timestampMs, end, maxBytes),
  );
  return isError(found) ? { errorCode: found } : (found?.offset ?? end);
}

/** Resolves a share group's start offset in a partition that it has never read (`share.auto.offset.reset`). */
import type { Clock, Offset } from '@jackdaw/base';
import { ErrorCode, isError } from '@jackdaw/protocol';
import type { LeaderPartition } from '../replica/topic-lookup.ts';

const byDuration = /^by_duration:P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i;

/** Returns the start offset, or an error code, for example while a new leader's high watermark is not yet known. */
export async function startOffsetOf(
  leaderPartition: LeaderPartition,
  reset: string,
  clock: Clock,
): Promise<Offset | { errorCode: ErrorCode }> {
  const { leader, replica } = leaderPartition;
  if (reset.toLowerCase() === 'earliest') return replica.bounds.logStartOffset;
  const end = replica.bounds.visibleEndOffset;
  if (end === null || !leader.isHighWatermarkReady) return { errorCode: ErrorCode.OFFSET_NOT_AVAILABLE };
  const durationMs = durationMsOf(reset);
  if (durationMs === null) return end;
  const found = await replica.reader.offsetForTimestamp(leader, clock.wallMs() - durationMs, end);
  return isError(found) ? { errorCode: found } : (found?.offset ?? end);
}

/** Returns the duration of a `by_duration` strategy, or null for `latest`. */
function durationMsOf(reset: string): number | null {
  const parts = byDuration.exec(reset);
  if (parts === null) return null;
  const [days, hours, minutes, seconds] = parts.slice(1).map((part) => Number(part ?? 0)) as [number, number, number, number];
  return (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1_000;
}

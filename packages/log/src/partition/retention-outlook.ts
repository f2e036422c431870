/** Estimates how close retention is to deleting a record. It mirrors the rules in log-retention.ts. */
import type { Offset } from '@jackdaw/base';
import { segmentArrivalMs, type RetainedLog } from './log-retention.ts';

export interface RetentionOutlook {
  /** The used fraction of `retention.ms` or `retention.bytes`, whichever is higher. At 1 the segment can be deleted. */
  readonly used: number;
  /** The time until the segment expires. Null unless `retention.ms` is the nearer limit. */
  readonly expiresInMs: number | null;
}

const retainedForever: RetentionOutlook = { used: 0, expiresInMs: null };

/** Describes the segment that holds the offset. `cleanupLimit` is the end of the records that consumers can see. */
export function retentionOutlook(
  log: Pick<RetainedLog, 'segments' | 'arrivals' | 'config'>,
  offset: Offset,
  { nowMs, cleanupLimit }: { readonly nowMs: number; readonly cleanupLimit: Offset },
): RetentionOutlook {
  const { segments, config } = log;
  const { isDelete, retentionMs, retentionBytes } = config;
  const index = segments.indexFor(offset);
  const segment = segments.at(index);
  if (!isDelete || segment === undefined) return retainedForever;
  let bySize = 0;
  if (retentionBytes >= 0) {
    // Size-based retention deletes a segment once the newer segments alone reach `retention.bytes`.
    const countedEnd = config.hidesRecords === true ? cleanupLimit : Infinity;
    const newer = segments.all.slice(index + 1).filter(({ baseOffset }) => baseOffset < countedEnd);
    bySize = fraction(
      newer.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      retentionBytes,
    );
  }
  const ageMs = Math.max(0, nowMs - Math.max(segment.agesFrom(nowMs), segmentArrivalMs(log, segment, nowMs)));
  const byTime = retentionMs < 0 ? -1 : fraction(ageMs, retentionMs);
  return byTime >= bySize ? { used: byTime, expiresInMs: Math.max(0, retentionMs - ageMs) } : { used: bySize, expiresInMs: null };
}

function fraction(value: number, limit: number): number {
  return value >= limit ? 1 : value / limit;
}

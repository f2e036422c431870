/**
 * Confirms a segment's largest timestamp before retention acts on it.
 *
 * After a restart that timestamp comes from the time index, which has no checksum. If it were too low, retention would delete the
 * segment early, and the followers would adopt the new log start offset. The file's modification time usually agrees that the
 * segment has expired. If it does not, the batches decide.
 */
import { batchMaxTimestamp } from '@jackdaw/protocol';
import { timeIndexSuffix } from '../files/file-names.ts';
import { scanBatches } from './batch-scanner.ts';
import type { Segment } from './segment.ts';

export type SegmentAge = 'retained' | 'expired' | 'unconfirmed';

export function segmentAge(segment: Segment, nowMs: number, retentionMs: number): SegmentAge {
  if (nowMs - segment.agesFrom(nowMs) <= retentionMs) return 'retained';
  return segment.isTimestampConfirmed || nowMs - segment.lastAppendMs > retentionMs ? 'expired' : 'unconfirmed';
}

/** Determines the segment's max timestamp by reading all its batches, at most once per process. Rejects with StorageError. */
export async function confirmTimestamp(segment: Segment): Promise<void> {
  const indexed = segment.maxTimestamp.timestamp;
  await segment.acquire();
  try {
    const range = { start: 0, end: segment.sizeBytes, verifyCrc: true };
    let largest = -1;
    const end = await scanBatches(segment.context.fs, segment.file(), range, (bytes, position) => {
      largest = Math.max(largest, batchMaxTimestamp(bytes, position));
      return true;
    });
    // If the scan stopped at a damaged batch, the remaining timestamps are unknown. Assume that they are as late as the last
    // append.
    segment.confirmTimestamp(end < range.end ? Math.max(largest, segment.lastAppendMs) : largest);
    if (end < range.end) await segment.locateDamage();
    if (largest <= indexed) return;
    segment.context.onDamagedFile?.({
      path: segment.path(timeIndexSuffix),
      problem: `it gives the largest timestamp as ${indexed}, but a batch has ${largest}`,
      consequence: 'retention uses the timestamps of the batches',
      outcome: 'repaired',
    });
  } finally {
    segment.release();
  }
}

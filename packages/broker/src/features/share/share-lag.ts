/** Computes the number of records that a share group has not finished in a partition. */
import type { Offset } from '@jackdaw/base';

/** A share partition's progress, as the share coordinator stores it. */
export interface SharePosition {
  /** −1 until the group has fetched from the partition. */
  readonly startOffset: Offset;
  /** The number of finished records after the start offset, or −1 if that was never stored. */
  readonly deliveryCompleteCount: number;
}

export interface LogRange {
  readonly logStartOffset: Offset;
  /** Null while the end of what consumers can read is unknown. */
  readonly visibleEndOffset: Offset | null;
}

/** Returns the lag of a group with a start offset, or null if it is unknown. Records that retention has deleted do not count. */
export function shareLagOf({ startOffset, deliveryCompleteCount }: SharePosition, log: LogRange): number | null {
  if (log.visibleEndOffset === null) return null;
  return Math.max(0, log.visibleEndOffset - Math.max(log.logStartOffset, startOffset + Math.max(0, deliveryCompleteCount)));
}

/** Returns the lag before the group's first fetch. It is null for `by_duration`, which would need a search of the log. */
export function initialLagOf(autoOffsetReset: string, log: LogRange | undefined): number | null {
  const reset = autoOffsetReset.toLowerCase();
  if (reset === 'latest') return 0;
  return reset === 'earliest' && log !== undefined ? shareLagOf({ startOffset: 0, deliveryCompleteCount: 0 }, log) : null;
}

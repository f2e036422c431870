/**
 * Counts the records for which a filter expression has no result. They are left out of a search, so every search reports them.
 */
import type { OffsetSpan, Unevaluated } from '../contract.ts';

/** The unevaluated records of one partition in one scan. */
export interface UnevaluatedOffsets {
  /** In reading order. */
  readonly offsets: readonly number[];
  /** The reason for the first offset. */
  readonly reason: string;
}

/**
 * Adds a scan's unevaluated records, for which the filter expression had no result, to a total. Records in `unread` are skipped,
 * because a later scan examines them again.
 */
export function addUnevaluated(
  total: Unevaluated | undefined,
  unevaluated: UnevaluatedOffsets | undefined,
  unread: OffsetSpan,
): Unevaluated | undefined {
  const offsets = unevaluated?.offsets.filter((offset) => offset < unread.from || offset >= unread.to) ?? [];
  const [offset] = offsets;
  if (unevaluated === undefined || offset === undefined) return total;
  const first = total?.first ?? { partition: unread.partition, offset, reason: unevaluated.reason };
  return { count: (total?.count ?? 0) + offsets.length, first };
}

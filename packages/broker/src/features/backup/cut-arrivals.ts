/** Lists when a partition's records with old timestamps arrived, in both tiers, for a restore point (B24). */
import { maxOf, minOf, type Offset } from '@jackdaw/base';
import { maxArrivalMarks, type ArrivalMark } from '@jackdaw/log';
import type { ArrivalSources } from '../../core/replica/partition-reader.ts';

/** Returns the marks that one log with all of the partition's records up to `endOffset` would have. */
export function arrivalMarksOf(
  { pieces, localMarks, localStartOffset, resolutionMs }: ArrivalSources,
  endOffset: Offset,
): ArrivalMark[] {
  // A piece's time includes the resolution, which the restored log adds again.
  const tiered = pieces.flatMap(({ baseOffset: offset, arrivalMs }) =>
    arrivalMs === undefined || offset >= localStartOffset ? [] : [{ offset, timeMs: arrivalMs - resolutionMs }],
  );
  const first = localMarks.findLastIndex(({ offset }) => offset <= localStartOffset);
  const local = localMarks
    .slice(Math.max(0, first))
    .map((mark) => ({ ...mark, offset: Math.max(mark.offset, localStartOffset) }));
  return [...thinned(tiered), ...local]
    .filter(({ offset }) => offset < endOffset)
    .map(({ offset, timeMs }) => ({ offset, timeMs: Math.ceil(timeMs) }));
}

/** A tier can have far more pieces than a log has marks. Neighbors that arrived at about the same time share the later time. */
function thinned(marks: readonly ArrivalMark[]): readonly ArrivalMark[] {
  if (marks.length <= maxArrivalMarks) return marks;
  const times = marks.map(({ timeMs }) => timeMs);
  const toleranceMs = (maxOf(times) - minOf(times)) / maxArrivalMarks;
  const merged: { offset: Offset; timeMs: number }[] = [];
  let firstMs = -Infinity;
  for (const mark of marks) {
    const last = merged.at(-1);
    if (last !== undefined && Math.abs(mark.timeMs - firstMs) <= toleranceMs) last.timeMs = Math.max(last.timeMs, mark.timeMs);
    else {
      merged.push({ ...mark });
      firstMs = mark.timeMs;
    }
  }
  return merged;
}

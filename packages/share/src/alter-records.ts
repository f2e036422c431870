/** Changes that an operator makes to records that no member holds. The caller must merge the runs afterwards. */
import { lengthOf, type OffsetRange } from './offset-ranges.ts';
import { archivedRecords, moveTo, newRecords, recordState, type RecordRuns, type Run } from './record-runs.ts';
import type { WaitingRecords } from './waiting-records.ts';

export type RecordAction = 'retry' | 'remove';

export interface Alteration {
  /** The number of records that have changed. */
  readonly count: number;
  /** The removed records that had been delivered. */
  readonly removed: readonly OffsetRange[];
  /** The removed records that had never been delivered. */
  readonly withdrawn: readonly OffsetRange[];
  /** The states to persist, in ascending order. */
  readonly changed: readonly Run[];
}

export function endBackoffs(waiting: WaitingRecords, range: OffsetRange): Alteration {
  const records = waiting.within(range).filter(({ dueMs }) => dueMs > 0 && dueMs < Infinity);
  for (const record of records) waiting.reschedule(record, 0);
  const changed = records
    .toSorted((a, b) => a.offset - b.offset)
    .map(({ offset, deliveryCount, postponements }) => {
      return { ...newRecords, firstOffset: offset, lastOffset: offset, deliveryCount, postponements };
    });
  return { count: records.length, removed: [], withdrawn: [], changed };
}

export function removeRecords(runs: RecordRuns, waiting: WaitingRecords, range: OffsetRange): Alteration {
  const parked = waiting.within(range);
  // The share coordinator keeps the state with the higher delivery count.
  const parkedDeliveries = parked.reduce((max, { deliveryCount }) => Math.max(max, deliveryCount), 0);
  const inside = runs.cut(range.firstOffset, range.lastOffset);
  const available = inside.filter(({ state }) => state === recordState.available);
  const changed = inside
    .filter(({ state }) => state === recordState.available || state === recordState.setAside)
    .map(({ firstOffset, lastOffset, deliveryCount }) => {
      return { ...archivedRecords, firstOffset, lastOffset, deliveryCount: Math.max(deliveryCount, parkedDeliveries) };
    });
  let count = parked.length;
  const removed: OffsetRange[] = [];
  const withdrawn: OffsetRange[] = [];
  for (const { offset, deliveryCount } of parked)
    (deliveryCount === 0 ? withdrawn : removed).push({ firstOffset: offset, lastOffset: offset });
  waiting.remove(parked);
  for (const run of available) {
    count += lengthOf(run);
    (run.deliveryCount === 0 ? withdrawn : removed).push(run);
    moveTo(run, recordState.archived);
    waiting.onDone(run.firstOffset, run.lastOffset);
  }
  const ahead = { firstOffset: Math.max(range.firstOffset, runs.endOffset), lastOffset: range.lastOffset };
  if (lengthOf(ahead) <= 0) return { count, removed, withdrawn, changed };
  withdrawn.push(ahead);
  return { count: count + runs.archiveAhead(ahead), removed, withdrawn, changed: [...changed, { ...archivedRecords, ...ahead }] };
}

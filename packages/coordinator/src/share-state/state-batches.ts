/**
 * Merges state batches, which are offset ranges with one delivery state. Where batches overlap, the higher delivery count wins,
 * then the higher state, then the one with more postponements, and then the earlier due time.
 *
 * Leaders write only changes, and their requests may be reordered, so the result must not depend on order (Kafka's
 * PersisterStateBatchCombiner).
 */
import type { StateBatch } from './types.ts';

/** Returns sorted, non-overlapping batches, dropping offsets below `startOffset`. Pass −1 to keep all. */
export function combineBatches(batches: readonly StateBatch[], startOffset: number): StateBatch[] {
  if (isCombined(batches, startOffset)) return batches.slice();
  const half = batches.length >> 1;
  if (half === 0) return overlay(batches, [], startOffset);
  const [left, right] = [batches.slice(0, half), batches.slice(half)];
  return overlay(combineBatches(left, startOffset), combineBatches(right, startOffset), startOffset);
}

/** Combines stored batches with an update, in linear time if each of them is already combined. */
export function applyBatches(stored: readonly StateBatch[], update: readonly StateBatch[], startOffset: number): StateBatch[] {
  return overlay(combineBatches(stored, -1), combineBatches(update, -1), startOffset);
}

/** Merges two ascending lists, neither of which overlaps itself. Where they overlap each other, the higher rank wins. */
function overlay(left: readonly StateBatch[], right: readonly StateBatch[], startOffset: number): StateBatch[] {
  const combined: StateBatch[] = [];
  let [leftIndex, rightIndex] = [0, 0];
  for (let offset = startOffset; ;) {
    while (isBefore(left[leftIndex], offset)) leftIndex++;
    while (isBefore(right[rightIndex], offset)) rightIndex++;
    const one = left[leftIndex];
    const other = right[rightIndex];
    if (one === undefined && other === undefined) return combined;
    const firstOffset = Math.max(offset, Math.min(one?.firstOffset ?? Infinity, other?.firstOffset ?? Infinity));
    const lastOffset = Math.min(lastUnchanged(one, firstOffset), lastUnchanged(other, firstOffset));
    const winner = winnerAt(one, other, firstOffset);
    extend(combined, winner, { firstOffset, lastOffset });
    offset = lastOffset + 1;
    // Stop if the offset did not advance. Beyond 2^53, adding one can have no effect, and the loop would never end.
    if (offset <= firstOffset) return combined;
  }
}

function isBefore(batch: StateBatch | undefined, offset: number): boolean {
  return batch !== undefined && batch.lastOffset < Math.max(offset, batch.firstOffset);
}

/** Returns the offset just before the batch starts if the batch starts after `offset`, and otherwise the batch's last offset. */
function lastUnchanged(batch: StateBatch | undefined, offset: number): number {
  if (batch === undefined) return Infinity;
  return batch.firstOffset > offset ? batch.firstOffset - 1 : batch.lastOffset;
}

/** At least one of the batches must contain the offset. */
function winnerAt(one: StateBatch | undefined, other: StateBatch | undefined, offset: number): StateBatch {
  if (one === undefined || one.firstOffset > offset) return other as StateBatch;
  if (other === undefined || other.firstOffset > offset) return one;
  return (rankOf(one) - rankOf(other) || one.postponements - other.postponements || other.dueMs - one.dueMs) >= 0 ? one : other;
}

/** Whether the batches are already sorted and merged. Most writes are, which avoids sorting and copying. */
function isCombined(batches: readonly StateBatch[], startOffset: number): boolean {
  let nextOffset = startOffset;
  let previous: StateBatch | undefined;
  for (const batch of batches) {
    if (batch.firstOffset < nextOffset || batch.lastOffset < batch.firstOffset) return false;
    if (batch.firstOffset === nextOffset && previous !== undefined && isAlike(previous, batch)) return false;
    nextOffset = batch.lastOffset + 1;
    previous = batch;
  }
  return true;
}

/** Appends a range with the state of `source`, merging it with the previous range if possible. */
function extend(
  combined: StateBatch[],
  source: StateBatch,
  { firstOffset, lastOffset }: { readonly firstOffset: number; readonly lastOffset: number },
): void {
  const last = combined.at(-1);
  const isContinued = last !== undefined && last.lastOffset + 1 === firstOffset && isAlike(last, source);
  if (isContinued) combined[combined.length - 1] = withRange(source, last.firstOffset, lastOffset);
  else if (source.firstOffset === firstOffset && source.lastOffset === lastOffset) combined.push(source);
  else combined.push(withRange(source, firstOffset, lastOffset));
}

function withRange(source: StateBatch, firstOffset: number, lastOffset: number): StateBatch {
  // No object spread: it makes larger objects, and the coordinator can hold one batch per record.
  const { deliveryState, deliveryCount, dueMs, backoffMs, postponements, lastError } = source;
  return { firstOffset, lastOffset, deliveryState, deliveryCount, dueMs, backoffMs, postponements, lastError };
}

function isAlike(one: StateBatch, other: StateBatch): boolean {
  if (one.postponements !== other.postponements || one.lastError !== other.lastError) return false;
  return rankOf(one) === rankOf(other) && one.dueMs === other.dueMs && one.backoffMs === other.backoffMs;
}

const int8Values = 0x100;
const int8Min = -0x80;

/** Orders batches by delivery count, then by state. Both are signed wire values. */
function rankOf({ deliveryCount, deliveryState }: Pick<StateBatch, 'deliveryCount' | 'deliveryState'>): number {
  return deliveryCount * int8Values + (deliveryState - int8Min);
}

/** The wire values of the Acknowledged and Archived states. */
const finishedStates: ReadonlySet<number> = new Set([2, 4]);

export function isFinished({ deliveryState }: StateBatch): boolean {
  return finishedStates.has(deliveryState);
}

/**
 * Joins adjacent finished batches, whatever their states and delivery counts. The result has the highest rank of its parts, so a
 * late write still cannot reopen a record.
 */
export function joinFinished(batches: readonly StateBatch[]): StateBatch[] {
  const joined: StateBatch[] = [];
  for (const batch of batches) {
    const last = joined.at(-1);
    const isNext = last !== undefined && last.lastOffset + 1 === batch.firstOffset;
    if (isNext && finishedStates.has(last.deliveryState) && finishedStates.has(batch.deliveryState)) {
      joined.pop();
      extend(joined, rankOf(last) >= rankOf(batch) ? last : batch, {
        firstOffset: last.firstOffset,
        lastOffset: batch.lastOffset,
      });
    } else joined.push(batch);
  }
  return joined;
}

/** Returns the first offset at or after `startOffset` whose delivery is not complete. The batches must be combined. */
export function skipFinished(batches: readonly StateBatch[], startOffset: number): number {
  let offset = startOffset;
  for (const { firstOffset, lastOffset, deliveryState } of batches) {
    if (firstOffset > offset || !finishedStates.has(deliveryState)) break;
    offset = Math.max(offset, lastOffset + 1);
  }
  return offset;
}

/**
 * Batches of records in one state each, put together: where two speak of the same record, the one that was delivered more often
 * counts, and of equals the later state.
 *
 * A leader writes only what has changed, and requests may pass each other. What comes out does not depend on their order (Kafka's
 * PersisterStateBatchCombiner).
 */
import type { StateBatch } from './types.ts';

interface Edge {
  readonly offset: number;
  /** Of the batch: a higher one wins. */
  readonly rank: number;
  /** 1 where the batch begins, −1 behind its end. */
  readonly change: 1 | -1;
}

/** In the order of offsets, without overlap and without what is before the start offset; −1 cuts off nothing. */
export function combineBatches(batches: readonly StateBatch[], startOffset: number): StateBatch[] {
  if (isCombined(batches, startOffset)) return batches.slice();
  const edges: Edge[] = [];
  for (const batch of batches) {
    const firstOffset = Math.max(batch.firstOffset, startOffset);
    if (batch.lastOffset < firstOffset) continue;
    const rank = rankOf(batch);
    edges.push({ offset: firstOffset, rank, change: 1 }, { offset: batch.lastOffset + 1, rank, change: -1 });
  }
  edges.sort((a, b) => a.offset - b.offset);
  const combined: StateBatch[] = [];
  const open = new Map<number, number>();
  let from = 0;
  for (const { offset, rank, change } of edges) {
    if (offset > from && open.size > 0) extend(combined, { firstOffset: from, lastOffset: offset - 1 }, Math.max(...open.keys()));
    from = offset;
    const count = (open.get(rank) ?? 0) + change;
    if (count === 0) open.delete(rank);
    else open.set(rank, count);
  }
  return combined;
}

/** True for most writes of a leader, which then need no sorting and no copies of their batches. */
function isCombined(batches: readonly StateBatch[], startOffset: number): boolean {
  let nextOffset = startOffset;
  let previousRank = Number.NaN;
  for (const batch of batches) {
    const rank = rankOf(batch);
    if (batch.firstOffset < nextOffset || batch.lastOffset < batch.firstOffset) return false;
    if (batch.firstOffset === nextOffset && rank === previousRank) return false;
    nextOffset = batch.lastOffset + 1;
    previousRank = rank;
  }
  return true;
}

function extend(
  combined: StateBatch[],
  { firstOffset, lastOffset }: { readonly firstOffset: number; readonly lastOffset: number },
  rank: number,
): void {
  const last = combined.at(-1);
  const isContinued = last !== undefined && last.lastOffset + 1 === firstOffset && rankOf(last) === rank;
  // No object spread: it makes larger objects, and the coordinator can hold one batch per record.
  const { deliveryState, deliveryCount } = stateOf(rank);
  if (isContinued) combined[combined.length - 1] = { firstOffset: last.firstOffset, lastOffset, deliveryState, deliveryCount };
  else combined.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
}

const int8Values = 0x100;
const int8Min = -0x80;

/** The count above, the state below: both as numbers of the wire, which may be negative. */
function rankOf({ deliveryCount, deliveryState }: Pick<StateBatch, 'deliveryCount' | 'deliveryState'>): number {
  return deliveryCount * int8Values + (deliveryState - int8Min);
}

function stateOf(rank: number): Pick<StateBatch, 'deliveryCount' | 'deliveryState'> {
  const deliveryCount = Math.floor(rank / int8Values);
  return { deliveryState: rank - deliveryCount * int8Values + int8Min, deliveryCount };
}

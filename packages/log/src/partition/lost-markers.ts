/**
 * Recreates the transaction markers in a range of offsets that a partition's only replica has lost.
 *
 * Without its marker, a transaction would merge with the producer's next one and share its outcome. The transaction index
 * records where each abort marker was. Commit markers are not recorded anywhere, so their possible loss is reported,
 * unless a later abort by the same producer proves it.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import { encodeEndTxnMarker } from '@jackdaw/protocol';
import type { OpenTransaction } from '../files/salvage-losses.ts';
import type { ActiveProducer, ProducerState } from '../producers/producer-state.ts';
import type { SegmentContext } from '../segment/segment.ts';
import type { AbortedTransaction } from '../segment/transaction-index-file.ts';

export interface OffsetRange {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

/** The transactions whose abort marker was in `lost`. `aborted` must be in marker order. */
export function abortedWithin(aborted: Iterable<AbortedTransaction>, lost: OffsetRange): AbortedTransaction[] {
  const found: AbortedTransaction[] = [];
  for (const entry of aborted) {
    if (entry.lastOffset > lost.lastOffset) break;
    if (entry.lastOffset >= lost.firstOffset) found.push(entry);
  }
  return found;
}

export interface LostMarker {
  readonly producerId: number;
  readonly lastOffset: Offset;
  readonly isCommit?: boolean;
}

/**
 * Returns the markers that were certainly in `lost`, in offset order. `aborted` are the aborts within that range, from a complete
 * transaction index, and `open` are the transactions that were open where the range begins.
 *
 * If a producer's open transaction started before the first transaction that the producer aborted in the range, it must have been
 * committed. Its commit marker is recreated, because the abort marker would otherwise apply to it too. The marker's exact offset
 * is unknown, so it takes the first free one.
 */
export function markersWithin(
  aborted: readonly AbortedTransaction[],
  open: readonly OpenTransaction[],
  lost: OffsetRange,
): LostMarker[] {
  const markers: LostMarker[] = [...aborted];
  const usedOffsets = new Set(aborted.map(({ lastOffset }) => lastOffset));
  const startOffsets = new Map(open.map(({ producerId, currentTxnStartOffset }) => [producerId, currentTxnStartOffset]));
  let freeOffset = lost.firstOffset;
  for (const { producerId, firstOffset } of aborted.toSorted((a, b) => a.firstOffset - b.firstOffset)) {
    const startOffset = startOffsets.get(producerId) ?? firstOffset;
    startOffsets.delete(producerId);
    while (usedOffsets.has(freeOffset)) freeOffset++;
    if (startOffset < firstOffset && freeOffset < firstOffset)
      markers.push({ producerId, lastOffset: freeOffset++, isCommit: true });
  }
  return markers.sort((a, b) => a.lastOffset - b.lastOffset);
}

/** Builds a replacement marker. It uses the producer's current epochs, so it fences no producer or coordinator. */
export function encodeLostMarker(
  { producerId, lastOffset, isCommit = false }: LostMarker,
  producers: ProducerState,
  leaderEpoch: LeaderEpoch,
): Uint8Array {
  const producer = producers.activeProducer(producerId);
  return encodeEndTxnMarker({
    producerId,
    producerEpoch: producer?.producerEpoch ?? 0,
    coordinatorEpoch: Math.max(0, producer?.coordinatorEpoch ?? 0),
    isCommit,
    timestamp: producer?.lastTimestamp ?? -1,
    baseOffset: lastOffset,
    leaderEpoch,
  });
}

export function openTransactions(producers: ProducerState): ActiveProducer[] {
  return producers.transactionalProducers();
}

/** Reports the transactions that were open where the lost offsets begin, because their markers may have been among them. */
export function reportUnknownOutcomes(context: SegmentContext, open: readonly OpenTransaction[], lost: OffsetRange): void {
  if (open.length === 0) return;
  const names = open.map((producer) => `producer ${producer.producerId} from offset ${producer.currentTxnStartOffset}`);
  context.onDamagedFile?.({
    path: context.directory.path,
    problem: `the lost offsets ${lost.firstOffset}-${lost.lastOffset} may have ended a transaction (${names.join(', ')})`,
    consequence:
      "its outcome is unknown, and its producer's next marker decides it: read_committed consumers may see aborted records " +
      'or miss committed ones. If no marker follows, run "jackdaw transaction find-hanging"',
  });
}

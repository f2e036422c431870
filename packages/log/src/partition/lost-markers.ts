/**
 * Recreates the abort markers in a range of offsets that a partition's only replica has lost.
 *
 * Without its marker, a transaction would merge with the producer's next one and share its outcome. The transaction index
 * records where each abort marker was. Commit markers are not recorded anywhere, so their possible loss is reported.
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

/** Builds a replacement abort marker. It uses the producer's current epochs, so it fences no producer or coordinator. */
export function abortMarkerFor(
  { producerId, lastOffset }: AbortedTransaction,
  producers: ProducerState,
  leaderEpoch: LeaderEpoch,
): Uint8Array {
  const producer = producers.activeProducer(producerId);
  return encodeEndTxnMarker({
    producerId,
    producerEpoch: producer?.producerEpoch ?? 0,
    coordinatorEpoch: Math.max(0, producer?.coordinatorEpoch ?? 0),
    isCommit: false,
    timestamp: producer?.lastTimestamp ?? -1,
    baseOffset: lastOffset,
    leaderEpoch,
  });
}

export function openTransactions(producers: ProducerState): ActiveProducer[] {
  return producers.activeProducers().filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0);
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

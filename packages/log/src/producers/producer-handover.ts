/**
 * Computes the producer state as of the log start offset, for a replica that restarts its log there.
 *
 * Such a replica never sees the deleted records. Without this state it could not distinguish a late retry from a new batch
 * after becoming leader (C1). A Kafka follower discards its producer state in this case.
 */

import { limitTable, type Clock, type Offset } from '@jackdaw/base';
import { batchLastOffset } from '@jackdaw/protocol';
import { hasTrustedFlags, scanBatches } from '../segment/batch-scanner.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import type { ProducerState } from './producer-state.ts';

const maxBytesWithOlderBatches = 32 * 1024 * 1024;

export interface ProducersAtStart {
  /** The log start offset. The snapshot covers exactly the records below it. */
  readonly offset: Offset;
  /** The encoded producer snapshot, or null if there are no producers, too many to send, or damage hides their state. */
  readonly snapshot: Uint8Array | null;
}

interface KnownLog {
  readonly clock: Clock;
  readonly segments: SegmentList;
  readonly producers: ProducerState;
}

/** Loads the latest snapshot at or below the log start offset, and replays the batches up to it. Rejects with StorageError. */
export async function producersAtStart(log: KnownLog): Promise<ProducersAtStart> {
  return await log.segments.consistently(() => findProducers(log));
}

async function findProducers({ segments, producers, clock }: KnownLog): Promise<ProducersAtStart> {
  const { startOffset: offset, context } = segments;
  const state = producers.emptyCopy();
  const range = { limit: offset, firstOffset: segments.first.baseOffset, nowMs: clock.wallMs() };
  state.readNewestSnapshot(producers.snapshots, range);
  for (const segment of [...segments.all]) {
    if (segment.baseOffset >= offset) break;
    await segment.acquire();
    try {
      const log = { fs: context.fs, file: segment.file() };
      const { sizeBytes } = segment;
      let isComplete = false;
      const end = await scanBatches(log.fs, log.file, { start: 0, end: sizeBytes, verifyCrc: false }, (bytes, position, at) => {
        const lastOffset = batchLastOffset(bytes, position);
        isComplete = lastOffset >= offset;
        if (lastOffset < state.endOffset) return true;
        if (isComplete || !hasTrustedFlags(log, { bytes, position }, at)) return false;
        for (const completed of state.replayBatch(bytes, position)) state.completeTransaction(completed);
        return true;
      });
      if (isComplete || end >= sizeBytes) continue;
      await segment.locateDamage();
      // Send no snapshot. The damage may hide a marker, whose transaction would then stay open forever on the receiving replica.
      return { offset, snapshot: null };
    } finally {
      segment.release();
    }
  }
  return { offset, snapshot: snapshotToSend(state) };
}

/**
 * Encodes the snapshot for another replica, or returns null if it is empty or too large. A large snapshot keeps only each
 * producer's last batch. That still prevents duplicates, because a retry of an older batch is then rejected as out of order.
 */
function snapshotToSend(state: ProducerState): Uint8Array | null {
  if (state.producerCount === 0 || state.encodedSize(false) > limitTable.producerHandoverBytes.value) return null;
  return state.encoded(state.encodedSize(true) <= maxBytesWithOlderBatches);
}

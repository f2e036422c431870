/** Reads the ids of the current window, and of unfinished jobs, from a partition's log, including its tiered part. */
import type { Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchMaxTimestamp,
  batchSizeInBytes,
  eachBatch,
  errorName,
  isControlBatch,
  isError,
  isTransactionalBatch,
} from '@jackdaw/protocol';
import { readBothTiers } from '../../core/fetch/both-tiers.ts';
import type { Leadership } from '../host/leader-tasks.ts';
import type { DedupBroker } from './dedup-broker.ts';
import type { RecordId } from './record-ids.ts';

const maxReadBytes = 256 * 1024;

export interface IdLoad {
  readonly fromOffset: Offset;
  /** Batches are read whole, so `onId` also gets the ids that share a batch with the ends of the range. */
  readonly endOffset: Offset;
  readonly readIds: (records: Uint8Array) => Iterable<RecordId>;
  /** Called in log order. The log has no append times, so `storedMs` is the producer's timestamp. */
  readonly onId: (id: RecordId, storedMs: number, baseOffset: Offset) => void;
  /** Called after each batch. Returns false to stop. */
  readonly shouldContinue: () => boolean;
}

/**
 * Returns an offset before which no record has a timestamp of `sinceMs` or later. Returns null while such records may be in the
 * tier, but its manifest is unknown.
 */
export async function findWindowStart({ replica, leader }: Leadership, sinceMs: number): Promise<Offset | null> {
  const { bounds } = replica;
  const endOffset = bounds.logEndOffset;
  const first = await replica.reader.offsetForTimestamp(leader, Math.max(sinceMs, 0), endOffset);
  if (isError(first)) throw new Error(`failed to search ${replica.name}: ${errorName(first)}`);
  const localOffset = first?.offset ?? endOffset;
  if (replica.remote === null || bounds.localLogStartOffset === 0) return localOffset;
  const { manifest } = replica.remote;
  // If the disk still has an older record, the window ends there, and an outage of the store does not stop producers.
  if (manifest === null) return localOffset > bounds.localLogStartOffset ? localOffset : null;
  const piece = manifest.pieces.find(({ maxTimestamp }) => maxTimestamp >= sinceMs);
  return piece === undefined || piece.baseOffset >= bounds.localLogStartOffset ? localOffset : piece.baseOffset;
}

/**
 * Includes the uncommitted records, because this leader will commit them. Throws if the log cannot be read. Transactional batches
 * are skipped: they cannot have ids unless they predate the topic's window, and may have been aborted.
 */
export async function loadIds(leadership: Leadership, broker: DedupBroker, load: IdLoad): Promise<void> {
  const { replica } = leadership;
  for (let offset = load.fromOffset; offset < load.endOffset && load.shouldContinue();) {
    const read = await readBothTiers(leadership, {
      fetchOffset: offset,
      // A read omits a batch that extends beyond this offset, and `endOffset` may be inside one.
      maxOffset: replica.bounds.logEndOffset,
      maxBytes: load.endOffset - offset === 1 ? 1 : maxReadBytes,
      minOneBatch: true,
    });
    if (isError(read)) throw new Error(`failed to read ${replica.name} at offset ${offset}: ${errorName(read)}`);
    if (read.kind === 'corrupt') throw new Error(`${replica.name} is corrupt at offset ${read.baseOffset}`);
    for (const batch of dataBatches(read.kind === 'data' ? read.chunks : [])) {
      if (batchBaseOffset(batch, 0) >= load.endOffset) return;
      const storedMs = Math.min(batchMaxTimestamp(batch, 0), broker.clock.wallMs());
      await broker.copier.withRecords(batch, broker.topicConfigs.decompressionCeilingBytes, (records) => {
        for (const id of load.readIds(records)) load.onId(id, storedMs, batchBaseOffset(batch, 0));
      });
      if (!load.shouldContinue()) return;
    }
    // Out of range: retention has deleted these records meanwhile.
    const nextOffset = read.kind === 'data' ? read.nextOffset : replica.bounds.logStartOffset;
    if (nextOffset <= offset) return;
    offset = nextOffset;
  }
}

function* dataBatches(chunks: readonly Uint8Array[]): Generator<Uint8Array, void> {
  for (const chunk of chunks) {
    for (const position of eachBatch(chunk)) {
      if (isControlBatch(chunk, position) || isTransactionalBatch(chunk, position)) continue;
      yield chunk.subarray(position, position + batchSizeInBytes(chunk, position));
    }
  }
}

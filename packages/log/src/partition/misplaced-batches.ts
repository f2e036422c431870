/**
 * Tells a batch whose base offset is corrupt from a batch that the disk wrote over another one of the same size (B3).
 *
 * Both have a valid CRC and the wrong base offset. Correcting the second kind would serve its records under the offsets of lost
 * ones. A correction is therefore rejected if the log has the same batch at the stored offset, or if the producer's sequence
 * numbers go backward. It is accepted if they continue, if one bit explains the damage, or if no log reaches the stored offset.
 */
import { NumberMap, type Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseSequence,
  batchCrc,
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  incrementSequence,
  isControlBatch,
} from '@jackdaw/protocol';
import { differsInOneBit } from '../disk/bit-errors.ts';
import { isInSequence } from '../producers/producer-entry.ts';
import type { ActiveProducer } from '../producers/producer-state.ts';
import { readSegments, type ReadableLog } from '../reading/log-read.ts';
import type { FilePart } from '../segment/intact-batches.ts';

/** Reads the damaged files from their start. Called again for each search. */
type PartReader = () => AsyncIterable<FilePart>;

type LastBatch = Pick<ActiveProducer, 'producerEpoch' | 'lastSequence' | 'lastTimestamp'>;

/** A partition that grows by a million records per second reaches this offset after nine years. */
const unreachableOffset = 2n ** 48n;

/**
 * Yields the parts, but turns a batch whose correction is not confirmed into damaged bytes. `producers` is the state before the
 * first part. Rejects with StorageError.
 */
export async function* withoutMisplacedBatches(
  log: ReadableLog,
  producers: readonly ActiveProducer[],
  read: PartReader,
): AsyncGenerator<FilePart, void> {
  const lastBatches = new NumberMap<LastBatch>(producers.map((producer) => [producer.producerId, producer]));
  for await (const part of read()) {
    const { bytes, correction } = part;
    const last = part.kind === 'batch' ? lastBatches.get(batchProducerId(bytes, 0)) : undefined;
    if (correction !== undefined && correction.stored < unreachableOffset) {
      // A producer's markers within one millisecond are identical, so a copy of one proves nothing.
      const mayRepeat = isControlBatch(bytes, 0) && last?.lastTimestamp === batchMaxTimestamp(bytes, 0);
      const isMisplaced =
        !isLikelyInPlace(bytes, correction.stored, last) ||
        (!mayRepeat && (await hasCopyAt(Number(correction.stored), bytes, log, read)));
      if (isMisplaced) {
        new DataView(bytes.buffer, bytes.byteOffset).setBigUint64(0, correction.stored);
        yield { ...part, kind: 'damaged' };
        continue;
      }
    }
    if (part.kind === 'batch' && batchBaseSequence(bytes, 0) >= 0) {
      lastBatches.set(batchProducerId(bytes, 0), {
        producerEpoch: batchProducerEpoch(bytes, 0),
        lastSequence: incrementSequence(batchBaseSequence(bytes, 0), batchLastOffsetDelta(bytes, 0)),
        lastTimestamp: batchMaxTimestamp(bytes, 0),
      });
    }
    yield part;
  }
}

function isLikelyInPlace(batch: Uint8Array, stored: bigint, last: LastBatch | undefined): boolean {
  const baseSequence = batchBaseSequence(batch, 0);
  if (baseSequence >= 0 && last?.producerEpoch === batchProducerEpoch(batch, 0)) {
    if (isInSequence(last.lastSequence, baseSequence)) return true;
    // A jump forward proves nothing, because compaction removes batches.
    if (baseSequence <= last.lastSequence) return false;
  }
  return differsInOneBit(stored, batchBaseOffset(batch, 0));
}

/** Whether the log or the damaged files have a batch with the same CRC at `offset`. */
async function hasCopyAt(offset: Offset, batch: Uint8Array, log: ReadableLog, read: PartReader): Promise<boolean> {
  const isCopy = (other: Uint8Array): boolean =>
    batchBaseOffset(other, 0) === offset && batchCrc(other, 0) === batchCrc(batch, 0);
  if (offset >= log.segments.first.baseOffset && offset < log.segments.endOffset) {
    const result = await readSegments(log, { fetchOffset: offset, maxOffset: Infinity, maxBytes: 0, minOneBatch: true });
    if (result.kind === 'data') return result.chunks.some(isCopy);
  }
  for await (const { kind, bytes } of read()) {
    if (kind === 'batch' && batchBaseOffset(bytes, 0) >= offset) return isCopy(bytes);
  }
  return false;
}

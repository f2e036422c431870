/**
 * Distinguishes two kinds of batch that have a valid CRC but the wrong base offset (B3): one whose base offset field is corrupt,
 * and a misplaced one, which the disk wrote over another batch of the same size.
 *
 * Only the first kind may have its base offset corrected. Correcting a misplaced batch would serve its records under the offsets
 * of the overwritten ones. A correction is therefore rejected if the log has the same batch at the offset stored in the header,
 * or if the producer's sequence numbers go backward. It is accepted if the sequence numbers continue, if one flipped bit explains
 * the damage, or if the stored offset is too high for any real log.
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

/**
 * No real log reaches this offset: at a million records per second it would take nine years. A higher stored base offset must be
 * corrupt.
 */
const unreachableOffset = 2n ** 48n;

/**
 * Yields the batches and unusable byte ranges of a damaged file. A batch whose base offset was corrected, but which may be a
 * misplaced copy of another batch, is yielded as damaged bytes. `producers` is the producer state at the start of the file.
 * Rejects with StorageError.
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
      // Transaction markers written for one producer within one millisecond are identical. Finding an identical marker elsewhere
      // therefore does not show that this one is misplaced.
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
    // A sequence number that goes backward shows a misplaced batch. A jump forward does not, because compaction removes batches.
    if (baseSequence <= last.lastSequence) return false;
  }
  return differsInOneBit(stored, batchBaseOffset(batch, 0));
}

/** Whether the log has a batch with the same CRC at `offset`. Returns null if it has no readable batch there. */
export async function hasCopyInLog(offset: Offset, batch: Uint8Array, log: ReadableLog): Promise<boolean | null> {
  if (offset < log.segments.first.baseOffset || offset >= log.segments.endOffset) return null;
  const result = await readSegments(log, { fetchOffset: offset, maxOffset: Infinity, maxBytes: 0, minOneBatch: true });
  return result.kind === 'data' ? result.chunks.some((other) => isCopyAt(offset, batch, other)) : null;
}

function isCopyAt(offset: Offset, batch: Uint8Array, other: Uint8Array): boolean {
  return batchBaseOffset(other, 0) === offset && batchCrc(other, 0) === batchCrc(batch, 0);
}

/** Whether the log or the damaged files have a batch with the same CRC at `offset`. */
async function hasCopyAt(offset: Offset, batch: Uint8Array, log: ReadableLog, read: PartReader): Promise<boolean> {
  const isInLog = await hasCopyInLog(offset, batch, log);
  if (isInLog !== null) return isInLog;
  for await (const { kind, bytes } of read()) {
    if (kind === 'batch' && batchBaseOffset(bytes, 0) >= offset) return isCopyAt(offset, batch, bytes);
  }
  return false;
}

/**
 * Prepares fetched batches for appending to the local log at their original offsets.
 *
 * Only the leader epoch is rewritten, which is not covered by the checksum. Gaps left by compaction at the source are filled
 * with empty batches, because local logs must be contiguous.
 */
import { pushAll } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchLastOffset,
  batchMagic,
  CorruptRecordError,
  encodeBatch,
  endOfBatch,
  expectCurrentBatch,
  isValidCrc,
  patchLeaderEpoch,
} from '@jackdaw/protocol';

export interface LogEnd {
  readonly endOffset: number;
  readonly leaderEpoch: number;
}

/** A batch's last offset delta is a signed 32-bit integer. */
const maxOffsetsInBatch = 0x7fff_ffff;
/** The largest plausible offset gap: half a year at a million records per second. A larger gap indicates a faulty source. */
const maxGapOffsets = 2 ** 44;
const currentMagic = 2;

/** A batch that cannot be appended: it overlaps the log end, has an unsupported format, or has implausible offsets. */
export class UnfitBatchError extends Error {
  override readonly name = 'UnfitBatchError';
}

/**
 * Returns the batches that are not in the log yet, in order, without a trailing partial batch. Rewrites the leader epochs in
 * `fetched` in place. Throws CorruptRecordError or UnfitBatchError.
 */
export function fitBatches(fetched: Uint8Array, { endOffset, leaderEpoch }: LogEnd): Uint8Array[] {
  const fitted: Uint8Array[] = [];
  let expected = endOffset;
  let start = -1;
  let position = 0;
  const flush = (): void => {
    if (start >= 0) fitted.push(fetched.subarray(start, position));
    start = -1;
  };
  for (let end = endOfBatch(fetched, position); end >= 0; end = endOfBatch(fetched, position)) {
    const magic = batchMagic(fetched, position);
    if (magic !== currentMagic) {
      throw new UnfitBatchError(
        `the records use message format ${magic}, which Kafka 4 does not support either; rewrite them with a newer ` +
          'client first',
      );
    }
    expectCurrentBatch(fetched, position);
    if (!isValidCrc(fetched, position))
      throw new CorruptRecordError('corrupt', 'a batch from the source has an invalid checksum');
    const baseOffset = batchBaseOffset(fetched, position);
    const lastOffset = batchLastOffset(fetched, position);
    if (lastOffset >= expected) {
      if (baseOffset < expected)
        throw new UnfitBatchError(
          `the batch with offsets ${baseOffset} to ${lastOffset} overlaps the local log, which ends at ${expected}`,
        );
      if (baseOffset > expected) {
        flush();
        pushAll(fitted, emptyBatches({ endOffset: expected, leaderEpoch }, baseOffset));
      }
      patchLeaderEpoch(fetched, position, leaderEpoch);
      if (start < 0) start = position;
      expected = lastOffset + 1;
    }
    position = end;
  }
  flush();
  return fitted;
}

/** Creates empty batches that fill the log up to `until`. Throws UnfitBatchError if the gap is implausibly large. */
export function emptyBatches({ endOffset, leaderEpoch }: LogEnd, until: number): Uint8Array[] {
  if (!(until - endOffset <= maxGapOffsets))
    throw new UnfitBatchError(`the source skips from offset ${endOffset - 1} to ${until}`);
  const batches: Uint8Array[] = [];
  for (let baseOffset = endOffset; baseOffset < until;) {
    const lastOffset = Math.min(until, baseOffset + maxOffsetsInBatch) - 1;
    batches.push(encodeBatch({ records: [], baseOffset, lastOffset, leaderEpoch }));
    baseOffset = lastOffset + 1;
  }
  return batches;
}

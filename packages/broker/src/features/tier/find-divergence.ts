/**
 * Finds the offset at which the tiered records in a partition's manifest stop agreeing with the log of a new leader (H3).
 *
 * Different leader epochs prove that records differ, but equal epochs do not prove that they agree: a cluster whose disks were
 * restored from an older copy reuses its epochs. The leader therefore also compares the CRC of the last batch that both should
 * have. The CRC covers timestamps and the producer's sequence number, so two logs that have diverged will not match again at a
 * later batch.
 */
import type { Offset } from '@jackdaw/base';
import { batchCrc } from '@jackdaw/protocol';
import {
  blockIndexFor,
  divergenceOf,
  expectIntactBlock,
  footerOf,
  footerRangeOf,
  pieceKeyOf,
  selectBatches,
  tierEndOf,
  TierFormatError,
  type ByteRange,
  type LeaderLog,
  type Manifest,
  type Piece,
} from '@jackdaw/tier';
import { isStoreError, type TierStore } from './tier-store.ts';

export interface ComparedTiers {
  readonly store: TierStore;
  readonly prefix: string;
  readonly signal: AbortSignal;
  /** Resolves to the CRC of the local batch that has this offset, or to null if the log has a gap there. */
  readonly localCrcAt: (offset: Offset) => Promise<number | null>;
}

/** Resolves to the offset from which the tier must be replaced, or to null. It is never below the local start offset. */
export async function findDivergence(tiers: ComparedTiers, manifest: Manifest, log: LeaderLog): Promise<Offset | null> {
  const { localStartOffset } = log;
  const byEpochs = divergenceOf(manifest, log) ?? tierEndOf(manifest);
  const overlapping = manifest.pieces.filter(
    ({ baseOffset, endOffset }) => Math.max(baseOffset, localStartOffset) < Math.min(endOffset, byEpochs),
  );
  // If no tiered object overlaps the local log, nothing proves that the manifest describes the local records. Assume that they
  // diverge at the local start offset.
  let agreedEnd = overlapping.length === 0 ? localStartOffset : byEpochs;
  for (let piece = overlapping.pop(); piece !== undefined; piece = overlapping.pop()) {
    const endOffset = Math.min(piece.endOffset, agreedEnd);
    const localCrc = await tiers.localCrcAt(endOffset - 1);
    // The local log has a gap here, from damage or compaction, so there is nothing to compare. Try the previous piece.
    if (localCrc === null) continue;
    if (localCrc === (await tieredCrcBefore(tiers, piece, endOffset))) break;
    agreedEnd = overlapping.at(-1)?.endOffset ?? localStartOffset;
  }
  return agreedEnd < tierEndOf(manifest) ? agreedEnd : null;
}

/** Resolves to the CRC of the piece's batch that ends at `endOffset`, or to null if it has no such batch or is damaged. */
async function tieredCrcBefore(tiers: ComparedTiers, piece: Piece, endOffset: Offset): Promise<number | null> {
  if (endOffset === piece.endOffset && !piece.isTruncated) return piece.lastBatchCrc;
  const { store, prefix, signal } = tiers;
  const download = async (range: ByteRange): Promise<Buffer> =>
    (await store.objects.get(pieceKeyOf(prefix, piece), { range, signal })).body;
  try {
    const footer = footerOf(piece, await download(footerRangeOf(piece)));
    const block = footer.blocks[blockIndexFor(footer, endOffset - 1)];
    if (block === undefined) return null;
    const batches = await download({ start: block.position, length: block.sizeBytes });
    expectIntactBlock(block, batches);
    const { bytes } = selectBatches(batches, {
      fetchOffset: endOffset - 1,
      maxOffset: endOffset,
      maxBytes: 1,
      minOneBatch: true,
    });
    return bytes.length === 0 ? null : batchCrc(bytes, 0);
  } catch (error) {
    if (error instanceof TierFormatError || isStoreError(error, 'notFound') || isStoreError(error, 'invalid')) return null;
    throw error;
  }
}

/** Finds the pieces of a manifest that are still in the store, although another copy of the cluster may have deleted some. */
import { maxOf } from '@jackdaw/base';
import { listAll, type ObjectInfo } from '@jackdaw/store';
import {
  decodeFooter,
  frameBytesOf,
  pieceKeyOf,
  TierFormatError,
  trailerBytes,
  type Manifest,
  type Piece,
  type PieceFooter,
} from '@jackdaw/tier';
import type { ComparedTiers } from './find-divergence.ts';

/** Resolves to the pieces in offset order. Those that a deletion has retired are described anew from their footers. */
export async function findStoredPieces(tiers: ComparedTiers, manifest: Manifest): Promise<Piece[]> {
  const { store, prefix, signal } = tiers;
  const objects = new Map<string, ObjectInfo>();
  for await (const object of listAll(store.objects, prefix, { signal })) objects.set(object.key, object);
  const deleted = manifest.retired.filter(({ isDiverged }) => !isDiverged).toSorted((a, b) => a.baseOffset - b.baseOffset);
  const pieces: Piece[] = [];
  for (const [i, { baseOffset, uploadId }] of deleted.entries()) {
    const object = objects.get(pieceKeyOf(prefix, { baseOffset, uploadId }));
    const footer = object === undefined ? null : await readFooter(tiers, object);
    if (object === undefined || footer === null) continue;
    // The piece may have been truncated, which only the start of its successor shows.
    const nextOffset = (deleted[i + 1] ?? manifest.pieces[0])?.baseOffset ?? manifest.copiedEndOffset;
    if (nextOffset <= baseOffset) continue;
    pieces.push({
      baseOffset,
      uploadId,
      endOffset: Math.min(footer.endOffset, nextOffset),
      dataBytes: footer.dataBytes,
      footerBytes: object.sizeBytes - footer.dataBytes,
      maxTimestamp: maxOf(footer.blocks.map(({ maxTimestamp }) => maxTimestamp)),
      // The upload was later than both times, so retention deletes nothing early.
      lastAppendMs: object.modifiedMs,
      arrivalMs: object.modifiedMs,
      // A leader reads the last batch of a truncated piece, and ignores this CRC.
      lastBatchCrc: 0,
      isTruncated: true,
    });
  }
  return [...pieces, ...manifest.pieces.filter((piece) => objects.has(pieceKeyOf(prefix, piece)))];
}

/** Resolves to null if the footer is corrupt. */
async function readFooter({ store, signal }: ComparedTiers, { key, sizeBytes }: ObjectInfo): Promise<PieceFooter | null> {
  const readTail = async (length: number): Promise<Buffer> =>
    (await store.objects.get(key, { range: { start: sizeBytes - length, length }, signal })).body;
  const footerBytes = sizeBytes < trailerBytes ? 0 : frameBytesOf(await readTail(trailerBytes));
  if (footerBytes <= 0 || footerBytes > sizeBytes) return null;
  try {
    return decodeFooter(await readTail(footerBytes));
  } catch (error) {
    if (error instanceof TierFormatError) return null;
    throw error;
  }
}

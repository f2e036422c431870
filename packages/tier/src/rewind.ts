/** Takes back the deletions in a manifest that the cluster's metadata does not know (H12). */
import type { Offset } from '@jackdaw/base';
import { isSamePiece, type Manifest, type Piece } from './manifest.ts';

export interface Rewind {
  /** The log start offset according to the metadata. */
  readonly startOffset: Offset;
  readonly localStartOffset: Offset;
  /** The manifest's pieces that the store still has, including retired ones, in offset order. */
  readonly stored: readonly Piece[];
  readonly nowMs: number;
}

/**
 * Returns a manifest with the stored pieces from the start offset on. A missing piece leaves a gap. If the disk has the records
 * after a gap, the tier ends before it, so that those records are uploaded again before they leave the disk.
 */
export function rewindManifest(manifest: Manifest, { startOffset, localStartOffset, stored, nowMs }: Rewind): Manifest {
  const wanted = stored.filter(({ endOffset }) => endOffset > startOffset);
  const cut = wanted.findIndex(
    ({ baseOffset }, i) => baseOffset >= localStartOffset && baseOffset > (wanted[i - 1]?.endOffset ?? startOffset),
  );
  const pieces = cut < 0 ? wanted : wanted.slice(0, cut);
  const diverged = wanted.slice(pieces.length).map(({ baseOffset, uploadId, dataBytes, footerBytes }) => ({
    baseOffset,
    uploadId,
    sizeBytes: dataBytes + footerBytes,
    retiredAtMs: nowMs,
    isDiverged: true,
  }));
  const retired = manifest.retired.filter((piece) => !wanted.some((other) => isSamePiece(piece, other)));
  return { ...manifest, startOffset, copiedEndOffset: pieces.at(-1)?.endOffset ?? 0, pieces, retired: [...retired, ...diverged] };
}

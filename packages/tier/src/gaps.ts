/** Finds the offsets that have left the disks, and that the manifest does not list although nobody has deleted them (H4). */
import type { Offset } from '@jackdaw/base';
import type { Manifest } from './manifest.ts';

export interface TierGap {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/** Returns the newest gap, or null. Deleting the records before its end removes the older gaps too. */
export function lastGapOf({ startOffset, pieces }: Manifest, localStartOffset: Offset): TierGap | null {
  let endOffset = localStartOffset;
  for (let i = pieces.length - 1; endOffset > startOffset; i--) {
    const piece = pieces[i];
    if (piece === undefined) return { startOffset, endOffset };
    if (piece.endOffset < endOffset) return { startOffset: piece.endOffset, endOffset };
    endOffset = Math.min(endOffset, piece.baseOffset);
  }
  return null;
}

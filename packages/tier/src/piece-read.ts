/** Finds, verifies and selects the batches of a piece. The caller downloads the footer and the blocks. */
import { floorIndex, type Offset } from '@jackdaw/base';
import { batchLastOffset, batchRecordsCount, batchSizeInBytes, crc32c } from '@jackdaw/protocol';
import { TierFormatError } from './envelope.ts';
import type { Piece } from './manifest.ts';
import { decodeFooter, type AbortedRange, type Block, type PieceFooter } from './piece-footer.ts';

export interface ByteRange {
  readonly start: number;
  readonly length: number;
}

export function footerRangeOf({ dataBytes, footerBytes }: Piece): ByteRange {
  return { start: dataBytes, length: footerBytes };
}

/** Decodes a footer, and checks that it belongs to the piece that the manifest describes. Throws TierFormatError. */
export function footerOf(piece: Piece, bytes: Uint8Array): PieceFooter {
  const footer = decodeFooter(bytes);
  if (footer.baseOffset === piece.baseOffset && footer.dataBytes === piece.dataBytes) return footer;
  throw new TierFormatError(`the footer describes another piece, which starts at offset ${footer.baseOffset}`);
}

/** Returns the index of the first block that ends after `offset`, or the number of blocks. */
export function blockIndexFor({ blocks }: PieceFooter, offset: Offset): number {
  return floorIndex(blocks, offset, ({ endOffset }) => endOffset) + 1;
}

/** Checks downloaded bytes against the block's entry in the piece's footer. Throws TierFormatError if they do not match. */
export function expectIntactBlock(block: Block, bytes: Uint8Array): void {
  if (bytes.length === block.sizeBytes && crc32c(bytes) === block.crc) return;
  throw new TierFormatError(`the block that ends at offset ${block.endOffset} fails its checksum`);
}

export interface BatchLimits {
  readonly fetchOffset: Offset;
  /** Batches that contain this offset or a later one are not selected. */
  readonly maxOffset: Offset;
  readonly maxBytes: number;
  /** Selects the first batch even if it exceeds `maxBytes` (KIP-74). */
  readonly minOneBatch: boolean;
}

export interface SelectedBatches {
  /** A view into the block. */
  readonly bytes: Uint8Array;
  readonly nextOffset: Offset;
  readonly hasRecords: boolean;
  /** The limit that ended the selection before the end of the block, if any. */
  readonly stoppedBy: 'maxBytes' | 'maxOffset' | null;
}

/** Selects whole batches from an intact block, starting with the one that contains the fetch offset. */
export function selectBatches(block: Uint8Array, limits: BatchLimits): SelectedBatches {
  let start = 0;
  while (start < block.length && batchLastOffset(block, start) < limits.fetchOffset) start += batchSizeInBytes(block, start);
  let end = start;
  let nextOffset = limits.fetchOffset;
  let hasRecords = false;
  let stoppedBy: SelectedBatches['stoppedBy'] = null;
  while (end < block.length) {
    const batchEnd = end + batchSizeInBytes(block, end);
    const lastOffset = batchLastOffset(block, end);
    if (lastOffset >= limits.maxOffset) stoppedBy = 'maxOffset';
    else if (batchEnd - start > limits.maxBytes && !(limits.minOneBatch && end === start)) stoppedBy = 'maxBytes';
    if (stoppedBy !== null) break;
    hasRecords ||= batchRecordsCount(block, end) > 0;
    end = batchEnd;
    nextOffset = lastOffset + 1;
  }
  return { bytes: block.subarray(start, end), nextOffset, hasRecords, stoppedBy };
}

/** Returns the aborted transactions that overlap [fetchOffset, endOffset), in marker order (C9). */
export function abortedBetween({ aborted }: PieceFooter, fetchOffset: Offset, endOffset: Offset): AbortedRange[] {
  return aborted.filter(({ firstOffset, lastOffset }) => lastOffset >= fetchOffset && firstOffset < endOffset);
}

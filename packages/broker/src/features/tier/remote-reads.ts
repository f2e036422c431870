/**
 * Reads and searches a partition's pieces, as far as their blocks are in the cache. The first missing block starts a download.
 */
import type { Offset } from '@jackdaw/base';
import { abortedListFor, recordIn, type ReadOptions } from '@jackdaw/log';
import { batchBaseOffset, batchLastOffset, batchMaxTimestamp, eachBatch, endOfBatch, type Codecs } from '@jackdaw/protocol';
import {
  abortedBetween,
  blockIndexFor,
  pieceIndexFor,
  selectBatches,
  type Block,
  type Manifest,
  type Piece,
  type PieceFooter,
} from '@jackdaw/tier';
import type { RemoteDelay, RemoteMatch, RemoteRead, RemoteSearch } from '../../core/replica/remote-log.ts';
import type { PieceDownloads, PieceReader } from './piece-downloads.ts';

/** A partition's tier as one reader sees it. */
export interface TierView extends PieceReader {
  readonly manifest: Manifest;
  readonly localStartOffset: Offset;
  readonly downloads: PieceDownloads;
}

type Data = Extract<RemoteRead, { kind: 'data' }>;

/**
 * Returns batches of one piece. Empty batches are skipped if the options say so, because a client that receives only those may
 * fetch them forever. An offset that no piece covers is a storage error (H4).
 */
export function readRemote(view: TierView, options: ReadOptions): RemoteRead {
  const { manifest, localStartOffset, downloads } = view;
  let emptyBatches: Data | null = null;
  let { fetchOffset } = options;
  while (fetchOffset < Math.min(localStartOffset, options.maxOffset)) {
    const index = pieceIndexFor(manifest, fetchOffset);
    const piece = manifest.pieces[index];
    if (piece === undefined || piece.baseOffset > fetchOffset) return emptyBatches ?? { kind: 'corrupt' };
    const footer = downloads.footer(view, piece);
    if (footer.kind !== 'cached') return footer;
    const read = readPiece(view, index, footer.value, { ...options, fetchOffset });
    if (read !== null && 'kind' in read) return read;
    if (read !== null && (read.hasRecords || read.data.sizeBytes === 0 || options.skipsEmptyBatches !== true)) return read.data;
    emptyBatches ??= read?.data ?? null;
    fetchOffset = read?.data.nextOffset ?? piece.endOffset;
  }
  if (localStartOffset < options.maxOffset) return { kind: 'local' };
  const start = options.fetchOffset;
  return emptyBatches ?? { kind: 'data', chunks: [], sizeBytes: 0, nextOffset: start, startPositionOffset: start };
}

/** Returns null if the piece has nothing to offer from the fetch offset on. The data is empty if the first batch is too large. */
function readPiece(
  view: TierView,
  pieceIndex: number,
  footer: PieceFooter,
  options: ReadOptions,
): { data: Data; hasRecords: boolean } | RemoteDelay | null {
  const { manifest, downloads } = view;
  const piece = manifest.pieces[pieceIndex] as Piece;
  const following = manifest.pieces[pieceIndex + 1];
  const nextPiece = following !== undefined && following.baseOffset < view.localStartOffset ? following : null;
  const maxOffset = Math.min(options.maxOffset, piece.endOffset);
  const chunks: Uint8Array[] = [];
  let nextOffset = options.fetchOffset;
  let sizeBytes = 0;
  let hasRecords = false;
  let isTooLarge = false;
  for (let i = blockIndexFor(footer, nextOffset); i < footer.blocks.length; i++) {
    const block = footer.blocks[i] as Block;
    // Stop before a later block that does not fit as a whole. The next fetch then usually starts at a block boundary, and needs
    // only that block.
    if (chunks.length > 0 && sizeBytes + block.sizeBytes > options.maxBytes) break;
    const cached = downloads.block(view, piece, block);
    if (cached.kind !== 'cached' && chunks.length === 0) return cached;
    if (cached.kind !== 'cached') break;
    const limits = {
      fetchOffset: nextOffset,
      maxOffset,
      maxBytes: options.maxBytes - sizeBytes,
      minOneBatch: options.minOneBatch,
    };
    const selected = selectBatches(cached.value, limits);
    isTooLarge = selected.stoppedBy === 'maxBytes';
    if (selected.bytes.length === 0) break;
    const copy = options.buffers?.take(selected.bytes.length) ?? Buffer.allocUnsafeSlow(selected.bytes.length);
    copy.set(selected.bytes);
    chunks.push(copy);
    sizeBytes += selected.bytes.length;
    nextOffset = selected.nextOffset;
    hasRecords ||= selected.hasRecords;
    downloads.onRead(view, piece, block, selected.stoppedBy === null);
    if (selected.stoppedBy !== null) break;
    downloads.readAhead(view, piece, block, nextPiece);
  }
  const [first] = chunks;
  // Move on to the next piece only if the read could reach the end of this one. A new leader's high watermark can lie inside a
  // piece, and the reader must then wait there instead of skipping the rest.
  if (first === undefined && !isTooLarge && options.maxOffset >= piece.endOffset) return null;
  const startPositionOffset = first === undefined ? nextOffset : batchBaseOffset(first, 0);
  const data: Data = { kind: 'data', chunks, sizeBytes, nextOffset, startPositionOffset };
  const aborted = options.withAborted === true ? abortedBetween(footer, options.fetchOffset, nextOffset) : [];
  return { data: aborted.length === 0 ? data : { ...data, aborted: abortedListFor(chunks, aborted) }, hasRecords };
}

export function searchPieces(view: TierView, search: RemoteSearch, codecs: Codecs): RemoteMatch {
  const { manifest, localStartOffset, downloads } = view;
  const { timestampMs, maxDecompressedBytes } = search;
  const startOffset = Math.max(search.fromOffset, manifest.startOffset);
  const matches = (timestamp: number, offset: Offset): boolean => timestamp >= timestampMs && offset >= startOffset;
  for (let i = pieceIndexFor(manifest, startOffset); i < manifest.pieces.length; i++) {
    const piece = manifest.pieces[i] as Piece;
    if (piece.baseOffset >= localStartOffset) break;
    if (piece.maxTimestamp < timestampMs) continue;
    const footer = downloads.footer(view, piece);
    if (footer.kind !== 'cached') return footer;
    for (const block of footer.value.blocks) {
      if (!matches(block.maxTimestamp, block.endOffset - 1)) continue;
      const cached = downloads.block(view, piece, block);
      if (cached.kind !== 'cached') return cached;
      downloads.onRead(view, piece, block, false);
      const bytes = cached.value;
      for (const position of eachBatch(bytes)) {
        const lastOffset = batchLastOffset(bytes, position);
        if (lastOffset >= piece.endOffset || !matches(batchMaxTimestamp(bytes, position), lastOffset)) continue;
        const batch = bytes.subarray(position, endOfBatch(bytes, position));
        const match = recordIn({ codecs, segments: { startOffset } }, batch, maxDecompressedBytes, matches);
        if (match !== null) return { kind: 'searched', match };
      }
      if (block.endOffset >= piece.endOffset) break;
    }
  }
  return { kind: 'searched', match: null };
}

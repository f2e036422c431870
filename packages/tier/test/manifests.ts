/** Builds manifests and pieces for the tests. */
import { claimManifest, withPiece, type LeaderLog, type Manifest, type Piece } from '../src/index.ts';

export function pieceOf(baseOffset: number, endOffset: number, fields: Partial<Piece> = {}): Piece {
  const sizes = { dataBytes: 1_000, footerBytes: 100, lastBatchCrc: 2 ** 32 - 1 };
  return { baseOffset, uploadId: 7, endOffset, ...sizes, maxTimestamp: 500, lastAppendMs: 500, isTruncated: false, ...fields };
}

/** `epochs` are pairs of an epoch and its start offset. The log starts with the first, and its leader has the last. */
export function logOf(...epochs: (readonly [epoch: number, startOffset: number])[]): LeaderLog {
  return {
    quorumGeneration: 0,
    leaderEpoch: epochs.at(-1)?.[0] ?? 0,
    localStartOffset: epochs[0]?.[1] ?? 0,
    epochs: epochs.map(([epoch, startOffset]) => ({ epoch, startOffset })),
    nowMs: 1_000,
  };
}

export function manifestOf(log: LeaderLog, ...pieces: Piece[]): Manifest {
  return pieces.reduce((manifest, piece) => withPiece(manifest, piece, log), claimManifest(null, log, null));
}

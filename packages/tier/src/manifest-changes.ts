/**
 * The changes that a leader makes to its partition's manifest. Each is idempotent, and returns its argument if there is nothing
 * to change, because a leader repeats a change when it does not know whether its write succeeded.
 */
import { assert, minOf, type LeaderEpoch, type Offset } from '@jackdaw/base';
import { epochAt, epochsBetween, joinEpochs, type EpochStart } from './epoch-history.ts';
import { isSamePiece, pieceIndexFor, tierEndOf, type Manifest, type Piece, type PieceId, type RetiredPiece } from './manifest.ts';

/** The leader's log at the time of a change. */
export interface LeaderLog {
  readonly quorumGeneration: number;
  readonly leaderEpoch: LeaderEpoch;
  /** The first offset on the leader's disk. */
  readonly localStartOffset: Offset;
  /** The epochs from the local start offset on. The last one is the leader's own. */
  readonly epochs: readonly EpochStart[];
  readonly nowMs: number;
}

/**
 * The most leader epochs that a manifest keeps. Older ones are dropped, and a consumer that validates its position against a
 * dropped epoch detects no truncation.
 */
const maxEpochs = 10_000;

/**
 * Returns a new leader's first version of the tier manifest. Writing it fences the previous leaders (H2). Tiered records from
 * offset `divergence` on differ from the leader's log, and are removed from the manifest's live pieces (H3).
 */
export function claimManifest(found: Manifest | null, log: LeaderLog, divergence: Offset | null): Manifest {
  const { quorumGeneration, leaderEpoch, localStartOffset } = log;
  const owner = { quorumGeneration, leaderEpoch };
  if (found === null) {
    return { ...owner, revision: 0, startOffset: localStartOffset, copiedEndOffset: 0, epochs: [], pieces: [], retired: [] };
  }
  const kept = divergence === null ? found : truncated(found, divergence, log.nowMs);
  const startOffset = kept.pieces.length === 0 ? Math.max(kept.startOffset, localStartOffset) : kept.startOffset;
  return withEpochs({ ...kept, ...owner, startOffset }, log);
}

/**
 * Compares the leader epochs of a manifest that another leader wrote with those of the local log. Returns the first offset at
 * which they differ, or null. The result is never below the local start offset, so tiered records are dropped only if the local
 * log replaces them or ends before them.
 */
export function divergenceOf(manifest: Manifest, { leaderEpoch, epochs, localStartOffset }: LeaderLog): Offset | null {
  // The manifest was written in this leader epoch or a later one, so the cluster's disks have been rolled back to before that
  // write. No tiered record from the local start offset on can be trusted.
  if (manifest.leaderEpoch >= leaderEpoch) return localStartOffset < tierEndOf(manifest) ? localStartOffset : null;
  const differs = (offset: Offset): boolean => {
    const local = epochAt(epochs, offset);
    if (local === null) return false;
    // A local record with a later epoch than the manifest's writer cannot be in the tier. This test also works below the
    // manifest's start offset, where the manifest no longer lists epochs.
    return local > manifest.leaderEpoch || local !== (epochAt(manifest.epochs, offset) ?? local);
  };
  const boundaries = [...epochs, ...manifest.epochs].map(({ startOffset }) => Math.max(startOffset, localStartOffset));
  const first = minOf(boundaries.filter(differs), Infinity);
  return first < tierEndOf(manifest) ? first : null;
}

function truncated(manifest: Manifest, offset: Offset, nowMs: number): Manifest {
  const startOffset = Math.min(manifest.startOffset, offset);
  const isKept = ({ baseOffset }: Piece): boolean => Math.max(baseOffset, startOffset) < offset;
  const pieces = manifest.pieces
    .filter(isKept)
    .map((piece) => (piece.endOffset > offset ? { ...piece, endOffset: offset, isTruncated: true } : piece));
  const diverged = manifest.pieces.filter((piece) => !isKept(piece)).map((piece) => retire(piece, nowMs, true));
  return {
    ...manifest,
    startOffset,
    copiedEndOffset: Math.min(manifest.copiedEndOffset, offset),
    pieces,
    retired: [...manifest.retired, ...diverged],
  };
}

/**
 * Adds an uploaded object (a piece) to the manifest. If the log start offset passed the piece during the upload, the piece is
 * immediately marked for deletion.
 */
export function withPiece(manifest: Manifest, piece: Piece, log: LeaderLog): Manifest {
  if (piece.endOffset <= manifest.copiedEndOffset) return manifest;
  assert(piece.baseOffset >= manifest.copiedEndOffset, 'pieces do not overlap', piece.baseOffset);
  const extended = { ...manifest, copiedEndOffset: piece.endOffset, pieces: [...manifest.pieces, piece] };
  return withEpochs(withoutDeletedPieces(extended, log.nowMs), log);
}

/** Advances the log start offset, for retention or DeleteRecords, and retires the pieces below it. */
export function withStart(manifest: Manifest, startOffset: Offset, log: LeaderLog): Manifest {
  if (startOffset <= manifest.startOffset) return manifest;
  return withEpochs(withoutDeletedPieces({ ...manifest, startOffset }, log.nowMs), log);
}

/** Forgets retired pieces whose objects have been deleted. */
export function withoutRetired(manifest: Manifest, deleted: readonly PieceId[]): Manifest {
  const retired = manifest.retired.filter((piece) => !deleted.some((other) => isSamePiece(piece, other)));
  return retired.length === manifest.retired.length ? manifest : { ...manifest, retired };
}

/**
 * Whether a piece that was found in the store is left over from a failed upload, and can be deleted. That is the case if the
 * manifest does not list it, and its first offset is below the log start or is covered by another piece. A piece in a gap is
 * kept, because the manifest may have been restored from an older version.
 */
export function isOrphan(manifest: Manifest, found: PieceId): boolean {
  const index = pieceIndexFor(manifest, found.baseOffset);
  const covering = manifest.pieces[index];
  if (covering !== undefined && isSamePiece(covering, found)) return false;
  if (manifest.retired.some((piece) => isSamePiece(piece, found))) return false;
  return found.baseOffset < manifest.startOffset || (covering !== undefined && covering.baseOffset <= found.baseOffset);
}

function withoutDeletedPieces(manifest: Manifest, nowMs: number): Manifest {
  const count = pieceIndexFor(manifest, manifest.startOffset);
  if (count === 0) return manifest;
  const deleted = manifest.pieces.slice(0, count).map((piece) => retire(piece, nowMs, false));
  return { ...manifest, pieces: manifest.pieces.slice(count), retired: [...manifest.retired, ...deleted] };
}

function retire({ baseOffset, uploadId, dataBytes, footerBytes }: Piece, retiredAtMs: number, isDiverged: boolean): RetiredPiece {
  return { baseOffset, uploadId, sizeBytes: dataBytes + footerBytes, retiredAtMs, isDiverged };
}

function withEpochs(manifest: Manifest, log: LeaderLog): Manifest {
  const epochs = epochsBetween(joinEpochs(manifest.epochs, log.epochs), manifest.startOffset, tierEndOf(manifest));
  return { ...manifest, epochs: epochs.slice(-maxEpochs) };
}

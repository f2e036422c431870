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

/** Older epochs are dropped. A consumer that validates its position against one sees no truncation. */
const maxEpochs = 10_000;

/**
 * Returns a new leader's first version of the manifest. Writing it fences the previous leaders (H2). The records from
 * `divergence` on are retired (H3).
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
 * Returns the first offset at which the leader epochs show that another leader's manifest differs from the log, or null. It is
 * never below the local start offset, so only records that the log replaces, or that lie beyond its end, are ever given up.
 */
export function divergenceOf(manifest: Manifest, { leaderEpoch, epochs, localStartOffset }: LeaderLog): Offset | null {
  // The cluster has forgotten this writer, so its disks are older than the store, and none of the writer's changes count.
  if (manifest.leaderEpoch >= leaderEpoch) return localStartOffset < tierEndOf(manifest) ? localStartOffset : null;
  const differs = (offset: Offset): boolean => {
    const local = epochAt(epochs, offset);
    if (local === null) return false;
    // The manifest's writer cannot have seen a later epoch. This also applies below the start, where the epochs are forgotten.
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

/** Names an uploaded piece. The start offset may have passed it during the upload, in which case it is retired at once. */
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
 * Whether a piece that was found in the store is left over from a failed upload. The manifest must account for its first offset
 * in another way. A piece in a gap is kept, because the manifest may have been restored from an older version.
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

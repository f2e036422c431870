/**
 * The manifest, which lists the objects (pieces) that hold a partition's tiered records. Only the listed pieces are part of the
 * log: a piece is uploaded before it is listed, and is marked as retired before it is deleted. The partition's leader replaces
 * the manifest with conditional writes (H2).
 */
import { floorIndex, type LeaderEpoch, type Offset } from '@jackdaw/base';
import type { Reader, Writer } from '@jackdaw/protocol';
import { decodeEnvelope, encodeEnvelope, readList, writeList } from './envelope.ts';
import { readEpochs, writeEpochs, type EpochStart } from './epoch-history.ts';

/** The parts of a piece's object key. */
export interface PieceId {
  readonly baseOffset: Offset;
  /** A random number that distinguishes the attempts to upload from this offset. */
  readonly uploadId: number;
}

export interface Piece extends PieceId {
  /**
   * The exclusive end offset of the piece's records. If `isTruncated` is set, the object also has batches that extend beyond this
   * offset, and those are not part of the log.
   */
  readonly endOffset: Offset;
  readonly dataBytes: number;
  readonly footerBytes: number;
  /** −1 if no batch has a timestamp. */
  readonly maxTimestamp: number;
  /** The wall-clock time by which the uploading broker had appended all of the batches. */
  readonly lastAppendMs: number;
  /** The time by which the batches with old timestamps had arrived, if there are any. Requires `jackdaw.version` 8 (B24). */
  readonly arrivalMs?: number;
  /** The CRC of the object's last batch, which a new leader compares with its log (H3). */
  readonly lastBatchCrc: number;
  readonly isTruncated: boolean;
}

export interface RetiredPiece extends PieceId {
  readonly sizeBytes: number;
  readonly retiredAtMs: number;
  /**
   * True if the piece was retired because a new leader's log did not have its records, after an unclean election or a rollback of
   * the disks.
   */
  readonly isDiverged: boolean;
}

export interface Manifest {
  /** The quorum generation and the epoch of the leader that wrote this version. */
  readonly quorumGeneration: number;
  readonly leaderEpoch: LeaderEpoch;
  /**
   * Incremented with every write of the manifest. An ETag may be a hash of the content, so two versions with equal bytes would
   * defeat the conditional writes.
   */
  readonly revision: number;
  /** The log start offset that clients see. */
  readonly startOffset: Offset;
  /** The end of the last piece that was uploaded, even if it has been retired since. 0 if there was none. */
  readonly copiedEndOffset: Offset;
  /** The leader epochs from the start offset to {@link tierEndOf}. */
  readonly epochs: readonly EpochStart[];
  /** In offset order, without overlaps. A gap means that records are lost (`gaps.ts`). */
  readonly pieces: readonly Piece[];
  readonly retired: readonly RetiredPiece[];
}

/** The magic number is "JDMF". */
const format = { name: 'manifest', magic: 0x4a444d46 };
const pieceBytes = 53;
const retiredBytes = 33;

/** Returns the offset at which the next upload starts. Every record below it is in a piece, or has been deleted. */
export function tierEndOf({ startOffset, copiedEndOffset }: Manifest): Offset {
  return Math.max(startOffset, copiedEndOffset);
}

/** Returns the index of the first piece that ends after `offset`, or the number of pieces. */
export function pieceIndexFor({ pieces }: Manifest, offset: Offset): number {
  return floorIndex(pieces, offset, ({ endOffset }) => endOffset) + 1;
}

export function isSamePiece(a: PieceId, b: PieceId): boolean {
  return a.baseOffset === b.baseOffset && a.uploadId === b.uploadId;
}

export function encodeManifest(manifest: Manifest): Uint8Array {
  return encodeEnvelope(format, (writer) => {
    writer.int32(manifest.quorumGeneration);
    writer.int32(manifest.leaderEpoch);
    writer.int64(manifest.revision);
    writer.int64(manifest.startOffset);
    writer.int64(manifest.copiedEndOffset);
    writeEpochs(writer, manifest.epochs);
    writeList(writer, manifest.pieces, (piece) => writePiece(writer, piece));
    writeList(writer, manifest.retired, (piece) => writeRetired(writer, piece));
    // The arrival times come last, and only if a piece has one. Without them, the manifest is that of release 0.8.0.
    if (manifest.pieces.some(({ arrivalMs }) => arrivalMs !== undefined)) {
      for (const { arrivalMs = -1 } of manifest.pieces) writer.float64(arrivalMs);
    }
  });
}

/** Decodes a manifest object. Throws TierFormatError if it is corrupt or was written by a newer release. */
export function decodeManifest(bytes: Uint8Array): Manifest {
  return decodeEnvelope(format, bytes, (reader) => {
    const manifest = {
      quorumGeneration: reader.int32(),
      leaderEpoch: reader.int32(),
      revision: reader.int64(),
      startOffset: reader.int64(),
      copiedEndOffset: reader.int64(),
      epochs: readEpochs(reader),
      pieces: readList(reader, pieceBytes, () => readPiece(reader)),
      retired: readList(reader, retiredBytes, () => readRetired(reader)),
    };
    if (reader.remaining === 0) return manifest;
    return { ...manifest, pieces: manifest.pieces.map((piece) => withArrival(piece, reader.float64())) };
  });
}

/** An `arrivalMs` of −1 means that the piece has no batch with old timestamps. */
export function withArrival(piece: Piece, arrivalMs: number): Piece {
  return arrivalMs < 0 ? piece : { ...piece, arrivalMs };
}

function writePiece(writer: Writer, piece: Piece): void {
  writer.int64(piece.baseOffset);
  writer.int64(piece.uploadId);
  writer.int64(piece.endOffset);
  writer.uint32(piece.dataBytes);
  writer.uint32(piece.footerBytes);
  writer.float64(piece.maxTimestamp);
  writer.float64(piece.lastAppendMs);
  writer.uint32(piece.lastBatchCrc);
  writer.boolean(piece.isTruncated);
}

function readPiece(reader: Reader): Piece {
  return {
    baseOffset: reader.int64(),
    uploadId: reader.int64(),
    endOffset: reader.int64(),
    dataBytes: reader.uint32(),
    footerBytes: reader.uint32(),
    maxTimestamp: reader.float64(),
    lastAppendMs: reader.float64(),
    lastBatchCrc: reader.uint32(),
    isTruncated: reader.boolean(),
  };
}

function writeRetired(writer: Writer, piece: RetiredPiece): void {
  writer.int64(piece.baseOffset);
  writer.int64(piece.uploadId);
  writer.int64(piece.sizeBytes);
  writer.float64(piece.retiredAtMs);
  writer.boolean(piece.isDiverged);
}

function readRetired(reader: Reader): RetiredPiece {
  return {
    baseOffset: reader.int64(),
    uploadId: reader.int64(),
    sizeBytes: reader.int64(),
    retiredAtMs: reader.float64(),
    isDiverged: reader.boolean(),
  };
}

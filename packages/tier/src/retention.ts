/**
 * Decides what the leader of a tiered partition uploads, what it deletes from disk, and what it deletes altogether (KIP-405).
 *
 * Replicas roll their segments at different offsets, and a piece may come from an earlier leader. So every rule compares offsets,
 * and never expects a segment to match a piece.
 */
import type { Offset } from '@jackdaw/base';
import { pieceIndexFor, tierEndOf, type Manifest, type Piece, type RetiredPiece } from './manifest.ts';

/** A topic's effective settings. −1 disables a limit. */
export interface TierSettings {
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly localRetentionMs: number;
  readonly localRetentionBytes: number;
  readonly copyLagMs: number;
  readonly copyLagBytes: number;
  readonly isCopyDisabled: boolean;
}

export interface LocalSegment {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  /** −1 if no batch has a timestamp. */
  readonly maxTimestamp: number;
  readonly lastAppendMs: number;
  /** The time by which the batches with old timestamps had arrived. Unset or −1 if there are none. */
  readonly arrivalMs?: number;
}

/** The leader's disk at one point in time. */
export interface LocalLog {
  readonly startOffset: Offset;
  /** The segments that end above the start offset. The last one is the active segment, which is always listed. */
  readonly segments: readonly LocalSegment[];
  /** The end of the records that are committed and visible. Nothing above it is deleted (B14). */
  readonly cleanupLimit: Offset;
  /** The cleanup limit, or the start of an open transaction below it. Nothing above it is uploaded. */
  readonly stableEndOffset: Offset;
  readonly nowMs: number;
}

/** How long pieces stay in the store after an unclean election or a rollback has replaced them, for an operator to recover. */
export const divergedRetentionMs = 7 * 86_400_000;

/** Returns the offset up to which records are due for upload. */
export function uploadEndOf(log: LocalLog, settings: TierSettings): Offset {
  if (settings.isCopyDisabled) return log.startOffset;
  const { segments, nowMs, stableEndOffset } = log;
  const { copyLagMs, copyLagBytes, localRetentionMs, localRetentionBytes } = settings;
  let newerBytes = sizeOf(segments);
  let end = log.startOffset;
  for (const segment of segments) {
    newerBytes -= segment.sizeBytes;
    const isDue =
      segment === segments.at(-1)
        ? isExpired(segment, nowMs, localRetentionMs) || localRetentionBytes === 0
        : (copyLagMs >= 0 && ageMs(segment, nowMs) >= copyLagMs) || (copyLagBytes >= 0 && newerBytes >= copyLagBytes);
    if (!isDue || segment.endOffset > stableEndOffset) break;
    end = Math.max(end, segment.endOffset);
  }
  return end;
}

/**
 * Returns the new local log start offset under `local.retention.*`. It never passes the end of the tiered records in the
 * manifest, so that no record leaves the disk before it is uploaded (H1).
 */
export function localStartOf(manifest: Manifest, log: LocalLog, settings: TierSettings): Offset {
  const limit = Math.min(tierEndOf(manifest), log.cleanupLimit);
  let start = Math.max(log.startOffset, Math.min(manifest.startOffset, limit));
  if (settings.isCopyDisabled) return start;
  let excessBytes = settings.localRetentionBytes < 0 ? -1 : sizeOf(log.segments) - settings.localRetentionBytes;
  for (const segment of log.segments) {
    const isDeletable = excessBytes >= segment.sizeBytes || isExpired(segment, log.nowMs, settings.localRetentionMs);
    if (!isDeletable || segment.endOffset > limit) break;
    excessBytes -= segment.sizeBytes;
    start = Math.max(start, segment.endOffset);
  }
  return start;
}

/**
 * Returns the new log start offset under `retention.*`, which applies to the pieces and the segments after them. `retention.ms`
 * deletes no record from `expiryLimit` on.
 */
export function logStartOf(
  manifest: Manifest,
  log: LocalLog,
  { retentionMs, retentionBytes }: TierSettings,
  expiryLimit: Offset = Infinity,
): Offset {
  if (retentionMs < 0 && retentionBytes < 0) return manifest.startOffset;
  const parts = [...manifest.pieces.map(partOfPiece), ...untieredParts(manifest, log)];
  let excessBytes = retentionBytes < 0 ? -1 : sizeOf(parts) - retentionBytes;
  let start = manifest.startOffset;
  for (const part of parts) {
    const isTooOld = part.endOffset <= expiryLimit && isExpired(part, log.nowMs, retentionMs);
    const isDeletable = (excessBytes > 0 && excessBytes >= part.sizeBytes) || isTooOld;
    if (!isDeletable || part.endOffset > log.cleanupLimit) break;
    excessBytes -= part.sizeBytes;
    start = Math.max(start, part.endOffset);
  }
  return start;
}

/** Returns the retired pieces that may be deleted. `delayMs` lets reads that are in progress finish. */
export function deletablePieces({ retired }: Manifest, nowMs: number, delayMs: number): RetiredPiece[] {
  return retired.filter(({ retiredAtMs, isDiverged }) => nowMs - retiredAtMs >= (isDiverged ? divergedRetentionMs : delayMs));
}

/** Estimates how close `retention.*` is to deleting records. It is built once for each version of a manifest. */
export class RetentionForecast {
  readonly manifest: Manifest;
  /** For each piece, the size of it and all later pieces. */
  readonly #bytesFrom: Float64Array;

  constructor(manifest: Manifest) {
    const { pieces } = manifest;
    this.manifest = manifest;
    this.#bytesFrom = new Float64Array(pieces.length + 1);
    for (let i = pieces.length - 1; i >= 0; i--) {
      this.#bytesFrom[i] = (this.#bytesFrom[i + 1] ?? 0) + partOfPiece(pieces[i] as Piece).sizeBytes;
    }
  }

  /**
   * Estimates how close retention is to deleting the record at `offset`. `used` is the fraction of `retention.ms` or
   * `retention.bytes` that is used up, whichever is higher. `expiresInMs` is null unless that limit is `retention.ms`.
   */
  of(offset: Offset, log: LocalLog, settings: TierSettings): { used: number; expiresInMs: number | null } {
    const index = pieceIndexFor(this.manifest, offset);
    const piece = this.manifest.pieces[index];
    const untiered = untieredParts(this.manifest, log).filter(({ endOffset }) => endOffset > offset);
    const part = piece === undefined ? untiered.shift() : partOfPiece(piece);
    if (part === undefined) return { used: 0, expiresInMs: null };
    const { retentionMs, retentionBytes } = settings;
    const bySize = retentionBytes < 0 ? 0 : fraction((this.#bytesFrom[index + 1] ?? 0) + sizeOf(untiered), retentionBytes);
    const age = ageMs(part, log.nowMs);
    const byTime = retentionMs < 0 ? -1 : fraction(age, retentionMs);
    return byTime >= bySize ? { used: byTime, expiresInMs: Math.max(0, retentionMs - age) } : { used: bySize, expiresInMs: null };
  }
}

/** The end offset, size and timestamps of an uploaded piece or a local segment. The retention rules treat both alike. */
type Part = Omit<LocalSegment, 'baseOffset'>;

/**
 * Returns a piece's size and timestamps for the retention rules. A truncated piece counts as 0 bytes, because the size of its
 * remaining records is unknown and retention should err on the side of keeping records.
 */
function partOfPiece({ endOffset, dataBytes, maxTimestamp, lastAppendMs, arrivalMs = -1, isTruncated }: Piece): Part {
  return { endOffset, sizeBytes: isTruncated ? 0 : dataBytes, maxTimestamp, lastAppendMs, arrivalMs };
}

/**
 * Returns the local segments that have records not yet uploaded, for the retention rules. A segment's timestamp is raised to the
 * time of its last append, because it may come from a time index, which has no checksum. A segment that is partly uploaded, or
 * that consumers cannot see yet, counts as 0 bytes.
 */
function untieredParts(manifest: Manifest, { segments, cleanupLimit }: LocalLog): Part[] {
  return segments
    .filter(({ endOffset }) => endOffset > tierEndOf(manifest))
    .map(({ baseOffset, endOffset, sizeBytes, maxTimestamp, lastAppendMs, arrivalMs = -1 }) => ({
      endOffset,
      sizeBytes: baseOffset < manifest.copiedEndOffset || baseOffset >= cleanupLimit ? 0 : sizeBytes,
      maxTimestamp: Math.max(maxTimestamp, lastAppendMs),
      lastAppendMs,
      arrivalMs,
    }));
}

/**
 * Counts from the later of the part's timestamps and its arrival (B24). A timestamp that is missing or in the future is replaced
 * by the time of the last append, so that the part still expires.
 */
function ageMs({ maxTimestamp, lastAppendMs, arrivalMs = -1 }: Part, nowMs: number): number {
  return Math.max(0, nowMs - Math.max(arrivalMs, maxTimestamp >= 0 && maxTimestamp <= nowMs ? maxTimestamp : lastAppendMs));
}

function isExpired(part: Part, nowMs: number, retentionMs: number): boolean {
  return retentionMs >= 0 && ageMs(part, nowMs) > retentionMs;
}

function sizeOf(parts: readonly Part[]): number {
  return parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function fraction(value: number, limit: number): number {
  return value >= limit ? 1 : value / limit;
}

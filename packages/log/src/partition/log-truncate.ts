/**
 * Truncates a log's tail when a follower has diverged from its leader, or empties the log (KIP-101, UnifiedLog.truncateTo).
 *
 * A crash during truncation must leave a prefix of the log. So the checkpoints are lowered and the journal records the truncation
 * first. Then the later segments are deleted and the directory is synced, and only then is the last remaining segment shortened.
 */

import { assert, sometimes, type BytePosition, type Clock, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset } from '@jackdaw/protocol';
import { readSmallFile } from '../disk/fs.ts';
import type { LeaderEpochCache } from '../epochs/leader-epoch-cache.ts';
import { offsetIndexSuffix, timeIndexSuffix } from '../files/file-names.ts';
import type { DurableEnd } from '../flush/durable-end.ts';
import type { SharedFlusher } from '../flush/log-flusher.ts';
import type { LogStatus } from '../flush/log-status.ts';
import type { RecoveryPoint } from '../flush/recovery-point.ts';
import type { StartCheckpoint } from '../flush/start-checkpoint.ts';
import type { LogConfig } from '../log-config.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import { headerBytes } from '../reading/header-walk.ts';
import type { TailCache } from '../reading/tail-cache.ts';
import { assertConsistent } from '../recovery/log-invariants.ts';
import { hasTrustedFlags, hasValidCrcNow, scanHeadersNow } from '../segment/batch-scanner.ts';
import { OffsetIndex } from '../segment/offset-index.ts';
import { SegmentIndexes } from '../segment/segment-indexes.ts';
import type { SegmentList } from '../segment/segment-list.ts';
import { Segment } from '../segment/segment.ts';
import { TimeIndex } from '../segment/time-index.ts';
import type { LockstepCopy } from './lockstep-copy.ts';

/** The parts of a log that a truncation modifies. */
export interface TruncatedLog {
  /** `<topic>-<partition>`. */
  readonly name: string;
  readonly clock: Clock;
  readonly config: LogConfig;
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
  readonly tail: TailCache;
  readonly durable: DurableEnd;
  readonly recoveryPoint: RecoveryPoint;
  readonly startCheckpoint: StartCheckpoint;
  readonly status: LogStatus;
  readonly flusher: Pick<SharedFlusher, 'beforeTruncation'>;
  readonly lowerHighWatermark: (limit: Offset) => void;
  readonly lowerCompactedOffset: (limit: Offset) => void;
  readonly copy: LockstepCopy | null;
}

/** Removes all records at or above `offset`. A batch that contains `offset` is removed entirely. */
export function truncateLog(log: TruncatedLog, offset: Offset): void {
  const { segments } = log;
  if (offset >= segments.endOffset) {
    // A leader that appended nothing leaves an empty epoch at the log end, which the next leader may not know. Remove it, or
    // this replica would query that epoch forever (UnifiedLog.truncateTo).
    log.epochs.truncateFromEnd(segments.endOffset);
    log.copy?.onTruncated(segments.endOffset);
    return;
  }
  segments.swap?.finishNow();
  if (offset < segments.first.baseOffset) {
    truncateWholeLog(log, offset);
    return;
  }
  const last = segments.indexFor(offset);
  // Lower the recovery point so that recovery scans this segment if a crash undoes the truncation.
  if (last + 1 < segments.count) log.recoveryPoint.lower(segments.at(last)?.baseOffset);
  // Lower the recovery point to the new log end. After a crash, a log that ends below its recovery point would be reported as
  // damaged.
  else log.recoveryPoint.lower(offset);
  log.startCheckpoint.lower(offset);
  log.lowerHighWatermark(offset);
  log.lowerCompactedOffset(offset);
  beginTruncation(log, offset);
  invalidateJournal(log, offset);
  const removed = segments.removeFrom(last + 1);
  if (removed.length > 0) {
    sometimes('log: truncation over several segments');
    segments.active.hasUnsyncedTruncation = true;
    segments.active.forgetSize();
    deleteSegments(log, removed.toReversed());
    segments.context.directory.syncNow();
  }
  const endOffset = truncateSegment(log, segments.active, offset);
  finishTruncation(log, endOffset);
  if (endOffset < offset) log.recoveryPoint.lower(endOffset);
  assert(endOffset <= offset, 'a truncation keeps no record at or above its offset', endOffset);
  assert(log.durable.offset <= endOffset, 'a truncated record does not count as durable (B1)', endOffset);
  assertConsistent(log);
  log.copy?.onTruncated(endOffset);
}

/** Removes all records and restarts the log at `offset`, with the producer state from `snapshot`, if given. */
export function truncateWholeLog(log: TruncatedLog, offset: Offset, snapshot: Uint8Array | null = null): void {
  const { segments, durable } = log;
  const { context } = segments;
  segments.swap?.finishNow();
  const recoveryPoint = Math.min(offset, segments.startOffset);
  log.recoveryPoint.lower(recoveryPoint);
  log.startCheckpoint.lower(offset);
  // Lower the checkpointed high watermark to 0, because a crash during this truncation may leave no segment at all.
  log.lowerHighWatermark(0);
  log.lowerCompactedOffset(0);
  segments.firstMarker.set(null);
  beginTruncation(log, recoveryPoint);
  invalidateJournal(log, 0);
  deleteSegments(log, segments.removeFrom(0).toReversed());
  context.directory.syncNow();
  log.producers.resetAt(offset, snapshot);
  segments.add(Segment.create(context, offset, log.clock.wallMs()));
  // Sync the new segment's directory entry. Its file name is the only record of the log end offset, which counts as durable from
  // now on (B8).
  context.directory.syncNow();
  log.epochs.clear();
  segments.startOffset = offset;
  segments.hasUnconfirmedStart = false;
  segments.endOffset = offset;
  segments.corruptOffset = null;
  durable.startAt(offset);
  assertConsistent(log);
  log.copy?.onFullyTruncated(offset, snapshot);
}

function beginTruncation({ segments, durable, tail }: TruncatedLog, offset: Offset): void {
  segments.truncations++;
  durable.lowerTo(offset);
  tail.truncateTo(offset);
}

/** Throws StorageError if the journal's disk fails, so that no file is changed afterwards (B9). */
function invalidateJournal({ name, flusher, status }: TruncatedLog, offset: Offset): void {
  flusher.beforeTruncation(name, offset);
  status.expectOnline();
}

function finishTruncation(log: TruncatedLog, endOffset: Offset): void {
  const { segments } = log;
  segments.endOffset = endOffset;
  segments.startOffset = Math.min(segments.startOffset, endOffset);
  if (segments.corruptOffset !== null && segments.corruptOffset >= endOffset) segments.corruptOffset = null;
  log.durable.lowerTo(endOffset);
  log.tail.truncateTo(endOffset);
  log.epochs.truncateFromEnd(endOffset);
  reloadProducers(log);
}

/** Deletes segments together with the producer snapshots at their base offsets. */
function deleteSegments({ segments, producers, clock, config }: TruncatedLog, removed: readonly Segment[]): void {
  segments.deleteFiles(removed, clock.wallMs() + config.fileDeleteDelayMs);
  const bases = new Set(removed.map(({ baseOffset }) => baseOffset));
  producers.snapshots.delete((offset) => bases.has(offset));
}

/** Truncates the (now last) segment and returns the log's new end. */
function truncateSegment(log: TruncatedLog, segment: Segment, offset: Offset): Offset {
  const { segments, config } = log;
  const known = segment.isActive ? segment.indexes : loadIndexesNow(segment);
  for (let attempt: Attempt = { offset, entriesBelow: offset }; ;) {
    known.offsets.truncateTo(attempt.entriesBelow);
    known.times.truncateTo(attempt.entriesBelow);
    const indexes = new SegmentIndexes(segment.baseOffset, known.offsets, known.times);
    indexes.firstTimestamp = known.firstTimestamp;
    const found = findEnd(segment, indexes, { offset: attempt.offset, isCompact: config.isCompact });
    if ('position' in found) {
      if (found.position === 0) indexes.firstTimestamp = null;
      if (found.endOffset < offset) invalidateJournal(log, found.endOffset);
      segment.truncateTo(found.position, indexes);
      segment.becomeActive(indexes);
      return Math.max(found.endOffset, Math.min(offset, segments.startOffset));
    }
    attempt = found;
  }
}

interface SegmentEnd {
  readonly position: BytePosition;
  readonly endOffset: Offset;
}

/** The parameters of one search for the truncation point. Each retry lowers the offset or uses fewer index entries. */
interface Attempt {
  readonly offset: Offset;
  readonly entriesBelow: Offset;
}

/**
 * Finds the first batch to remove, and indexes the batches before it. If a header is corrupt, the log ends earlier than
 * requested and the rest must be fetched again (B3). Returns a new attempt if the last index entry does not match its batch, or
 * if the last batch to keep is corrupt.
 */
function findEnd(
  segment: Segment,
  indexes: SegmentIndexes,
  { offset, isCompact }: { offset: Offset; isCompact: boolean },
): SegmentEnd | Attempt {
  const last = indexes.offsets.lastEntry();
  const { fs, indexIntervalBytes } = segment.context;
  const range = { start: last?.position ?? 0, end: segment.sizeBytes };
  let isStartSound = last === null;
  let endOffset: Offset | null = null;
  let kept: { header: Uint8Array; filePosition: BytePosition } | null = null;
  const position = scanHeadersNow(fs, segment.file(), range, (bytes, at, filePosition) => {
    const baseOffset = batchBaseOffset(bytes, at);
    const lastOffset = batchLastOffset(bytes, at);
    const isStart = filePosition === last?.position;
    if (isStart && lastOffset !== last.offset) return false;
    isStartSound = true;
    const isGap = !isStart && baseOffset !== indexes.nextOffset;
    if (!indexes.canAdd(bytes, at) || (isGap && !isCompact)) return false;
    if (lastOffset >= offset) {
      endOffset = Math.min(baseOffset, offset);
      return false;
    }
    // The batch at the last index entry is already indexed.
    indexes.add(bytes, at, { filePosition, interval: isStart ? Number.POSITIVE_INFINITY : indexIntervalBytes });
    kept = { header: bytes.slice(at, at + headerBytes), filePosition };
    return true;
  });
  if (!isStartSound) return { offset, entriesBelow: last?.offset ?? 0 };
  if (endOffset !== null) return { position, endOffset };
  const unsound = unsoundOffset(segment, kept);
  if (unsound !== null) return { offset: unsound, entriesBelow: unsound };
  const isGapAtEnd = isCompact && position === segment.sizeBytes;
  return { position, endOffset: isGapAtEnd ? offset : Math.min(offset, indexes.nextOffset) };
}

/**
 * Returns the base offset of the last kept batch if it fails its CRC. This check is needed because no later batch confirms its
 * header.
 */
function unsoundOffset(segment: Segment, kept: { header: Uint8Array; filePosition: BytePosition } | null): Offset | null {
  if (kept === null) return null;
  const { header, filePosition } = kept;
  const isSound = hasValidCrcNow({ fs: segment.context.fs, file: segment.file() }, { bytes: header, position: 0 }, filePosition);
  return isSound ? null : batchBaseOffset(header, 0);
}

/** Synchronously loads a sealed segment's indexes. If they are unusable, returns empty ones, so the scan starts at position 0. */
function loadIndexesNow(segment: Segment): SegmentIndexes {
  const { fs } = segment.context;
  const { baseOffset } = segment;
  const offsetBytes = readSmallFile(fs, segment.path(offsetIndexSuffix));
  const timeBytes = readSmallFile(fs, segment.path(timeIndexSuffix));
  const offsets = offsetBytes === null ? null : OffsetIndex.load(baseOffset, offsetBytes, segment.sizeBytes);
  const times = timeBytes === null ? null : TimeIndex.load(baseOffset, timeBytes);
  const isUsable = offsets !== null && times !== null && pointsAtBatch(segment, offsets);
  const indexes = isUsable ? new SegmentIndexes(baseOffset, offsets, times) : new SegmentIndexes(baseOffset);
  scanHeadersNow(fs, segment.file(), { start: 0, end: segment.sizeBytes }, (bytes, position) => {
    indexes.firstTimestamp = firstTimestamp(bytes, position);
    return false;
  });
  return indexes;
}

function firstTimestamp(bytes: Uint8Array, position: number): number {
  const probe = new SegmentIndexes(0);
  probe.add(bytes, position, { filePosition: 0, interval: Number.POSITIVE_INFINITY });
  return probe.maxTimestamp;
}

/** Whether the last index entry's offset matches the batch at its position. */
function pointsAtBatch(segment: Segment, offsets: OffsetIndex): boolean {
  const last = offsets.lastEntry();
  if (last === null) return true;
  let lastOffset: Offset = -1;
  const range: { start: BytePosition; end: BytePosition } = { start: last.position, end: segment.sizeBytes };
  scanHeadersNow(segment.context.fs, segment.file(), range, (bytes, position) => {
    lastOffset = batchLastOffset(bytes, position);
    return false;
  });
  return lastOffset === last.offset;
}

/**
 * Rebuilds the producer state as of the log end, from the latest snapshot and the batch headers after it. Periodic snapshots
 * bound the length of this scan. A damaged batch is reported, so that the log is truncated there and fetched again.
 */
function reloadProducers({ clock, producers, segments }: TruncatedLog): void {
  const { endOffset } = segments;
  if (!producers.isIncomplete && producers.producerCount === 0 && producers.snapshots.offsets.length === 0) {
    producers.endOffset = endOffset;
    return;
  }
  producers.loadNewestSnapshot(endOffset, segments.first.baseOffset, clock.wallMs());
  for (let index = segments.indexFor(producers.endOffset); index < segments.count; index++) {
    const segment = segments.at(index);
    if (segment === undefined) break;
    const log = { fs: segment.context.fs, file: segment.file() };
    const segmentEnd = segments.at(index + 1)?.baseOffset ?? endOffset;
    let nextOffset = segment.baseOffset;
    const onDamage = (): void => {
      producers.isIncomplete = true;
      segment.markDamaged(nextOffset < segmentEnd ? nextOffset : segment.baseOffset);
    };
    const end = scanHeadersNow(log.fs, log.file, startOfReplay(segment, producers.endOffset), (bytes, position, at) => {
      const lastOffset = batchLastOffset(bytes, position);
      const isNew = lastOffset >= producers.endOffset;
      if (lastOffset < nextOffset || (isNew && !hasTrustedFlags(log, { bytes, position }, at))) onDamage();
      else if (isNew) for (const completed of producers.replayBatch(bytes, position)) producers.completeTransaction(completed);
      nextOffset = Math.max(nextOffset, lastOffset + 1);
      return true;
    });
    if (end < segment.sizeBytes) onDamage();
  }
  producers.endOffset = endOffset;
}

function startOfReplay(segment: Segment, offset: Offset): { start: BytePosition; end: BytePosition } {
  const start = segment.isActive ? segment.indexes.positionBefore(offset) : 0;
  return { start, end: segment.sizeBytes };
}

/**
 * Writes one partition's backup into an empty log, at its original offsets.
 *
 * Every replica does this on its own, so all bytes that it adds depend only on the restore point. The log rebuilds the state of
 * its producers as a follower would, which lets it deduplicate the scheduled deliveries that were in progress.
 */
import { floorIndex, type LeaderEpoch, type Offset } from '@jackdaw/base';
import type { ArrivalMark, PartitionLog } from '@jackdaw/log';
import {
  batchBaseOffset,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  eachBatch,
  encodeBatch,
  encodeEndTxnMarker,
  endOfBatch,
} from '@jackdaw/protocol';
import { backupDamaged } from '../points/backup-error.ts';
import { endOffsetOf, type Extent, type PartitionBackup } from '../points/catalog.ts';

/** The widest range of offsets that one batch can cover. */
const maxBatchOffsets = 2 ** 31 - 1;

/** Batches are appended together only if their timestamps and arrivals are within this share of `segment.ms`. */
const maxAppendSpread = 0.01;

/** Takes a partition's extents in order. Its methods throw StorageError. */
export class LogRestorer {
  readonly #log: PartitionLog;
  readonly #pointTimeMs: number;
  #hasSkipped = false;

  constructor(log: PartitionLog, pointTimeMs: number) {
    this.#log = log;
    this.#pointTimeMs = pointTimeMs;
  }

  /**
   * Appends an extent's batches. If the previous extent was skipped, the abort markers written in its place may have taken more
   * offsets than it had, and the first batches here are dropped because their offsets are taken. Returns the offset after the
   * dropped batches, or null if there are none.
   */
  append(batches: Buffer): Offset | null {
    const log = this.#log;
    let position = 0;
    let displacedEnd: Offset | null = null;
    while (this.#hasSkipped && position < batches.length && batchBaseOffset(batches, position) < log.logEndOffset) {
      displacedEnd = batchLastOffset(batches, position) + 1;
      position = endOfBatch(batches, position);
    }
    if (displacedEnd !== null) fillGap(log, displacedEnd, log.latestEpoch() ?? 0);
    if (position < batches.length) appendBatches(log, batches.subarray(position));
    return displacedEnd;
  }

  /**
   * Leaves the offsets of an unreadable extent empty, so that the other records and the groups' offsets keep their meaning.
   *
   * The extent may have held the marker of an open transaction. Without it, the transaction would be decided by its producer's
   * next marker, and aborted records could become visible. All open transactions are therefore aborted. Returns their first
   * offsets.
   */
  skip({ baseOffset, endOffset }: Extent): Offset[] {
    const log = this.#log;
    this.#hasSkipped = true;
    if (log.logEndOffset === 0 && baseOffset > 0) log.truncateFullyAndStartAt(baseOffset);
    const leaderEpoch = log.latestEpoch() ?? 0;
    const aborted = appendAbortMarkers(log, leaderEpoch, this.#pointTimeMs);
    fillGap(log, endOffset, leaderEpoch);
    return aborted;
  }

  /** Sets the log start offset. Throws BackupError if the log does not end where the backup does. */
  finish(backup: PartitionBackup): void {
    const log = this.#log;
    const { startOffset, extents } = backup;
    if (extents.length === 0 && startOffset > 0) log.truncateFullyAndStartAt(startOffset);
    log.advanceLogStartOffset(startOffset, log.logEndOffset);
    if (log.logEndOffset === endOffsetOf(backup) || (this.#hasSkipped && log.logEndOffset > endOffsetOf(backup))) return;
    throw backupDamaged(`the records of ${log.name} end at offset ${log.logEndOffset} instead of ${endOffsetOf(backup)}`);
  }
}

/**
 * An extent may span weeks, and a log rolls by age only between appends. One segment for all of it would keep the oldest records
 * until the newest expire.
 */
function appendBatches(log: PartitionLog, batches: Buffer): void {
  const firstOffset = batchBaseOffset(batches, 0);
  if (log.logEndOffset === 0 && firstOffset > 0) log.truncateFullyAndStartAt(firstOffset);
  let start = 0;
  let expectedOffset = log.logEndOffset;
  let startMs = -Infinity;
  const marks = log.arrivalMarks;
  const offsetOf = ({ offset }: ArrivalMark): Offset => offset;
  for (const position of eachBatch(batches)) {
    const baseOffset = batchBaseOffset(batches, position);
    const timeMs = Math.max(batchMaxTimestamp(batches, position), marks[floorIndex(marks, baseOffset, offsetOf)]?.timeMs ?? -1);
    if (baseOffset > expectedOffset || timeMs - startMs > log.config.segmentMs * maxAppendSpread) {
      if (position > start) log.appendAsFollower(batches.subarray(start, position));
      fillGap(log, baseOffset, batchLeaderEpoch(batches, position));
      start = position;
      startMs = timeMs;
    }
    expectedOffset = batchLastOffset(batches, position) + 1;
  }
  log.appendAsFollower(batches.subarray(start));
}

/**
 * Fills an offset gap with empty batches. A log that Kafka has compacted has gaps, which recovery would otherwise take for
 * corruption (decision 0012).
 */
function fillGap(log: PartitionLog, endOffset: Offset, leaderEpoch: LeaderEpoch): void {
  for (let baseOffset = log.logEndOffset; baseOffset < endOffset; baseOffset = log.logEndOffset) {
    const lastOffset = Math.min(endOffset, baseOffset + maxBatchOffsets) - 1;
    log.appendAsFollower(encodeBatch({ records: [], baseOffset, lastOffset, leaderEpoch }));
  }
}

/**
 * Aborts the transactions that are open at the restore point. That is consistent across partitions, because such a transaction
 * has a commit marker in none of them (H7).
 */
export function abortOpenTransactions(log: PartitionLog, { leaderEpoch }: PartitionBackup, timestamp: number): void {
  // Write the markers in a new leader epoch. A consumer of the original cluster may have read other records at these offsets, and
  // the new epoch lets it detect the divergence.
  appendAbortMarkers(log, leaderEpoch + 1, timestamp);
}

/** Returns the first offsets of the aborted transactions. */
function appendAbortMarkers(log: PartitionLog, leaderEpoch: LeaderEpoch, timestamp: number): Offset[] {
  const open = log.transactionalProducers().toSorted((a, b) => a.producerId - b.producerId);
  for (const { producerId, producerEpoch, coordinatorEpoch } of open) {
    const marker = { producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), isCommit: false, timestamp };
    log.appendAsFollower(encodeEndTxnMarker({ ...marker, leaderEpoch, baseOffset: log.logEndOffset }));
  }
  return open.map(({ currentTxnStartOffset }) => currentTxnStartOffset);
}

/**
 * The follower's append path, for batches that already have offsets and leader epochs.
 */
import { buggify, maxSafeOffset, sometimes, type Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseTimestamp,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchProducerId,
  batchRecordsCount,
  CorruptRecordError,
  encodeBatch,
  endOfBatch,
  isValidCrc,
} from '@jackdaw/protocol';
import type { ProducerCheckContext } from '../producers/producer-append.ts';
import { everyProducerId } from '../producers/producer-entry.ts';
import { rollIfFull, type BatchGroup } from './rolling.ts';
import { beginUpdates, emptyGroup, expectWholeBatch, writeGroup, type GrowingLog } from './write-group.ts';

/** Thrown when a replicated batch starts below the log end offset. */
export class UnexpectedOffsetError extends Error {
  override readonly name = 'UnexpectedOffsetError';
  readonly logEndOffset: Offset;
  readonly baseOffset: Offset;

  constructor(logEndOffset: Offset, baseOffset: Offset) {
    super(`a batch at offset ${baseOffset} cannot follow log end offset ${logEndOffset}`);
    this.logEndOffset = logEndOffset;
    this.baseOffset = baseOffset;
  }
}

export interface FollowerAppendOptions {
  readonly nowMs: number;
  /**
   * Whether to put the data in the tail cache. True for a leader that mirrors another cluster, because its followers will read
   * it.
   */
  readonly isForReaders: boolean;
}

/**
 * Validates every batch (B3, F14) and then appends them. Returns the last offset. Throws CorruptRecordError for a corrupt or
 * truncated batch or impossible offsets, UnexpectedOffsetError for a batch below the log end, and StorageError if the disk
 * fails. Nothing is appended on error, unless the disk fails between two segments.
 */
export function appendFollower(log: GrowingLog, received: Uint8Array, options: FollowerAppendOptions): Offset {
  let expectedOffset = log.segments.endOffset;
  const batches = batchBaseOffset(received, 0) < expectedOffset ? trimLeadingEmptyBatch(received, expectedOffset) : received;
  for (let position = 0; position < batches.length;) {
    const end = expectWholeBatch(batches, position);
    if (!isValidCrc(batches, position)) throw new CorruptRecordError('corrupt', 'a replicated batch fails its CRC check');
    const baseOffset = batchBaseOffset(batches, position);
    if (baseOffset < expectedOffset) throw new UnexpectedOffsetError(expectedOffset, baseOffset);
    const lastOffset = batchLastOffset(batches, position);
    // A faulty leader must not move the log end backward, or beyond the range of safe integers.
    if (lastOffset < baseOffset || lastOffset >= maxSafeOffset) {
      throw new CorruptRecordError('corrupt', `a replicated batch has an invalid offset range: ${baseOffset} to ${lastOffset}`);
    }
    expectedOffset = lastOffset + 1;
    position = end;
  }
  log.expectRoom(batches.length);
  for (let position = 0; position < batches.length;) position = appendNextGroup(log, batches, { start: position, ...options });
  return log.segments.endOffset - 1;
}

/**
 * Handles a log that ends inside a range that the leader has compacted into one empty batch (`CompactedFile`), by trimming that
 * batch to start at `offset`. Any other input is returned unchanged.
 */
function trimLeadingEmptyBatch(batches: Uint8Array, offset: Offset): Uint8Array {
  const lastOffset = batchLastOffset(batches, 0);
  const isHole = batchRecordsCount(batches, 0) === 0 && batchProducerId(batches, 0) < 0;
  if (!isHole || lastOffset < offset || !isValidCrc(batches, 0)) return batches;
  sometimes('log: follower ends inside of what its leader has compacted');
  const hole = encodeBatch({
    records: [],
    baseOffset: offset,
    lastOffset,
    leaderEpoch: batchLeaderEpoch(batches, 0),
    // Keep the batch's removal mark (`compaction/removal-marks.ts`).
    baseTimestamp: batchBaseTimestamp(batches, 0),
  });
  const rest = batches.subarray(endOfBatch(batches, 0));
  const result = new Uint8Array(hole.length + rest.length);
  result.set(hole);
  result.set(rest, hole.length);
  return result;
}

/** Appends as many batches from `start` as fit into one segment, and returns the position of the next batch. */
function appendNextGroup(
  log: GrowingLog,
  batches: Uint8Array,
  { start, nowMs, isForReaders }: FollowerAppendOptions & { readonly start: number },
): number {
  const { config, segments, producers } = log;
  let end = endOfBatch(batches, start);
  const group: BatchGroup = { ...emptyGroup, baseOffset: batchBaseOffset(batches, start) };
  addToGroup(group, batches, { start, end });
  // If this is not the first group, the previous one filled its segment, so force a roll.
  rollIfFull(log, group, { nowMs, isDue: start > 0 });
  const { active } = segments;
  while (end < batches.length && !resetsAllProducers(batches, start) && !resetsAllProducers(batches, end)) {
    const nextEnd = endOfBatch(batches, end);
    const fits = active.sizeBytes + nextEnd - start <= config.segmentBytes && active.canHold(batchLastOffset(batches, end));
    if (!fits || buggify('log: segment ends between replicated batches')) {
      sometimes('log: replicated batches go into several segments');
      break;
    }
    addToGroup(group, batches, { start: end, end: nextEnd });
    end = nextEnd;
  }
  const updates = beginUpdates();
  for (let position = start; position < end; position = endOfBatch(batches, position)) {
    if (group.hasProducers && batchProducerId(batches, position) >= 0) {
      producers.check(updates, { bytes: batches, position }, replicated);
    }
  }
  const bytes = end - start === batches.length ? batches : batches.subarray(start, end);
  writeGroup(log, bytes, { group, updates, nowMs, isForReaders });
  for (let position = start; position < end; position = endOfBatch(batches, position)) {
    const leaderEpoch = batchLeaderEpoch(batches, position);
    if (leaderEpoch >= 0) log.epochs.assign(leaderEpoch, batchBaseOffset(batches, position));
  }
  return end;
}

/**
 * Whether the batch at `position` is the marker that resets all producer state. It must be appended alone, because the producer
 * updates of one append are not applied in order.
 */
function resetsAllProducers(batches: Uint8Array, position: number): boolean {
  return batchProducerId(batches, position) === everyProducerId;
}

function addToGroup(group: BatchGroup, bytes: Uint8Array, { start, end }: { start: number; end: number }): void {
  group.sizeBytes += end - start;
  group.lastOffset = batchLastOffset(bytes, start);
  group.maxTimestamp = Math.max(group.maxTimestamp, batchMaxTimestamp(bytes, start));
  group.hasProducers ||= batchProducerId(bytes, start) >= 0;
}

const replicated: ProducerCheckContext = { origin: 'replication', transactionVersion: 0, verification: undefined };

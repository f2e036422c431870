/**
 * Writes a group of batches to the active segment, and updates the indexes, the producer state and the tail cache.
 *
 * Shared by the leader and follower append paths. The batches must already have their offsets.
 */
import { assert, maxSafeOffset } from '@jackdaw/base';
import { CorruptRecordError, endOfBatch, expectCurrentBatch } from '@jackdaw/protocol';
import { ProducerUpdates } from '../producers/producer-append.ts';
import type { TailCache } from '../reading/tail-cache.ts';
import type { LockstepCopy } from './lockstep-copy.ts';
import type { BatchGroup, RollingLog } from './rolling.ts';

/** The parts of a log that an append modifies. */
export interface GrowingLog extends RollingLog {
  readonly tail: TailCache;
  /**
   * While the log is in the final phase of moving to another log directory, the new copy that mirrors every change. Otherwise
   * null.
   */
  readonly copy: LockstepCopy | null;
  /** Throws a `noSpace` StorageError if the disk lacks room for `bytes`. */
  readonly expectRoom: (bytes: number) => void;
}

export const emptyGroup: BatchGroup = { sizeBytes: 0, baseOffset: 0, lastOffset: -1, maxTimestamp: -1, hasProducers: false };

/** Reused by all appends to avoid allocation. That is safe because appends are synchronous. */
const sharedUpdates = new ProducerUpdates();

export function beginUpdates(): ProducerUpdates {
  sharedUpdates.clear();
  return sharedUpdates;
}

export interface GroupWrite {
  readonly group: BatchGroup;
  readonly updates: ProducerUpdates;
  readonly nowMs: number;
  /**
   * Whether the log may keep the buffer, to cache the data. False on followers: their buffer is reused after the append, and
   * their data would only evict the leaders' entries from the tail cache.
   */
  readonly isForReaders: boolean;
}

/** Writes batches that have passed all validation. If the write throws StorageError, the log is unchanged. */
export function writeGroup(log: GrowingLog, bytes: Uint8Array, write: GroupWrite): void {
  const { baseOffset, lastOffset, sizeBytes } = write.group;
  const { segments, producers, config } = log;
  const { active } = segments;
  if (lastOffset >= maxSafeOffset) throw new RangeError(`offset ${lastOffset} exceeds the maximum supported offset`);
  assert(baseOffset >= segments.endOffset, 'an append never overlaps the log', baseOffset);
  assert(lastOffset + 1 >= baseOffset, 'an append never lowers the log end offset (A21)', lastOffset);
  assert(sizeBytes === bytes.length, 'a group describes the bytes that are written', sizeBytes);
  const filePosition = active.append(bytes, write.nowMs);
  if (config.flushMode === 'durable') log.durable.onAppended(bytes, filePosition, !write.isForReaders);
  const { indexes } = active;
  const at = { filePosition, interval: config.indexIntervalBytes };
  for (let position = 0; position < bytes.length; position = endOfBatch(bytes, position)) {
    at.filePosition = filePosition + position;
    indexes.add(bytes, position, at);
  }
  // The cache entry also covers any compaction gap before the batch, so that a read inside the gap is served from memory.
  if (write.isForReaders) log.tail.append({ baseOffset: segments.endOffset, nextOffset: lastOffset + 1, bytes });
  else if (log.tail.sizeBytes > 0) log.tail.clear();
  segments.endOffset = lastOffset + 1;
  for (const completed of producers.commit(write.updates, segments.endOffset)) {
    const lastStableOffset = producers.completeTransaction(completed);
    const { producerId, firstOffset, lastOffset: markerOffset } = completed;
    if (completed.isAborted) active.aborted.append({ producerId, firstOffset, lastOffset: markerOffset, lastStableOffset });
  }
  log.snapshotSchedule.onAppended(bytes.length);
  log.copy?.onAppended(bytes);
}

/** Returns the end of the batch at `position`. Throws CorruptRecordError if it is truncated or uses an old message format. */
export function expectWholeBatch(bytes: Uint8Array, position: number): number {
  const end = endOfBatch(bytes, position);
  if (end < 0) throw new CorruptRecordError('corrupt', 'a batch is truncated');
  expectCurrentBatch(bytes, position);
  return end;
}

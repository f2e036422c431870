/**
 * The leader's append path: checks the batches against the producer state, assigns offsets and writes them.
 */
import { noOwner, sometimes, type LeaderEpoch, type Offset } from '@jackdaw/base';
import {
  batchLastOffsetDelta,
  batchMaxTimestamp,
  batchProducerId,
  batchTimestampType,
  ErrorCode,
  patchBaseOffset,
  patchLeaderEpoch,
} from '@jackdaw/protocol';
import type { StorageError } from '../disk/fs.ts';
import { ProducerUpdates, type AppendOrigin, type ProducerCheckContext } from '../producers/producer-append.ts';
import { rollIfFull, type BatchGroup } from './rolling.ts';
import { beginUpdates, emptyGroup, expectWholeBatch, writeGroup, type GrowingLog } from './write-group.ts';

export interface LeaderAppendOptions {
  leaderEpoch: LeaderEpoch;
  /** The wall-clock time, used for the append time and for time-based segment rolls. */
  nowMs: number;
  /** Default `client`. */
  origin?: AppendOrigin;
  /** The user who is charged for new producer state. */
  owner?: string;
  /** For end-transaction markers: 0, 1 or 2 (KIP-890, KIP-1228). Default 0. */
  transactionVersion?: number;
  /** For a transaction's first batch in this partition: the verification that its coordinator has confirmed (KIP-890). */
  verification?: { lowestSequence: number; supportsEpochBump: boolean; isOver?: boolean };
  /**
   * Control batches without a producer id, to write immediately before the appended batches. They are not written if the append
   * is rejected or is a duplicate.
   */
  prefix?: Uint8Array;
}

export type AppendResult =
  | {
      kind: 'appended';
      baseOffset: Offset;
      lastOffset: Offset;
      /** −1 unless `message.timestamp.type` is LogAppendTime. */
      appendTimeMs: number;
      logStartOffset: Offset;
    }
  /** The batch repeats one of the producer's last five. The result has the original batch's offsets (C1). */
  | { kind: 'duplicate'; baseOffset: Offset; lastOffset: Offset; timestamp: number; logStartOffset: Offset }
  /** The append was rejected and the log is unchanged. `error` is a Kafka error code. */
  | { kind: 'error'; error: ErrorCode; message: string };

/** Appends batches as the leader. Throws StorageError if the disk is full or has failed. */
export function appendLeader(log: GrowingLog, batches: Uint8Array, options: LeaderAppendOptions): AppendResult {
  const { config, segments } = log;
  if (batches.length > config.segmentBytes) {
    return reject(
      ErrorCode.RECORD_LIST_TOO_LARGE,
      `the batch size of ${batches.length} bytes exceeds the segment size of ${config.segmentBytes} bytes`,
    );
  }
  const { prefix } = options;
  if (prefix !== undefined && prefix.length > config.segmentBytes) {
    return reject(
      ErrorCode.RECORD_LIST_TOO_LARGE,
      `the batch needs ${prefix.length} bytes of control batches, which exceeds the segment size of ${config.segmentBytes} ` +
        'bytes; send smaller batches or raise segment.bytes',
    );
  }
  const duplicate = findDuplicate(log, batches, options);
  if (duplicate !== null) return duplicate;
  log.expectRoom(batches.length + (prefix?.length ?? 0));
  const prefixGroup = prefix === undefined ? null : assignOffsets(prefix, segments.endOffset, options.leaderEpoch);
  const group = assignOffsets(
    batches,
    prefixGroup === null ? segments.endOffset : prefixGroup.lastOffset + 1,
    options.leaderEpoch,
  );
  const updates = beginUpdates();
  updates.owner = options.owner ?? noOwner;
  if (group.hasProducers) {
    const rejection = checkProducers(log, batches, updates, options);
    if (rejection !== null) return rejection;
  }
  log.epochs.assign(options.leaderEpoch, segments.endOffset);
  const { arrivalResolutionMs } = config;
  if (arrivalResolutionMs !== undefined && options.nowMs - group.maxTimestamp > arrivalResolutionMs) {
    log.arrivals.onLateBatch(segments.endOffset, options.nowMs, arrivalResolutionMs, segments.startOffset);
  }
  if (prefix !== undefined && prefixGroup !== null) {
    rollIfFull(log, prefixGroup, { nowMs: options.nowMs });
    writeGroup(log, prefix, { group: prefixGroup, updates: new ProducerUpdates(), nowMs: options.nowMs, isForReaders: true });
  }
  rollIfFull(log, group, { nowMs: options.nowMs });
  writeGroup(log, batches, { group, updates, nowMs: options.nowMs, isForReaders: true });
  return {
    kind: 'appended',
    baseOffset: group.baseOffset,
    lastOffset: group.lastOffset,
    appendTimeMs: batchTimestampType(batches, 0) === 'LogAppendTime' ? group.maxTimestamp : -1,
    logStartOffset: segments.startOffset,
  };
}

/** Writes the offsets and leader epoch into each batch in place. The CRC covers neither field. */
function assignOffsets(bytes: Uint8Array, logEndOffset: Offset, leaderEpoch: number): BatchGroup {
  const group: BatchGroup = { ...emptyGroup, sizeBytes: bytes.length, baseOffset: logEndOffset, lastOffset: logEndOffset - 1 };
  for (let position = 0; position < bytes.length;) {
    const end = expectWholeBatch(bytes, position);
    patchBaseOffset(bytes, position, group.lastOffset + 1);
    patchLeaderEpoch(bytes, position, leaderEpoch);
    group.lastOffset += 1 + batchLastOffsetDelta(bytes, position);
    group.maxTimestamp = Math.max(group.maxTimestamp, batchMaxTimestamp(bytes, position));
    group.hasProducers ||= batchProducerId(bytes, position) >= 0;
    position = end;
  }
  return group;
}

function findDuplicate(
  { producers, segments }: GrowingLog,
  bytes: Uint8Array,
  options: LeaderAppendOptions,
): AppendResult | null {
  if ((options.origin ?? 'client') !== 'client') return null;
  for (let position = 0; position < bytes.length; position = expectWholeBatch(bytes, position)) {
    if (batchProducerId(bytes, position) < 0) continue;
    const known = producers.duplicateOf(bytes, position);
    if (known === undefined) continue;
    sometimes('log: duplicate batch returns its original offset');
    return {
      kind: 'duplicate',
      baseOffset: known.lastOffset - known.offsetDelta,
      lastOffset: known.lastOffset,
      timestamp: known.timestamp,
      logStartOffset: segments.startOffset,
    };
  }
  return null;
}

function checkProducers(
  { producers }: GrowingLog,
  bytes: Uint8Array,
  updates: ProducerUpdates,
  options: LeaderAppendOptions,
): AppendResult | null {
  const context: ProducerCheckContext = {
    origin: options.origin ?? 'client',
    transactionVersion: options.transactionVersion ?? 0,
    verification: options.verification,
  };
  for (let position = 0; position < bytes.length; position = expectWholeBatch(bytes, position)) {
    if (batchProducerId(bytes, position) < 0) continue;
    const rejection = producers.check(updates, { bytes, position }, context);
    if (rejection !== null) return reject(rejection.error, rejection.message);
  }
  return null;
}

function reject(error: ErrorCode, message: string): AppendResult {
  return { kind: 'error', error, message };
}

export function storageError(error: StorageError): AppendResult {
  return { kind: 'error', error: ErrorCode.KAFKA_STORAGE_ERROR, message: error.message };
}

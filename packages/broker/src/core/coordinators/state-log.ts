/**
 * Helpers for a coordinator partition's log: replaying it, encoding records as batches, and waiting for it to commit.
 */
import type { Offset, Slices } from '@jackdaw/base';
import type { CoordinatorRecord, TransactionOfRecord, TransactionPart } from '@jackdaw/coordinator';
import {
  batchBaseOffset,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  batchRecordsCount,
  batchSizeInBytes,
  decodeRecords,
  eachBatch,
  encodeBatch,
  encodeEndTxnMarker,
  errorName,
  isControlBatch,
  isError,
  isTransactionalBatch,
  readEndTxnMarker,
  type Codecs,
} from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { Partition, PartitionListener } from '../replica/partition.ts';

/** The maximum decompressed batch size during a load. Jackdaw's coordinator batches are uncompressed, but Kafka's may not be. */
const maxInflatedBytes = 256 * 1024 * 1024;
/** Limits on the records and bytes in one snapshot batch. The last record may exceed the byte limit. */
const snapshotBatchRecords = 1_000;
const snapshotBatchBytes = 512 * 1024;

export interface ReplayOptions {
  readonly endOffset: Offset;
  /** The maximum size of one read. */
  readonly maxBytes: number;
  readonly codecs: Codecs;
  /** Applies one record. `transaction` is null unless the record is transactional. */
  readonly replay: (key: Uint8Array, value: Uint8Array | null, transaction: TransactionOfRecord | null) => void;
  /** Applies a marker, which ends the producer's transaction. */
  readonly replayMarker: (producerId: number, isCommit: boolean) => void;
  /** Called where the log has lost records. */
  readonly replayLoss: () => void;
  /** Checked after each await. Returning false cancels the replay. */
  readonly shouldContinue: () => boolean;
  readonly slices: Slices;
}

/** Replays the records before `endOffset`. Returns their count, or null if cancelled. Rejects if a read fails. */
export async function replayLog(
  { bounds, reader }: Partition,
  leader: PartitionLeader,
  options: ReplayOptions,
): Promise<number | null> {
  const { endOffset, maxBytes, shouldContinue, slices } = options;
  let records = 0;
  for (let offset = bounds.logStartOffset; offset < endOffset;) {
    const read = await reader.read(leader, { fetchOffset: offset, maxOffset: endOffset, maxBytes, minOneBatch: true });
    if (!shouldContinue()) return null;
    if (isError(read)) throw new Error(`failed to read offset ${offset}: ${errorName(read)}`);
    if (read.kind === 'outOfRange') {
      offset = bounds.logStartOffset;
      continue;
    }
    if (read.kind === 'corrupt') throw new Error(`corrupt batch at offset ${read.baseOffset}`);
    if (read.sizeBytes === 0) break;
    for (const chunk of read.chunks) {
      for (const position of eachBatch(chunk)) {
        if (slices.isOver) await new Promise<void>(slices.next);
        if (!shouldContinue()) return null;
        records += replayBatch(chunk.subarray(position, position + batchSizeInBytes(chunk, position)), offset, options);
      }
    }
    offset = read.nextOffset;
  }
  return records;
}

function replayBatch(batch: Uint8Array, fromOffset: number, options: ReplayOptions): number {
  const { codecs, replay } = options;
  let count = 0;
  if (isControlBatch(batch, 0)) {
    if (batchBaseOffset(batch, 0) >= fromOffset) replayMarker(batch, options);
    return 0;
  }
  if (isLossMarker(batch)) options.replayLoss();
  const identity = { producerId: batchProducerId(batch, 0), producerEpoch: batchProducerEpoch(batch, 0) };
  const transaction = isTransactionalBatch(batch, 0) ? identity : null;
  for (const { offset, key, value } of decodeRecords(batch, codecs, { maxDecompressedBytes: maxInflatedBytes })) {
    if (key === null || offset < fromOffset) continue;
    replay(key, value, transaction);
    count++;
  }
  return count;
}

/**
 * Whether the batch marks lost records. A salvage or a repair covers the lost offsets with an empty batch that has no timestamp.
 * The empty batches that Kafka's log cleaner leaves keep their timestamp, and Jackdaw never compacts this log.
 */
function isLossMarker(batch: Uint8Array): boolean {
  return batchRecordsCount(batch, 0) === 0 && batchMaxTimestamp(batch, 0) < 0;
}

/**
 * Appends an empty batch that marks lost records, like the one that a salvage leaves, so that every later load of this partition
 * learns of the loss too. Throws StorageError.
 */
export function appendLossMarker(replica: Partition, leader: PartitionLeader): void {
  const offset = replica.bounds.logEndOffset;
  const marker = encodeBatch({ records: [], baseOffset: offset, lastOffset: offset, leaderEpoch: leader.leaderEpoch });
  replica.appendWithOffsets(leader, marker);
}

function replayMarker(batch: Uint8Array, options: ReplayOptions): void {
  const marker = readEndTxnMarker(batch);
  if (marker !== null) options.replayMarker(marker.producerId, marker.isCommit);
}

/** Encodes one append: plain records, transactional records or a transaction marker. */
export function batchFor(records: readonly CoordinatorRecord[], timestamp: number, transaction?: TransactionPart): Uint8Array {
  if (transaction?.marker !== undefined) {
    const { producerId, producerEpoch, marker } = transaction;
    return encodeEndTxnMarker({ producerId, producerEpoch, ...marker, timestamp });
  }
  const drafts = records.map(({ key, value }) => ({ timestamp, key, value, headers: [] }));
  return encodeBatch({ records: drafts, ...(transaction !== undefined && { ...transaction, isTransactional: true }) });
}

/** Splits a snapshot into batches, preserving order. A state with many large groups does not fit in one. */
export function* batchesOf(records: readonly CoordinatorRecord[]): Generator<CoordinatorRecord[], void> {
  let batch: CoordinatorRecord[] = [];
  let sizeBytes = 0;
  for (const record of records) {
    batch.push(record);
    sizeBytes += record.key.length + (record.value?.length ?? 0);
    if (batch.length < snapshotBatchRecords && sizeBytes < snapshotBatchBytes) continue;
    yield batch;
    batch = [];
    sizeBytes = 0;
  }
  if (batch.length > 0) yield batch;
}

/** Resolves when all records from earlier leader epochs are committed, or when leadership is lost. */
export function whenCommitted(replica: Partition, leader: PartitionLeader): Promise<void> {
  return new Promise((resolve) => {
    const isOver = (): boolean => leader.isHighWatermarkReady || replica.leader !== leader;
    const listener: PartitionListener = { onHighWatermark: check, onRoleChanged: check };
    function check(): void {
      if (!isOver()) return;
      replica.unlisten(listener);
      resolve();
    }
    replica.listen(listener);
    check();
  });
}

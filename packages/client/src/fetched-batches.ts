/**
 * Decodes a partition's fetched bytes into records, verifying CRCs and filtering aborted transactions.
 *
 * Under read_committed the broker lists the aborted transactions in the fetched range. A producer's batches are dropped from
 * the first offset of its aborted transaction up to the abort marker (KIP-98). Control batches and batches emptied by
 * compaction yield no records, but still advance the position.
 */
import { NumberSet } from '@jackdaw/base';
import {
  CorruptRecordError,
  decodeRecords,
  DecompressedTooLargeError,
  eachBatch,
  isValidCrc,
  readBatchHeader,
  readEndTxnMarker,
  type BatchHeader,
  type Codecs,
  type DecodedRecord,
} from '@jackdaw/protocol';
import type { ConsumedRecord, TopicPartition } from './records.ts';

/** The maximum decompressed size of one batch, as a guard against decompression bombs. */
export const maxDecompressedBytes = 256 * 1024 * 1024;

export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

export interface FetchedBytes extends TopicPartition {
  readonly bytes: Uint8Array;
  /** Records before this offset, which may be in the first batch, are dropped. */
  readonly fromOffset: number;
  /** Null for read_uncommitted. */
  readonly aborted: readonly AbortedTransaction[] | null;
}

export interface FetchedRecords {
  readonly records: ConsumedRecord[];
  /** The offset after the last complete batch, where the next fetch starts. */
  readonly nextOffset: number;
}

/** Throws CorruptRecordError or a codec's error. */
export function readFetched(fetched: FetchedBytes, codecs: Codecs | undefined): FetchedRecords {
  const records: ConsumedRecord[] = [];
  let nextOffset = fetched.fromOffset;
  for (const { header, isHidden } of eachFetchedBatch(fetched)) {
    nextOffset = Math.max(nextOffset, header.lastOffset + 1);
    if (!isHidden) appendRecords(records, fetched, { header, codecs: codecs ?? noCodecs });
  }
  return { records, nextOffset };
}

export interface FetchedBatch {
  readonly header: BatchHeader;
  /** True for control batches and aborted batches, which consumers do not see. */
  readonly isHidden: boolean;
}

/** Iterates over the complete batches. Throws CorruptRecordError on a CRC mismatch. */
export function* eachFetchedBatch(fetched: Omit<FetchedBytes, 'fromOffset'>): Generator<FetchedBatch, void> {
  const { topic, partition, bytes } = fetched;
  const isAborted = abortedFilter(fetched.aborted ?? []);
  for (const position of eachBatch(bytes)) {
    const header = readBatchHeader(bytes, position);
    if (!isValidCrc(bytes, position)) {
      throw new CorruptRecordError('corrupt', `${topic}-${partition}: a batch at offset ${header.baseOffset} fails its checksum`);
    }
    yield { header, isHidden: isAborted(header, bytes) || header.isControl };
  }
}

/**
 * Decodes a batch's records. A broker may have accepted a batch that exceeds this client's decompression limit, so the error for
 * that case explains how to get past the batch.
 */
function decodeBatch({ topic, partition, bytes }: FetchedBytes, header: BatchHeader, codecs: Codecs): DecodedRecord[] {
  try {
    return decodeRecords(bytes.subarray(header.position, header.position + header.sizeInBytes), codecs, { maxDecompressedBytes });
  } catch (error) {
    if (!(error instanceof DecompressedTooLargeError)) throw error;
    const remedy = `read it with another Kafka client, or continue at offset ${header.baseOffset + header.lastOffsetDelta + 1}`;
    const message = `${topic}-${partition}, batch at offset ${header.baseOffset}: ${error.message}; ${remedy}`;
    throw Object.assign(error, { code: 'BATCH_TOO_LARGE', message });
  }
}

function appendRecords(records: ConsumedRecord[], fetched: FetchedBytes, batch: { header: BatchHeader; codecs: Codecs }): void {
  const { header, codecs } = batch;
  for (const record of decodeBatch(fetched, header, codecs)) {
    if (record.offset < fetched.fromOffset) continue;
    records.push({
      topic: fetched.topic,
      partition: fetched.partition,
      offset: record.offset,
      timestamp: record.timestamp,
      timestampType: header.timestampType,
      leaderEpoch: header.leaderEpoch,
      key: record.key,
      value: record.value,
      headers: record.headers,
    });
  }
}

/** Returns a stateful predicate for aborted batches. It must be called for every batch, in offset order. */
function abortedFilter(aborted: readonly AbortedTransaction[]): (header: BatchHeader, bytes: Uint8Array) => boolean {
  const coming = [...aborted].sort((a, b) => a.firstOffset - b.firstOffset);
  const active = new NumberSet();
  return (header, bytes) => {
    while (coming[0] !== undefined && coming[0].firstOffset <= header.lastOffset)
      active.add((coming.shift() as AbortedTransaction).producerId);
    if (header.isControl) {
      const marker = readEndTxnMarker(bytes, header.position);
      if (marker !== null && !marker.isCommit) active.delete(header.producerId);
      return false;
    }
    return header.isTransactional && active.has(header.producerId);
  };
}

const noCodecs: Codecs = {
  compress: () => {
    throw new RangeError('the client has no compression codecs configured');
  },
  decompress: () => {
    throw new RangeError('the records are compressed, but the client has no codecs configured');
  },
};

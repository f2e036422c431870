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
  DecompressedTooLargeError,
  eachBatch,
  expectEndOfRecords,
  isValidCrc,
  openRecords,
  readBatchHeader,
  readEndTxnMarker,
  readHeaders,
  type BatchHeader,
  type Codecs,
  type RecordCursor,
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

/** Like {@link FetchedRecords}, but each record is decoded when it is read, which can throw. */
export interface LazyRecords {
  readonly records: IterableIterator<ConsumedRecord>;
  readonly nextOffset: number;
}

/** Takes a batch's uncompressed records, and returns a test for whether the cursor's current record is worth decoding. */
export type RecordPrefilter = (records: Uint8Array) => { includes(cursor: RecordCursor): boolean };

/** Throws CorruptRecordError or a codec's error. */
export function readFetched(fetched: FetchedBytes, codecs: Codecs | undefined): FetchedRecords {
  const { records, nextOffset } = openFetched(fetched, codecs);
  return { records: [...records], nextOffset };
}

/** Verifies the CRCs at once, and throws CorruptRecordError on a mismatch. */
export function openFetched(fetched: FetchedBytes, codecs: Codecs | undefined, prefilter?: RecordPrefilter): LazyRecords {
  const visible: BatchHeader[] = [];
  let nextOffset = fetched.fromOffset;
  for (const { header, isHidden } of eachFetchedBatch(fetched)) {
    nextOffset = Math.max(nextOffset, header.lastOffset + 1);
    if (!isHidden) visible.push(header);
  }
  return { records: eachRecord(fetched, visible, codecs ?? noCodecs, prefilter), nextOffset };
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
 * Decompresses a batch's records. A broker may have accepted a batch that exceeds this client's limit, so the error for that
 * case explains how to get past the batch.
 */
function openBatch({ topic, partition, bytes }: FetchedBytes, header: BatchHeader, codecs: Codecs): RecordCursor {
  try {
    return openRecords(bytes.subarray(header.position, header.position + header.sizeInBytes), codecs, { maxDecompressedBytes });
  } catch (error) {
    if (!(error instanceof DecompressedTooLargeError)) throw error;
    const remedy = `read it with another Kafka client, or continue at offset ${header.baseOffset + header.lastOffsetDelta + 1}`;
    const message = `${topic}-${partition}, batch at offset ${header.baseOffset}: ${error.message}; ${remedy}`;
    throw Object.assign(error, { code: 'BATCH_TOO_LARGE', message });
  }
}

function* eachRecord(
  fetched: FetchedBytes,
  batches: readonly BatchHeader[],
  codecs: Codecs,
  prefilter: RecordPrefilter | undefined,
): Generator<ConsumedRecord, void> {
  const { topic, partition, fromOffset } = fetched;
  for (const header of batches) {
    const { baseOffset, baseTimestamp, maxTimestamp, timestampType, leaderEpoch, recordsCount } = header;
    const cursor = openBatch(fetched, header, codecs);
    const candidates = prefilter?.(cursor.bytes);
    for (let remaining = recordsCount; remaining > 0; remaining--) {
      cursor.advance();
      const offset = baseOffset + cursor.offsetDelta;
      if (offset < fromOffset || (remaining > 1 && candidates?.includes(cursor) === false)) continue;
      yield {
        topic,
        partition,
        offset,
        timestamp: timestampType === 'LogAppendTime' ? maxTimestamp : baseTimestamp + cursor.timestampDelta,
        timestampType,
        leaderEpoch,
        key: cursor.key(),
        value: cursor.value(),
        headers: readHeaders(cursor),
      };
    }
    expectEndOfRecords(cursor, recordsCount);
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

export const noCodecs: Codecs = {
  compress: () => {
    throw new RangeError('the client has no compression codecs configured');
  },
  decompress: () => {
    throw new RangeError('the records are compressed, but the client has no codecs configured');
  },
};

/**
 * Walks the records of one fetched batch, and decodes only those that the caller asks for.
 *
 * This is how every page of records is read: by the console, the HTTP gateway, redrives and skips. They run inside a broker, on
 * records that any producer may have written, so they check a record's size and header count before they decode it.
 */
import { readHeaders, RecordCursor, type BatchHeader } from '@jackdaw/protocol';
import type { ConsumedRecord, TopicPartition } from './records.ts';

export type RecordContents = Pick<ConsumedRecord, 'key' | 'value' | 'headers'>;

export class BatchReader {
  /** Points at the current record. */
  readonly cursor: RecordCursor;
  readonly #header: BatchHeader;
  #remainingRecords: number;

  /** `records` are the batch's uncompressed records. Reading begins at the byte position `start`. */
  constructor(header: BatchHeader, records: Uint8Array, start = 0) {
    this.cursor = new RecordCursor(records, start);
    this.#header = header;
    this.#remainingRecords = header.recordsCount;
  }

  /** Returns a reader whose current record is the one at the byte position `start`. */
  static at(header: BatchHeader, records: Uint8Array, start: number): BatchReader {
    const reader = new BatchReader(header, records, start);
    reader.cursor.advance();
    return reader;
  }

  /** Moves to the next record. Returns false at the end of the batch, and throws CorruptRecordError for a malformed record. */
  next(): boolean {
    if (this.#remainingRecords-- <= 0) return false;
    this.cursor.advance();
    return true;
  }

  get offset(): number {
    return this.#header.baseOffset + this.cursor.offsetDelta;
  }

  get timestamp(): number {
    const { timestampType, maxTimestamp, baseTimestamp } = this.#header;
    return timestampType === 'LogAppendTime' ? maxTimestamp : baseTimestamp + this.cursor.timestampDelta;
  }

  get sizeBytes(): number {
    return this.cursor.recordEnd - this.cursor.recordStart;
  }

  /** Decodes the current record's key, value and headers, as views into the batch. */
  contents(): RecordContents {
    const { cursor } = this;
    return { key: cursor.key(), value: cursor.value(), headers: readHeaders(cursor) };
  }

  /** Returns the current record with the given contents, which may be a placeholder for an oversized record. */
  record({ topic, partition }: TopicPartition, contents: RecordContents): ConsumedRecord {
    const { timestampType, leaderEpoch } = this.#header;
    return { topic, partition, offset: this.offset, timestamp: this.timestamp, timestampType, leaderEpoch, ...contents };
  }
}

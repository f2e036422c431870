/**
 * Reads due records back from the log. Only their due times and targets are kept in memory.
 */
import type { Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchLastOffset,
  batchSizeInBytes,
  eachBatch,
  isControlBatch,
  isError,
  RecordCursor,
} from '@jackdaw/protocol';
import { copyRecord, sizeOf, type StoredRecord } from '@jackdaw/schedule';
import { maxCopiedRecordBytes, maxDecompressedBytesPerTask } from '../delivery/record-copier.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';
import { memoryOf } from './record-cache.ts';

/** The maximum size of the records in one round. */
const maxRoundBytes = 1 << 20;
/**
 * The memory limit for the decoded records of one delivery round. The records that are read ahead have a separate limit of the
 * same size.
 */
const maxRoundMemoryBytes = 4 << 20;
const maxReadBytes = 64 << 10;
/** If no other requested record is within this many offsets, only the record's own batch is read. */
const nearOffsets = 32;

export interface ReadRecords {
  readonly records: ReadonlyMap<Offset, StoredRecord>;
  /** The offsets that were deleted from the log, or lost when a corrupt batch was dropped. If there are any, ignore `records`. */
  readonly missing: readonly Offset[];
}

/** The progress of one read. */
interface Scan {
  /** Offsets that have not been decoded yet. */
  readonly remaining: Set<Offset>;
  /** Records that were decoded ahead of need, because records that were written together are often due together. */
  readonly nearby: Map<Offset, StoredRecord>;
  readonly maxRecordBytes: number;
  nearbyBytes: number;
  decompressedBytes: number;
}

/**
 * Reads a schedule partition's due records from its log. Call `read` within a task of the broker's `RecordCopier`, which bounds
 * the memory of all partitions together.
 */
export class PendingRecords {
  readonly #options: ScheduleLeaderOptions;
  readonly #cacheKey = Symbol('pending records');

  constructor(options: ScheduleLeaderOptions) {
    this.#options = options;
  }

  /** Caches the records, so that the next `read` with `isComplete` does not go to the log. */
  keep(records: ReadonlyMap<Offset, StoredRecord>): void {
    this.#options.broker.recordCache.put(this.#cacheKey, records);
  }

  /** Reads the records in order, up to one round's size, or all of them if `isComplete` is set. */
  async read(offsets: readonly Offset[], { isComplete = false, maxMessageBytes = 0 } = {}): Promise<ReadRecords> {
    const { replica, broker } = this.#options;
    const found = new Map<Offset, StoredRecord>();
    const start = replica.bounds.logStartOffset;
    const missing = offsets.filter((offset) => offset < start);
    if (missing.length > 0 && !isComplete) return { records: found, missing };
    const maxRecordBytes = Math.max(maxMessageBytes, maxCopiedRecordBytes);
    const scan: Scan = { remaining: new Set(offsets), nearby: new Map(), maxRecordBytes, nearbyBytes: 0, decompressedBytes: 0 };
    let sizeBytes = 0;
    let memoryBytes = 0;
    for (const offset of offsets) {
      if (offset < start) continue;
      const mayStop = found.size > 0 && !isComplete;
      let record = takeNearby(scan, offset) ?? (isComplete ? broker.recordCache.take(this.#cacheKey, offset) : undefined);
      if (record === undefined) {
        if (mayStop && scan.decompressedBytes > maxDecompressedBytesPerTask) break;
        await this.#scanFrom(offset, scan);
        record = takeNearby(scan, offset);
      }
      scan.remaining.delete(offset);
      if (record === undefined) {
        missing.push(offset);
        continue;
      }
      sizeBytes += sizeOf(record);
      memoryBytes += memoryOf(record);
      if (mayStop && (sizeBytes > maxRoundBytes || memoryBytes > maxRoundMemoryBytes)) break;
      found.set(offset, record);
    }
    return { records: found, missing };
  }

  /** Decodes the record at `offset`, and other wanted ones from the same read while there is room. Rejects if the read fails. */
  async #scanFrom(offset: Offset, scan: Scan): Promise<void> {
    const { replica, leader, broker } = this.#options;
    let maxBytes = 1;
    for (let next = offset + 1; next <= offset + nearOffsets; next++) if (scan.remaining.has(next)) maxBytes = maxReadBytes;
    const read = await replica.reader.read(leader, {
      fetchOffset: offset,
      maxOffset: leader.highWatermark,
      maxBytes,
      minOneBatch: true,
    });
    if (isError(read) || read.kind !== 'data' || read.nextOffset <= offset) {
      throw new Error(`failed to read ${replica.name} at offset ${offset}`);
    }
    const maxDecompressedBytes = broker.topicConfigs.decompressionCeilingBytes;
    const ascending = [...scan.remaining].toSorted((one, other) => one - other);
    for (const chunk of read.chunks) {
      for (const position of eachBatch(chunk)) {
        const batch = chunk.subarray(position, position + batchSizeInBytes(chunk, position));
        if (isControlBatch(batch, 0)) continue;
        const baseOffset = batchBaseOffset(batch, 0);
        const isFull = scan.nearbyBytes > maxRoundMemoryBytes || scan.decompressedBytes > maxDecompressedBytesPerTask;
        if (isFull && baseOffset > offset) return;
        const endOffset = batchLastOffset(batch, 0);
        const lastOffset = ascending.findLast((one) => one <= endOffset) ?? -1;
        if (lastOffset < baseOffset) continue;
        await broker.copier.withRecords(batch, maxDecompressedBytes, (records) => {
          scanBatch(records, { baseOffset, lastOffset, neededOffset: offset }, scan);
        });
      }
    }
  }
}

function scanBatch(
  records: Uint8Array,
  { baseOffset, lastOffset, neededOffset }: Readonly<Record<'baseOffset' | 'lastOffset' | 'neededOffset', Offset>>,
  scan: Scan,
): void {
  scan.decompressedBytes += records.length;
  for (const cursor = new RecordCursor(records); !cursor.isAtEnd();) {
    cursor.advance();
    const offset = baseOffset + cursor.offsetDelta;
    const hasRoom = scan.nearbyBytes + cursor.recordEnd - cursor.recordStart <= maxRoundMemoryBytes;
    if ((hasRoom || offset === neededOffset) && scan.remaining.delete(offset)) {
      const record = copyRecord(cursor, offset, scan.maxRecordBytes);
      scan.nearby.set(offset, record);
      scan.nearbyBytes += memoryOf(record);
    }
    if (offset >= lastOffset) return;
  }
}

function takeNearby(scan: Scan, offset: Offset): StoredRecord | undefined {
  const record = scan.nearby.get(offset);
  if (record !== undefined) scan.nearbyBytes -= memoryOf(record);
  scan.nearby.delete(offset);
  return record;
}

/**
 * Finds the timestamp of the first record that a consumer would receive from an offset. It skips transaction markers, aborted
 * records and the gaps that compaction leaves.
 *
 * A header has only a batch's first and largest timestamps, and any other record may be older. So a batch is decoded unless the
 * search starts at its first record.
 */
import type { Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchBaseTimestamp,
  batchLastOffset,
  batchMaxTimestamp,
  batchProducerId,
  batchRecordsCount,
  batchTimestampType,
  isControlBatch,
  isTransactionalBatch,
} from '@jackdaw/protocol';
import { readFully } from '../disk/fs.ts';
import { findBatch, headerBytes, viewOf } from './header-walk.ts';
import { recordIn, type SearchedLog } from './log-lookup.ts';
import { StorageError } from '../disk/fs.ts';
import { abortedTransactions, readDisk, readMemory, type ReadableLog, type ReadOptions } from './log-read.ts';

export type FirstRecord =
  /** The timestamp is −1 if the record has none. */
  | { readonly kind: 'found'; readonly timestampMs: number }
  | { readonly kind: 'none' }
  /** The search needs a disk read that was not allowed, or the batch is corrupt. */
  | { readonly kind: 'unread' };

type Log = ReadableLog & SearchedLog;

/**
 * The search skips at most this many markers and aborted batches. It then uses the next batch, even if a consumer would not
 * receive it.
 */
const maxSkippedBatches = 100;
/** The search in memory runs for every partition of every group, so it decodes only small batches. */
const maxDecodedInMemoryBytes = 64 * 1024;
/** A larger batch is not decoded, and its largest timestamp is used. */
const maxDecodedBytes = 1024 * 1024;
const none: FirstRecord = { kind: 'none' };
const unread: FirstRecord = { kind: 'unread' };

/** Searches the tail cache. */
export function firstRecordInMemory(log: Log, from: Offset, end: Offset): FirstRecord {
  try {
    return searchTail(log, from, end);
  } catch (error) {
    // A StorageError here means that a page of the transaction index is unreadable. `firstRecordOnDisk` reports the error.
    if (error instanceof StorageError) return unread;
    throw error;
  }
}

function searchTail(log: Log, from: Offset, end: Offset): FirstRecord {
  for (let offset = from, skipped = 0; offset < end; skipped++) {
    const read = readMemory(log, oneBatch(offset, end));
    const batch = read?.kind === 'data' ? read.chunks[0] : undefined;
    if (batch === undefined) return unread;
    if (skipped === maxSkippedBatches || isDelivered(log, batch))
      return fromHeader(log, batch, offset) ?? fromSmallBatch(log, batch, offset);
    offset = batchLastOffset(batch, 0) + 1;
  }
  return none;
}

/** Rejects with StorageError. */
export async function firstRecordOnDisk(log: Log, from: Offset, end: Offset): Promise<FirstRecord> {
  for (let offset = from, skipped = 0; offset < end; skipped++) {
    const header = await log.segments.consistently(() => readHeader(log, offset));
    if (header === 'corrupt') return unread;
    if (header === null || batchBaseOffset(header, 0) >= end) return none;
    if (skipped >= maxSkippedBatches || isDelivered(log, header)) {
      const found = fromHeader(log, header, offset) ?? (await fromRecords(log, header, offset));
      if (found !== none) return found;
    }
    offset = batchLastOffset(header, 0) + 1;
  }
  return none;
}

function oneBatch(fetchOffset: Offset, maxOffset: Offset): ReadOptions {
  return { fetchOffset, maxOffset, maxBytes: 1, minOneBatch: true, maxFirstBatchBytes: maxDecodedBytes, isLookup: true };
}

function isDelivered(log: Log, header: Uint8Array): boolean {
  if (isControlBatch(header, 0) || batchRecordsCount(header, 0) === 0) return false;
  if (!isTransactionalBatch(header, 0)) return true;
  const fetchOffset = batchBaseOffset(header, 0);
  const aborted = abortedTransactions(log, { fetchOffset, upperBoundOffset: fetchOffset + 1 });
  return !aborted.some(({ producerId }) => producerId === batchProducerId(header, 0));
}

/** Finds the first record's timestamp from the batch header alone. Returns null if the records have to be decoded. */
function fromHeader({ config }: Log, header: Uint8Array, offset: Offset): FirstRecord | null {
  const [first, largest] = [batchBaseTimestamp(header, 0), batchMaxTimestamp(header, 0)];
  if (batchTimestampType(header, 0) === 'LogAppendTime') return { kind: 'found', timestampMs: largest };
  // The base timestamp is not always the first record's: compaction may remove that record, or store the delete horizon in the
  // field.
  const baseOffset = batchBaseOffset(header, 0);
  const isIntact = !config.isCompact || batchRecordsCount(header, 0) === batchLastOffset(header, 0) - baseOffset + 1;
  return offset <= baseOffset && isIntact && first <= largest ? { kind: 'found', timestampMs: first } : null;
}

function fromSmallBatch(log: Log, batch: Uint8Array, offset: Offset): FirstRecord {
  if (batch.length > maxDecodedInMemoryBytes) return unread;
  const record = recordIn(log, batch, maxDecodedInMemoryBytes, (_timestamp, recordOffset) => recordOffset >= offset);
  return record === null || record.unsearched !== undefined ? unread : { kind: 'found', timestampMs: record.timestamp };
}

async function fromRecords(log: Log, header: Uint8Array, offset: Offset): Promise<FirstRecord> {
  const read = await readDisk(log, oneBatch(offset, batchLastOffset(header, 0) + 1));
  if (read.kind !== 'data') return unread;
  const [batch] = read.chunks;
  if (batch === undefined) return { kind: 'found', timestampMs: batchMaxTimestamp(header, 0) };
  const record = recordIn(log, batch, maxDecodedBytes, (_timestamp, recordOffset) => recordOffset >= offset);
  return record === null ? none : { kind: 'found', timestampMs: record.timestamp };
}

/** Reads the header of the first batch that ends at or after the offset. Returns null if there is none. */
async function readHeader(log: Log, offset: Offset): Promise<Uint8Array | 'corrupt' | null> {
  const { segments } = log;
  for (let index = Math.max(0, segments.indexFor(offset)); ; index++) {
    const segment = segments.at(index);
    if (segment === undefined) return null;
    const view = viewOf(log, segment);
    const indexes = await segment.acquire();
    try {
      const batch = await findBatch(view, indexes, Math.max(offset, segment.baseOffset));
      if (batch === null) continue;
      if (batch.isDamaged) return 'corrupt';
      const header = new Uint8Array(headerBytes);
      return (await readFully(segment.context.fs, segment.file(), header, batch.position)) < headerBytes ? 'corrupt' : header;
    } finally {
      segment.release();
    }
  }
}

/**
 * Compares the records of a source partition with those of its copy, in bounded memory.
 *
 * A mirror copies batches unchanged, so their checksums must match. For compacted topics, see `compare-keys.ts`.
 */
import { eachFetchedBatch, type AbortedTransaction, type TopicPartition } from '@jackdaw/client';
import { batchRecordsCount, type BatchHeader } from '@jackdaw/protocol';
import { firstThatReaches, isSameBatch } from './same-batch.ts';

export interface FetchedChunk {
  readonly bytes: Uint8Array;
  readonly aborted: readonly AbortedTransaction[] | null;
  /** The end of what can be read at this isolation level. */
  readonly endOffset: number;
}

export type ReadChunk = (offset: number, isReadCommitted: boolean) => Promise<FetchedChunk>;

/** The offsets that both clusters have, and a reader for each cluster. */
export interface ComparedRange extends TopicPartition {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly source: ReadChunk;
  readonly local: ReadChunk;
  /** Awaited before each batch. It rejects to end the comparison. */
  readonly onBatch?: (offset: number) => Promise<void>;
}

export interface Batch {
  readonly header: BatchHeader;
  readonly isHidden: boolean;
  readonly bytes: Uint8Array;
}

/** Describes the first difference, or returns null if there is none. Rejects if the range cannot be read completely. */
export async function compareBatches(range: ComparedRange): Promise<string | null> {
  const source = batchesOf(range, range.source, false);
  const local = batchesOf(range, range.local, false);
  for (;;) {
    const [there, here] = (await Promise.all([source.next(), local.next()])).map(({ value }) => value?.header);
    if (there === undefined && here === undefined) return null;
    const [sourceOffset, localOffset] = [there?.baseOffset ?? Infinity, here?.baseOffset ?? Infinity];
    if (sourceOffset < localOffset) return `the batch at offset ${sourceOffset} is missing here`;
    if (localOffset < sourceOffset) return `the batch at offset ${localOffset} does not exist at the source`;
    if (there?.crc !== here?.crc) return `the batch at offset ${sourceOffset} has a different checksum`;
  }
}

/**
 * Like {@link compareBatches}, for the last batch only. An unclean election replaces the end of a log, so this is enough to
 * detect one.
 */
export async function compareLastBatch(range: ComparedRange, options: { readonly isCompacted: boolean }): Promise<string | null> {
  const offset = range.endOffset - 1;
  if (offset < range.startOffset) return null;
  const batchFrom = async (read: ReadChunk): Promise<Uint8Array> => {
    const { bytes } = await read(offset, false);
    const position = firstThatReaches(bytes, offset);
    if (position < 0) throw notReadableYet(offset);
    return bytes.subarray(position);
  };
  const [source, local] = await Promise.all([batchFrom(range.source), batchFrom(range.local)]);
  // An empty batch fills a gap in the copy, and has no counterpart at the source.
  if (batchRecordsCount(local, 0) === 0 || isSameBatch(source, local, options)) return null;
  return `the source's batch at offset ${offset} differs from the one that was copied`;
}

/**
 * Yields the range's batches, except for the empty ones that fill the gaps in a copy. Under read_committed it continues to the
 * partition's current end, to find the keys that have been superseded.
 */
export async function* batchesOf(
  range: ComparedRange,
  read: ReadChunk,
  isReadCommitted: boolean,
): AsyncGenerator<Batch, undefined> {
  const { topic, partition } = range;
  let endOffset = range.endOffset;
  for (let offset = range.startOffset; offset < endOffset;) {
    const { bytes, aborted, endOffset: readableEnd } = await read(offset, isReadCommitted);
    // Stop extending the end offset once the requested range has been read. Otherwise an active producer could keep this loop
    // running forever.
    if (isReadCommitted && offset < range.endOffset) endOffset = Math.max(endOffset, readableEnd);
    const fetchOffset = offset;
    for (const { header, isHidden } of eachFetchedBatch({ topic, partition, bytes, aborted })) {
      if (header.baseOffset >= endOffset) return;
      if (header.lastOffset < offset) continue;
      offset = header.lastOffset + 1;
      await range.onBatch?.(header.baseOffset);
      const batch = bytes.subarray(header.position, header.position + header.sizeInBytes);
      if (batchRecordsCount(batch, 0) > 0) yield { header, isHidden, bytes: batch };
    }
    if (offset > fetchOffset) continue;
    if (offset >= range.endOffset) return;
    throw notReadableYet(offset);
  }
}

function notReadableYet(offset: number): Error {
  return new Error(`offset ${offset} cannot be read yet, because of a delivery delay, an open transaction or a quota`);
}

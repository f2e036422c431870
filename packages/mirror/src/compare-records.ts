/**
 * Compares the records of a source partition with those of its copy, in bounded memory.
 *
 * A mirror copies batches unchanged, so their checksums must match. That does not hold for a compacted topic, because the two
 * clusters compact at different times. Its copy must instead give a read_committed consumer the same last record for every key.
 */
import { utf8Encode } from '@jackdaw/base';
import { eachFetchedBatch, maxDecompressedBytes, murmur2, type AbortedTransaction, type TopicPartition } from '@jackdaw/client';
import { batchRecordsCount, crc32c, decodeRecords, type BatchHeader, type Codecs, type DecodedRecord } from '@jackdaw/protocol';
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
}

interface Batch {
  readonly header: BatchHeader;
  readonly isHidden: boolean;
  readonly bytes: Uint8Array;
}

/** A key's last record. `superseded` means that the key was written beyond the range, so compaction may have removed it. */
type KeyState = { readonly offset: number; readonly checksum: number } | 'superseded';

/** The keys whose hash has this remainder. A partition with more keys than fit in memory is read once per bucket. */
interface Bucket {
  modulus: number;
  readonly remainder: number;
}

const defaultMaxKeys = 500_000;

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

/** Like {@link compareBatches}, for a compacted partition. It holds at most `maxKeys` keys per cluster at a time. */
export async function compareKeyStates(range: ComparedRange, codecs: Codecs, maxKeys = defaultMaxKeys): Promise<string | null> {
  const buckets: Bucket[] = [{ modulus: 1, remainder: 0 }];
  for (let bucket = buckets.pop(); bucket !== undefined; bucket = buckets.pop()) {
    const states = { source: new Map<number, KeyState>(), local: new Map<number, KeyState>() };
    for (const side of ['source', 'local'] as const) {
      for await (const { bytes, isHidden } of batchesOf(range, range[side], true)) {
        if (isHidden) continue;
        for (const record of decodeRecords(bytes, codecs, { maxDecompressedBytes }))
          applyRecord(states[side], record, range, bucket);
        while (states[side].size > maxKeys) buckets.push(split(bucket, Object.values(states)));
      }
    }
    const difference = firstKeyDifference(states.source, states.local);
    if (difference !== null) return difference;
  }
  return null;
}

function applyRecord(states: Map<number, KeyState>, record: DecodedRecord, range: ComparedRange, bucket: Bucket): void {
  const { key, value, offset } = record;
  // Compaction discards records without a key.
  if (key === null || offset < range.startOffset) return;
  // The hash has 53 bits, which is the most that a number holds exactly.
  const hash = (murmur2(key) >>> 11) * 2 ** 32 + checksumOf(key);
  if (hash % bucket.modulus !== bucket.remainder) return;
  if (offset >= range.endOffset) states.set(hash, 'superseded');
  else if (value === null) states.delete(hash);
  else states.set(hash, { offset, checksum: recordChecksum(record, value) });
}

/** Halves the bucket, drops the keys that no longer belong to it, and returns the other half. */
function split(bucket: Bucket, all: readonly Map<number, KeyState>[]): Bucket {
  const other = { modulus: bucket.modulus * 2, remainder: bucket.remainder + bucket.modulus };
  bucket.modulus = other.modulus;
  for (const states of all) for (const hash of states.keys()) if (hash % other.modulus === other.remainder) states.delete(hash);
  return other;
}

function firstKeyDifference(source: ReadonlyMap<number, KeyState>, local: ReadonlyMap<number, KeyState>): string | null {
  for (const [hash, there] of source) {
    const here = local.get(hash);
    if (there === 'superseded' || here === 'superseded') continue;
    if (here === undefined) return `the key of the source's record at offset ${there.offset} has no value here`;
    if (here.offset !== there.offset)
      return `a key's last record is at offset ${there.offset} at the source, and at ${here.offset} here`;
    if (here.checksum !== there.checksum) return `the record at offset ${there.offset} has a different checksum`;
  }
  for (const [hash, here] of local) {
    if (here !== 'superseded' && !source.has(hash))
      return `the key of the record at offset ${here.offset} has no value at the source`;
  }
  return null;
}

/**
 * Yields the range's batches, except for the empty ones that fill the gaps in a copy. Under read_committed it continues to the
 * partition's current end, to find the keys that have been superseded.
 */
async function* batchesOf(range: ComparedRange, read: ReadChunk, isReadCommitted: boolean): AsyncGenerator<Batch, undefined> {
  const { topic, partition } = range;
  let endOffset = range.endOffset;
  for (let offset = range.startOffset; offset < endOffset;) {
    const { bytes, aborted, endOffset: readableEnd } = await read(offset, isReadCommitted);
    // The end is fixed when the range has been read, because a producer could otherwise keep this loop running.
    if (isReadCommitted && offset < range.endOffset) endOffset = Math.max(endOffset, readableEnd);
    const fetchOffset = offset;
    for (const { header, isHidden } of eachFetchedBatch({ topic, partition, bytes, aborted })) {
      if (header.baseOffset >= endOffset) return;
      if (header.lastOffset < offset) continue;
      offset = header.lastOffset + 1;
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

function recordChecksum({ timestamp, headers }: DecodedRecord, value: Uint8Array): number {
  const headerText = headers.map((header) => `${String(header.key)}=${header.value === null ? '' : checksumOf(header.value)}`);
  return checksumOf(value) ^ checksumOf(utf8Encode(`${timestamp} ${headerText.join()}`));
}

function checksumOf(bytes: Uint8Array): number {
  return crc32c(bytes, 0, bytes.length) >>> 0;
}

/**
 * Compares a compacted partition with its copy. The two clusters compact at different times, so their batches may differ. The
 * copy must instead give a read_committed consumer the same last record for every key.
 *
 * The first pass reads both logs side by side, and remembers a key only while its latest record is missing from one of them. Its
 * memory use therefore depends on how far the logs differ, not on their size. A second pass looks up the keys that remain.
 */
import { utf8Encode } from '@jackdaw/base';
import { maxDecompressedBytes, murmur2 } from '@jackdaw/client';
import { batchRecordsCount, crc32c, decodeRecords, type Codecs, type DecodedRecord } from '@jackdaw/protocol';
import { batchesOf, type Batch, type ComparedRange, type ReadChunk } from './compare-records.ts';

export interface KeyLimits {
  /** If more keys than this must be remembered, the partition is read once for each bucket of keys. */
  readonly maxKeys: number;
  /** The maximum decompressed size of a batch. */
  readonly maxBatchBytes: number;
}

export const defaultKeyLimits: KeyLimits = { maxKeys: 500_000, maxBatchBytes: maxDecompressedBytes };

export interface KeyDifference {
  readonly message: string;
  /**
   * True if later tombstones may explain the difference: the only differing keys have no value in the local copy, and local
   * compaction has removed offsets beyond the compared range.
   */
  readonly mayBeDeletedLater: boolean;
}

interface KeyedRecord {
  readonly hash: number;
  readonly offset: number;
  /** Null for a tombstone. */
  readonly checksum: number | null;
}

interface KeyStates {
  /** The last record in the range of each key that has a value, by hash. */
  readonly values: Map<number, KeyedRecord>;
  readonly hasGapsBeyondRange: boolean;
}

/** A subset of the record keys: those for which `hash % modulus === remainder`. */
interface Bucket {
  modulus: number;
  readonly remainder: number;
}

/** Returns the first difference, or null if there is none. Rejects if the range cannot be read completely. */
export function compareKeyStates(range: ComparedRange, codecs: Codecs, limits = defaultKeyLimits): Promise<KeyDifference | null> {
  return new KeyComparison(range, codecs, limits).run();
}

class KeyComparison {
  readonly #range: ComparedRange;
  readonly #codecs: Codecs;
  readonly #limits: KeyLimits;
  readonly #pendingBuckets: Bucket[] = [{ modulus: 1, remainder: 0 }];

  constructor(range: ComparedRange, codecs: Codecs, limits: KeyLimits) {
    this.#range = range;
    this.#codecs = codecs;
    this.#limits = limits;
  }

  async run(): Promise<KeyDifference | null> {
    let difference: KeyDifference | null = null;
    for (let bucket = this.#pendingBuckets.pop(); bucket !== undefined; bucket = this.#pendingBuckets.pop()) {
      const keys = await this.#unmatchedKeys(bucket);
      if (keys.size === 0) continue;
      const source = await this.#statesOf(this.#range.source, keys);
      const local = await this.#statesOf(this.#range.local, keys);
      difference = firstDifference(keys, source, local) ?? difference;
      if (difference?.mayBeDeletedLater === false) break;
    }
    return difference;
  }

  /** Returns the hashes of the bucket's keys whose last record is in only one of the logs. */
  async #unmatchedKeys(bucket: Bucket): Promise<Set<number>> {
    const range = this.#range;
    const keys = new Set<number>();
    for await (const [there, here] of pairsOf(batchesOf(range, range.source, true), batchesOf(range, range.local, true))) {
      if (keys.size === 0) {
        if ((there ?? here).header.baseOffset >= range.endOffset) break;
        if (there?.header.crc === here?.header.crc && there?.isHidden === here?.isHidden) continue;
      }
      const records = [...this.#recordsOf(there), ...this.#recordsOf(here)].sort((a, b) => a.offset - b.offset);
      for (const [i, record] of records.entries()) {
        const isMatched = isSameRecord(record, records[i - 1]) || isSameRecord(record, records[i + 1]);
        // Ignore a key that was written again beyond the compared range, because compaction may have removed its earlier records.
        if (isMatched || record.offset >= range.endOffset) keys.delete(record.hash);
        else if (record.hash % bucket.modulus === bucket.remainder) keys.add(record.hash);
      }
      while (keys.size > this.#limits.maxKeys) this.#pendingBuckets.push(split(bucket, keys));
    }
    return keys;
  }

  /**
   * Reads one log and returns the last value of each of `keys`. Also removes from `keys` those that were written beyond the
   * compared range since the first pass.
   */
  async #statesOf(read: ReadChunk, keys: Set<number>): Promise<KeyStates> {
    const { endOffset } = this.#range;
    const values = new Map<number, KeyedRecord>();
    let nextOffset = endOffset;
    let hasGapsBeyondRange = false;
    for await (const batch of batchesOf(this.#range, read, true)) {
      const { lastOffset } = batch.header;
      hasGapsBeyondRange ||= nextOffset + batchRecordsCount(batch.bytes, 0) <= lastOffset;
      nextOffset = Math.max(nextOffset, lastOffset + 1);
      for (const record of this.#recordsOf(batch)) {
        if (record.offset >= endOffset) keys.delete(record.hash);
        else if (record.checksum === null) values.delete(record.hash);
        else if (keys.has(record.hash)) values.set(record.hash, record);
      }
    }
    return { values, hasGapsBeyondRange };
  }

  #recordsOf(batch: Batch | undefined): KeyedRecord[] {
    if (batch === undefined || batch.isHidden) return [];
    const records: KeyedRecord[] = [];
    for (const record of decodeRecords(batch.bytes, this.#codecs, { maxDecompressedBytes: this.#limits.maxBatchBytes })) {
      const { key, offset } = record;
      // Compaction discards records without a key.
      if (key === null || offset < this.#range.startOffset) continue;
      // The hash has 53 bits, which is the most that a number holds exactly.
      records.push({ hash: (murmur2(key) >>> 11) * 2 ** 32 + checksumOf(key), offset, checksum: recordChecksum(record) });
    }
    return records;
  }
}

type Batches = AsyncGenerator<Batch, undefined>;

/** Yields the batches of both logs in offset order. Those with the same base offset come together. */
async function* pairsOf(source: Batches, local: Batches): AsyncGenerator<[Batch, Batch | undefined] | [undefined, Batch]> {
  const next = async (batches: Batches): Promise<Batch | undefined> => (await batches.next()).value;
  let [there, here] = await Promise.all([next(source), next(local)]);
  for (;;) {
    const [sourceOffset, localOffset] = [there?.header.baseOffset ?? Infinity, here?.header.baseOffset ?? Infinity];
    if (there !== undefined && sourceOffset <= localOffset) yield [there, sourceOffset === localOffset ? here : undefined];
    else if (here !== undefined) yield [undefined, here];
    else return;
    [there, here] = await Promise.all([
      sourceOffset <= localOffset ? next(source) : Promise.resolve(there),
      localOffset <= sourceOffset ? next(local) : Promise.resolve(here),
    ]);
  }
}

function isSameRecord(record: KeyedRecord, other: KeyedRecord | undefined): boolean {
  return record.offset === other?.offset && record.hash === other.hash && record.checksum === other.checksum;
}

/** Halves the bucket, drops the keys that no longer belong to it, and returns the other half. */
function split(bucket: Bucket, keys: Set<number>): Bucket {
  const other = { modulus: bucket.modulus * 2, remainder: bucket.remainder + bucket.modulus };
  bucket.modulus = other.modulus;
  for (const hash of keys) if (hash % other.modulus === other.remainder) keys.delete(hash);
  return other;
}

function firstDifference(keys: ReadonlySet<number>, source: KeyStates, local: KeyStates): KeyDifference | null {
  let excusable: KeyDifference | null = null;
  for (const hash of keys) {
    const here = local.values.get(hash);
    const message = describeDifference(source.values.get(hash), here);
    if (message === null) continue;
    if (here !== undefined || !local.hasGapsBeyondRange) return { message, mayBeDeletedLater: false };
    excusable ??= { message, mayBeDeletedLater: true };
  }
  return excusable;
}

function describeDifference(there: KeyedRecord | undefined, here: KeyedRecord | undefined): string | null {
  if (there === undefined)
    return here === undefined ? null : `the key of the record at offset ${here.offset} has no value at the source`;
  if (here === undefined) return `the key of the source's record at offset ${there.offset} has no value here`;
  if (here.offset !== there.offset)
    return `a key's last record is at offset ${there.offset} at the source, and at ${here.offset} here`;
  return here.checksum === there.checksum ? null : `the record at offset ${there.offset} has a different checksum`;
}

function recordChecksum({ timestamp, headers, value }: DecodedRecord): number | null {
  if (value === null) return null;
  const headerText = headers.map((header) => `${String(header.key)}=${header.value === null ? '' : checksumOf(header.value)}`);
  return checksumOf(value) ^ checksumOf(utf8Encode(`${timestamp} ${headerText.join()}`));
}

function checksumOf(bytes: Uint8Array): number {
  return crc32c(bytes, 0, bytes.length) >>> 0;
}

/** Fetches the committed records of a copy's source, and turns the selected ones into batches for the target. */
import { expectDefined } from '@jackdaw/base';
import { ErrorCode, uncompressedRecords, type BatchHeader, type Codecs } from '@jackdaw/protocol';
import { listOffsets } from '../admin/offsets.ts';
import { BatchReader } from '../batch-reader.ts';
import { KafkaError } from '../errors.ts';
import { fetchBatches, type FetchedRange } from '../fetch-batches.ts';
import { eachFetchedBatch, maxDecompressedBytes } from '../fetched-batches.ts';
import type { ConsumedRecord } from '../records.ts';
import { BatchPacker, type PackedBatch } from './batch-packer.ts';
import { CopyError } from './copy-error.ts';
import type { FindSchema, CopySelector } from './copy-params.ts';
import { expectSameTopic, type IdentifiedTopic } from './partition-writer.ts';
import { SchemaIdMapper } from './schema-ids.ts';

/** The half-open range of a partition's offsets that is still to be read. */
export interface SourceRange {
  readonly partition: number;
  readonly offset: number;
  readonly endOffset: number;
}

export interface ReadRange {
  readonly partition: number;
  readonly batches: readonly PackedBatch[];
  readonly nextOffset: number;
  /** True if the records up to `nextOffset` were deleted before they could be read. */
  readonly isDeleted: boolean;
}

export interface ReaderOptions {
  readonly selector: CopySelector | null;
  readonly findSchema: FindSchema | null;
  readonly maxBatchBytes: number;
  readonly onKeyChanged: () => void;
}

/** The size of a fetch from each leader. A copy holds two rounds of fetches: one that it writes, and the next. */
const fetchBytes = 8 * 1024 * 1024;

export class SourceReader {
  readonly #source: IdentifiedTopic;
  readonly #codecs: Codecs;
  readonly #selector: CopySelector | null;
  readonly #mapper: SchemaIdMapper | null;
  readonly #packer: BatchPacker;

  constructor(source: IdentifiedTopic, { selector, findSchema, maxBatchBytes, onKeyChanged }: ReaderOptions) {
    this.#source = source;
    this.#codecs = expectDefined(source.cluster.options.codecs, "the source's client has codecs");
    this.#selector = selector;
    this.#mapper = findSchema === null ? null : new SchemaIdMapper(source.topic, findSchema, onKeyChanged);
    this.#packer = new BatchPacker(this.#codecs, maxBatchBytes);
  }

  /** Fetches once, and returns a result for each range that has advanced. Calls must not overlap. */
  async read(ranges: readonly SourceRange[]): Promise<ReadRange[]> {
    const results: ReadRange[] = [];
    for (const [index, fetched] of (await this.#fetch(ranges, fetchBytes)).entries()) {
      const range = expectDefined(ranges[index], 'each range has one result');
      const isDeleted = fetched.kind === 'outside';
      const nextOffset = await (isDeleted ? this.#skipDeleted(range) : this.#pack(range, fetched));
      const batches = this.#packer.take();
      if (nextOffset > range.offset) results.push({ partition: range.partition, batches, nextOffset, isDeleted });
    }
    return results;
  }

  /** Reads the whole range of a batch that an earlier run had packed. Returns no batches if its start has been deleted. */
  async readAgain(range: SourceRange): Promise<PackedBatch[]> {
    for (let { offset } = range; offset < range.endOffset;) {
      const [fetched] = await this.#fetch([{ ...range, offset }], fetchBytes / 8);
      if (fetched === undefined || fetched.kind === 'outside') {
        this.#packer.take();
        return [];
      }
      offset = await this.#pack({ ...range, offset }, fetched);
    }
    return this.#packer.take();
  }

  #fetch(ranges: readonly SourceRange[], maxBytes: number): Promise<FetchedRange[]> {
    const { cluster, topic } = this.#source;
    const from = ranges.map(({ partition, offset }) => ({ partition, offset }));
    const attempt = async (): Promise<FetchedRange[]> => {
      const fetched = await fetchBatches(cluster, { topic, from, isolationLevel: 'read_committed', maxBytes });
      await expectSameTopic(this.#source);
      if (fetched.some(({ kind }) => kind !== 'empty')) return fetched;
      const text = `${topic}-${from[0]?.partition} returns no records at offset ${from[0]?.offset}`;
      throw new KafkaError(ErrorCode.OFFSET_NOT_AVAILABLE, text);
    };
    return cluster.retrying(attempt, { what: `read ${topic}` });
  }

  async #skipDeleted({ partition, offset, endOffset }: SourceRange): Promise<number> {
    const { cluster, topic } = this.#source;
    const [start] = await listOffsets(cluster, [{ topic, partition, at: 'earliest' }]);
    if (start !== undefined && start.offset > offset) return Math.min(start.offset, endOffset);
    throw truncatedError(topic, partition, offset);
  }

  /** Adds the range's selected records to the packer, and returns the offset to continue at. */
  async #pack(range: SourceRange, fetched: FetchedRange): Promise<number> {
    let nextOffset = range.offset;
    for (const { header, isHidden } of eachFetchedBatch({ topic: this.#source.topic, ...fetched })) {
      if (header.baseOffset >= range.endOffset) return range.endOffset;
      nextOffset = Math.max(nextOffset, header.lastOffset + 1);
      if (isHidden) continue;
      const bytes = fetched.bytes.subarray(header.position, header.position + header.sizeInBytes);
      const records = uncompressedRecords(bytes, this.#codecs, { maxDecompressedBytes });
      const selected = await this.#select(range, header, records);
      const isModified = (await this.#mapper?.rewrite(header, records, selected)) ?? false;
      this.#packer.add({ header, bytes, records, selected, isModified });
    }
    return Math.min(nextOffset, range.endOffset);
  }

  async #select({ partition, offset, endOffset }: SourceRange, header: BatchHeader, records: Uint8Array): Promise<boolean[]> {
    const topicPartition = { topic: this.#source.topic, partition };
    const areInRange: boolean[] = [];
    const candidates: ConsumedRecord[] = [];
    for (const reader = new BatchReader(header, records); reader.next();) {
      const isInRange = reader.offset >= offset && reader.offset < endOffset;
      areInRange.push(isInRange);
      if (isInRange && this.#selector !== null) candidates.push(reader.record(topicPartition, reader.contents()));
    }
    if (this.#selector === null) return areInRange;
    const verdicts = await this.#selector.select(candidates);
    let next = 0;
    return areInRange.map((isInRange) => isInRange && verdicts[next++] === true);
  }
}

export function truncatedError(topic: string, partition: number, offset: number): CopyError {
  const reason = 'so it has been truncated or restored';
  return new CopyError(
    'TOPIC_REPLACED',
    `${topic}-${partition} ends before offset ${offset}, which the copy has reached, ${reason}`,
  );
}

/**
 * Records that were due are read from the log again: memory only keeps when and where.
 */
import { Slices, type Offset } from '@jackdaw/base';
import { batchSizeInBytes, decodeRecordsAt, eachBatch, isControlBatch, type DecodedRecord } from '@jackdaw/protocol';
import { sizeOf } from '@jackdaw/schedule';
import type { LedScheduleOptions } from './led-schedule.ts';

/** Of the records of one round. */
const maxRoundBytes = 1 << 20;
const maxReadBytes = 64 << 10;
/** With no other wanted record within so many offsets, only the batch of a record is read. */
const nearOffsets = 32;

export interface ReadRecords {
  readonly records: ReadonlyMap<Offset, DecodedRecord>;
  /** Deleted from the log; it is then all that is known. */
  readonly missing: readonly Offset[];
}

export class PendingRecords {
  readonly #options: LedScheduleOptions;
  /** Of the round that began last, until they are sent. */
  #kept = new Map<Offset, DecodedRecord>();

  constructor(options: LedScheduleOptions) {
    this.#options = options;
  }

  /** The next complete read of each of these does not go to the log. */
  keep(records: ReadonlyMap<Offset, DecodedRecord>): void {
    this.#kept = new Map(records);
  }

  /** From the first on, as many as a round takes, or all. */
  async read(offsets: readonly Offset[], { isComplete = false } = {}): Promise<ReadRecords> {
    const found = new Map<Offset, DecodedRecord>();
    /** What came with them: records that were written together are often due together. */
    const nearby = new Map<Offset, DecodedRecord>();
    const wanted = new Set(offsets);
    const start = this.#options.hosted.log?.logStartOffset ?? 0;
    const missing = offsets.filter((offset) => offset < start);
    if (missing.length > 0 && !isComplete) return { records: found, missing };
    let sizeBytes = 0;
    const slices = new Slices('scheduled records', this.#options.broker);
    for (const offset of offsets) {
      if (offset < start) continue;
      let record = nearby.get(offset) ?? (isComplete ? this.#takeKept(offset) : undefined);
      if (record === undefined) {
        if (slices.isOver) await new Promise<void>(slices.next);
        for (const one of await this.#recordsFrom(offset, wanted)) nearby.set(one.offset, one);
        record = nearby.get(offset);
      }
      if (record === undefined) throw new Error(`${this.#options.hosted.name} has no record at offset ${offset}`);
      sizeBytes += sizeOf(record);
      if (sizeBytes > maxRoundBytes && found.size > 0 && !isComplete) break;
      found.set(offset, record);
    }
    return { records: found, missing };
  }

  #takeKept(offset: Offset): DecodedRecord | undefined {
    const record = this.#kept.get(offset);
    this.#kept.delete(offset);
    return record;
  }

  /** Those of `wanted` that come with the record at `offset`. */
  async #recordsFrom(offset: Offset, wanted: ReadonlySet<Offset>): Promise<DecodedRecord[]> {
    const { hosted, leader, broker } = this.#options;
    const records: DecodedRecord[] = [];
    let maxBytes = 1;
    for (let next = offset + 1; next <= offset + nearOffsets; next++) if (wanted.has(next)) maxBytes = maxReadBytes;
    const read = await hosted.read(leader, (log) => {
      return log.read({ fetchOffset: offset, maxOffset: leader.highWatermark, maxBytes, minOneBatch: true });
    });
    if (typeof read === 'number' || read.kind !== 'data') return records;
    const maxDecompressedBytes = broker.topicConfigs.of(hosted.topicName).maxDecompressedMessageBytes;
    for (const chunk of read.chunks) {
      for (const position of eachBatch(chunk)) {
        const batch = chunk.subarray(position, position + batchSizeInBytes(chunk, position));
        if (isControlBatch(batch, 0)) continue;
        records.push(...decodeRecordsAt(batch, wanted, { codecs: broker.codecs, maxDecompressedBytes }));
      }
    }
    return records;
  }
}

/**
 * Reads due records back from the log. Only their due times and targets are kept in memory.
 */
import { Slices, type Offset } from '@jackdaw/base';
import { batchSizeInBytes, decodeRecordsAt, eachBatch, isControlBatch, type DecodedRecord } from '@jackdaw/protocol';
import { sizeOf } from '@jackdaw/schedule';
import type { LedScheduleOptions } from './led-schedule.ts';

/** The maximum size of the records in one round. */
const maxRoundBytes = 1 << 20;
const maxReadBytes = 64 << 10;
/** If no other requested record is within this many offsets, only the record's own batch is read. */
const nearOffsets = 32;

export interface ReadRecords {
  readonly records: ReadonlyMap<Offset, DecodedRecord>;
  /** The offsets that have been deleted from the log. A partial read then returns no records. */
  readonly missing: readonly Offset[];
}

export class PendingRecords {
  readonly #options: LedScheduleOptions;
  /** The records of the most recently started round, cached until they are sent. */
  #kept = new Map<Offset, DecodedRecord>();

  constructor(options: LedScheduleOptions) {
    this.#options = options;
  }

  /** Caches the records for their next complete read. */
  keep(records: ReadonlyMap<Offset, DecodedRecord>): void {
    this.#kept = new Map(records);
  }

  /** Reads the records in order, up to one round's size, or all of them if `isComplete` is set. */
  async read(offsets: readonly Offset[], { isComplete = false } = {}): Promise<ReadRecords> {
    const found = new Map<Offset, DecodedRecord>();
    /** Other requested records from the same reads. Records that were written together are often due together. */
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

  /** Reads at `offset`, and returns the requested records that the read contains. */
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

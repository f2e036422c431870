/** Keeps the records of recently started delivery rounds, so that sending them does not read the log again. */
import { scaledToMemory, type Offset } from '@jackdaw/base';
import { sizeOf, type StoredRecord } from '@jackdaw/schedule';

const maxCachedBytes = 16 * 1024 * 1024;
const bytesPerHeader = 200;

/** Estimates the memory of a decoded record. */
export function memoryOf(record: StoredRecord): number {
  return 2 * sizeOf(record) + bytesPerHeader * (record.headers.length + 1);
}

/** One cache serves all partitions of a broker. Each owner has one entry, and the oldest entries are evicted first. */
export class RecordCache {
  readonly #entries = new Map<symbol, { readonly records: Map<Offset, StoredRecord>; readonly bytes: number }>();
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(memoryBytes: number) {
    this.#maxBytes = scaledToMemory(maxCachedBytes, memoryBytes);
  }

  put(owner: symbol, records: ReadonlyMap<Offset, StoredRecord>): void {
    this.#delete(owner);
    let bytes = 0;
    for (const record of records.values()) bytes += memoryOf(record);
    if (bytes > this.#maxBytes) return;
    this.#entries.set(owner, { records: new Map(records), bytes });
    this.#bytes += bytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes <= this.#maxBytes) break;
      this.#delete(oldest);
    }
  }

  /** Removes a record and returns it. */
  take(owner: symbol, offset: Offset): StoredRecord | undefined {
    const records = this.#entries.get(owner)?.records;
    const record = records?.get(offset);
    records?.delete(offset);
    if (records?.size === 0) this.#delete(owner);
    return record;
  }

  #delete(owner: symbol): void {
    this.#bytes -= this.#entries.get(owner)?.bytes ?? 0;
    this.#entries.delete(owner);
  }
}

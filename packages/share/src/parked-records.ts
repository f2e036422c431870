/** A set of records that cannot be delivered yet, indexed by offset and by due time. */
import { type Offset } from '@jackdaw/base';
import TinyQueue from 'tinyqueue';

export interface ParkedRecord {
  readonly offset: Offset;
  readonly deliveryCount: number;
  readonly postponements: number;
  /** The wall-clock time at which the record's backoff ends, or Infinity if it waits for an earlier record with its key. */
  readonly dueMs: number;
}

const byOffset = (a: ParkedRecord, b: ParkedRecord): number => a.offset - b.offset;
const byDueTime = (a: ParkedRecord, b: ParkedRecord): number => a.dueMs - b.dueMs || a.offset - b.offset;
const minDeletionsPerRebuild = 1_000;

export class ParkedRecords {
  readonly #records = new Map<Offset, ParkedRecord>();
  /** Both heaps keep deleted records until they reach the top, or until the next rebuild. */
  #byOffset = new TinyQueue([], byOffset);
  #byDueTime = new TinyQueue([], byDueTime);
  #deletions = 0;

  get size(): number {
    return this.#records.size;
  }

  get lowest(): ParkedRecord | undefined {
    return this.#top(this.#byOffset);
  }

  /** The record whose backoff ends first. */
  get soonest(): ParkedRecord | undefined {
    return this.#top(this.#byDueTime);
  }

  get(offset: Offset): ParkedRecord | undefined {
    return this.#records.get(offset);
  }

  values(): Iterable<ParkedRecord> {
    return this.#records.values();
  }

  add(record: ParkedRecord): void {
    this.#records.set(record.offset, record);
    this.#byOffset.push(record);
    if (record.dueMs < Infinity) this.#byDueTime.push(record);
  }

  delete(offset: Offset): void {
    this.#records.delete(offset);
    if (++this.#deletions < Math.max(minDeletionsPerRebuild, this.#records.size)) return;
    this.#deletions = 0;
    const records = [...this.#records.values()];
    this.#byOffset = new TinyQueue(records, byOffset);
    this.#byDueTime = new TinyQueue(
      records.filter(({ dueMs }) => dueMs < Infinity),
      byDueTime,
    );
  }

  #top(heap: TinyQueue<ParkedRecord>): ParkedRecord | undefined {
    for (let top = heap.peek(); top !== undefined; top = heap.peek()) {
      if (this.#records.get(top.offset) === top) return top;
      heap.pop();
    }
    return undefined;
  }
}

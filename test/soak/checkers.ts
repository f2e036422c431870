/**
 * The soak test's checkers. Each throws at the first wrong record.
 *
 * The checker of `test/faults` needs the whole history in memory. Here the contents of a record are a function of its sequence
 * number, so a checker needs only counters.
 */
import assert from 'node:assert/strict';
import type { ConsumedRecord } from '@jackdaw/client';

export interface Contents {
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: Buffer | null;
}

export type ContentsAt = (sequence: number) => Contents;
export type CheckedRecord = Pick<ConsumedRecord, 'offset' | 'key' | 'value'>;

export interface Progress {
  readonly name: string;
  /** The sequence number after the last acknowledged one. */
  readonly acknowledged: number;
  /** Everything below this sequence number has been checked. */
  readonly checked: number;
}

/** Checks that a partition has the records of one producer, each once, in order and unchanged. */
export class SequenceChecker implements Progress {
  readonly name: string;
  readonly contentsAt: ContentsAt;
  acknowledged = 0;
  checked: number;

  constructor(name: string, contentsAt: ContentsAt, first = 0) {
    this.name = name;
    this.contentsAt = contentsAt;
    this.checked = first;
  }

  /** Without transactions, a record's offset must equal its sequence number. Any other offset means a loss or a duplicate. */
  onAcknowledged(sequence: number, offset: number): void {
    if (offset !== sequence) assert.fail(`${this.name}: record ${sequence} was acknowledged at offset ${offset}`);
    this.acknowledged = Math.max(this.acknowledged, sequence + 1);
  }

  /** Checks the next record of a partition without transactions. */
  check(record: CheckedRecord): void {
    if (record.offset !== this.checked) assert.fail(`${this.name}: read offset ${record.offset} instead of ${this.checked}`);
    this.checkContents(record);
  }

  /** Checks the next record of a partition in which transaction markers and aborted records also take offsets. */
  checkContents(record: CheckedRecord): void {
    expectContents(this.name, record, this.contentsAt(this.checked));
    this.checked++;
  }
}

/** Checks one full read of a compacted partition, in which a record's offset is its sequence number. */
export class CompactionChecker {
  records = 0;
  readonly #name: string;
  readonly #contentsAt: ContentsAt;
  /** The offset of the last record that was read for each key. */
  readonly #found = new Map<string, number>();
  #lastOffset = -1;

  constructor(name: string, contentsAt: ContentsAt) {
    this.#name = name;
    this.#contentsAt = contentsAt;
  }

  check(record: CheckedRecord): void {
    if (record.offset <= this.#lastOffset) assert.fail(`${this.#name}: read offset ${record.offset} after ${this.#lastOffset}`);
    const expected = this.#contentsAt(record.offset);
    expectContents(this.#name, record, expected);
    this.#found.set(expected.key, record.offset);
    this.#lastOffset = record.offset;
    this.records++;
  }

  /** Compares the read with the offset of each key's latest record. Returns how many tombstones compaction has removed. */
  finish(latest: ReadonlyMap<string, number>): number {
    let removedTombstones = 0;
    for (const [key, offset] of latest) {
      const found = this.#found.get(key);
      if (found === offset) continue;
      const isDeleted = this.#contentsAt(offset).value === null;
      const isEarlierDeletion = found === undefined || this.#contentsAt(found).value === null;
      if (isDeleted && isEarlierDeletion) removedTombstones++;
      else assert.fail(`${this.#name}: the latest record of ${key} is at offset ${offset}, but the read has ${found ?? 'none'}`);
    }
    return removedTombstones;
  }
}

export interface JobData {
  readonly number: number;
  readonly text: string;
}

/** Checks that every job is done. A queue delivers at least once and in any order, so repeats are allowed. */
export class JobChecker implements Progress {
  readonly name = 'jobs';
  acknowledged = 0;
  checked = 0;
  #created = 0;
  /** The jobs above `checked` that are done. */
  readonly #done = new Set<number>();

  create(): JobData {
    const number = this.#created++;
    return { number, text: jobText(number) };
  }

  onDone({ number, text }: JobData): void {
    if (!(number < this.#created) || text !== jobText(number)) assert.fail(`job ${number} with "${text}" was never added`);
    if (number >= this.checked) this.#done.add(number);
    while (this.#done.delete(this.checked)) this.checked++;
  }
}

function jobText(number: number): string {
  return `job ${number};`.repeat(10);
}

function expectContents(name: string, { offset, key, value }: CheckedRecord, expected: Contents): void {
  const foundKey = key === null ? null : Buffer.from(key).toString();
  if (foundKey !== expected.key) assert.fail(`${name}: offset ${offset} has the key ${foundKey} instead of ${expected.key}`);
  const isSame = value === null || expected.value === null ? value === expected.value : expected.value.equals(value);
  if (!isSame) assert.fail(`${name}: the value at offset ${offset} is not the one that was written`);
}

/**
 * Tracks the current record of each key, outside the JavaScript heap and in about 60 bytes per key, whatever its size. Like the
 * offset map of Kafka's log cleaner, it identifies a key by a 128-bit digest.
 *
 * Within a partition, the record with the highest offset is current, as in compaction. Offsets do not order the records of
 * different partitions, so if a key is in several, the latest timestamp decides among their last records.
 */
import { hash } from 'node:crypto';
import { assert } from '@jackdaw/base';
import type { ConsumedRecord } from '../records.ts';

export class TooManyKeysError extends Error {
  override readonly name = 'TooManyKeysError';
}

export interface CurrentOffsets {
  /** For each partition, the ascending offsets of the current records. A deleted key has none. */
  readonly offsets: readonly Float64Array[];
  /** The number of keys that are in several partitions, and have a value in at least one. */
  readonly splitKeyCount: number;
}

/** An entry is a key's last record in one partition. Its words are the key's digest, the partition's index, and its flags. */
const digestWords = 4;
const partitionWord = 4;
const flagsWord = 5;
const entryWords = 6;
const Flag = { tombstone: 1, split: 2, valueSomewhere: 4, superseded: 8 } as const;
const firstSlotCount = 1024;
const maxLoad = 0.75;
/** The low bits of a slot, which hold an entry's number plus 1. */
const entryMask = (1 << 25) - 1;

export class LatestIndex {
  readonly #maxKeys: number;
  readonly #words: Uint32Array<ArrayBuffer>;
  /** The offset and the timestamp of each entry. */
  readonly #positions: Float64Array<ArrayBuffer>;
  /**
   * A hash table with linear probing, in which 0 is a free slot. A slot's high bits repeat some of its entry's digest. That rules
   * out most other keys without reading their entries, each of which would be a cache miss.
   */
  #slots = new Uint32Array(0);
  #count = 0;

  /** A key counts toward `maxKeys` once for each partition that has it. */
  constructor(maxKeys: number) {
    assert(maxKeys <= entryMask, 'a slot can number every entry');
    this.#maxKeys = maxKeys;
    // Resizable buffers grow without a copy. There is a spare entry, in which `add` prepares the key that it looks up.
    this.#words = new Uint32Array(new ArrayBuffer(0, { maxByteLength: (maxKeys + 1) * entryWords * 4 }));
    this.#positions = new Float64Array(new ArrayBuffer(0, { maxByteLength: (maxKeys + 1) * 2 * 8 }));
    this.#resize(firstSlotCount);
  }

  /** A partition's records must be added in offset order. Keys of different topics must have different identities. */
  add(identity: string, partitionIndex: number, record: Pick<ConsumedRecord, 'offset' | 'timestamp' | 'value'>): void {
    const words = this.#words;
    const spare = this.#count;
    const digest = hash('sha256', identity, 'binary');
    for (let word = 0; word < digestWords; word++) words[spare * entryWords + word] = wordAt(digest, 4 * word);
    words[spare * entryWords + partitionWord] = partitionIndex;
    const slot = this.#slotOf(spare, true);
    if (this.#slots[slot] === 0) {
      if (spare === this.#maxKeys) throw new TooManyKeysError(`there are more than ${this.#maxKeys} keys`);
      this.#fill(slot, this.#count++);
    }
    const entry = this.#entryIn(slot);
    words[entry * entryWords + flagsWord] = record.value === null ? Flag.tombstone : Flag.valueSomewhere;
    this.#positions[2 * entry] = record.offset;
    this.#positions[2 * entry + 1] = record.timestamp;
    if (this.#count >= this.#slots.length * maxLoad) this.#resize(2 * this.#slots.length);
  }

  /** Chooses each key's current record. No records may be added afterwards. */
  finish(partitionCount: number): CurrentOffsets {
    this.#mergePartitions();
    const counts = new Uint32Array(partitionCount);
    let splitKeyCount = 0;
    for (let entry = 0; entry < this.#count; entry++) {
      if (this.#has(entry, Flag.split | Flag.valueSomewhere)) splitKeyCount++;
      if (this.#isCurrentValue(entry)) (counts[this.#word(entry, partitionWord)] as number)++;
    }
    const offsets = Array.from(counts, (count) => new Float64Array(count));
    for (let entry = this.#count - 1; entry >= 0; entry--) {
      if (!this.#isCurrentValue(entry)) continue;
      const partition = this.#word(entry, partitionWord);
      (offsets[partition] as Float64Array)[--(counts[partition] as number)] = this.#positions[2 * entry] as number;
    }
    for (const ofPartition of offsets) ofPartition.sort();
    return { offsets, splitKeyCount };
  }

  /** Rebuilds the table with one slot per key, which holds the newest of the key's entries. */
  #mergePartitions(): void {
    this.#slots.fill(0);
    for (let entry = 0; entry < this.#count; entry++) {
      const slot = this.#slotOf(entry, false);
      const other = this.#entryIn(slot);
      if (other < 0) {
        this.#fill(slot, entry);
        continue;
      }
      const [newer, older] = this.#isNewer(entry, other) ? [entry, other] : [other, entry];
      const inherited = Flag.split | (this.#word(older, flagsWord) & Flag.valueSomewhere);
      this.#words[newer * entryWords + flagsWord] = this.#word(newer, flagsWord) | inherited;
      this.#words[older * entryWords + flagsWord] = Flag.superseded;
      this.#fill(slot, newer);
    }
  }

  /** If the timestamps are equal, a tombstone wins, and then the higher partition, which may have been added later. */
  #isNewer(entry: number, other: number): boolean {
    const order =
      (this.#positions[2 * entry + 1] as number) - (this.#positions[2 * other + 1] as number) ||
      Number(this.#has(entry, Flag.tombstone)) - Number(this.#has(other, Flag.tombstone)) ||
      this.#word(entry, partitionWord) - this.#word(other, partitionWord);
    return order > 0;
  }

  /** Returns the slot of the entry that has this entry's key, and with `isPerPartition` its partition, or else a free slot. */
  #slotOf(entry: number, isPerPartition: boolean): number {
    const mask = this.#slots.length - 1;
    const comparedWords = isPerPartition ? digestWords + 1 : digestWords;
    // Mixing in the partition keeps a key that is in many partitions from filling a run of slots.
    const start = this.#word(entry, 0) + (isPerPartition ? Math.imul(this.#word(entry, partitionWord), 0x9e3779b1) : 0);
    const tag = this.#tagOf(entry);
    for (let slot = start & mask; ; slot = (slot + 1) & mask) {
      const other = this.#entryIn(slot);
      if (other < 0) return slot;
      if (((this.#slots[slot] as number) & ~entryMask) !== tag) continue;
      let word = 0;
      while (word < comparedWords && this.#word(other, word) === this.#word(entry, word)) word++;
      if (word === comparedWords) return slot;
    }
  }

  #resize(slotCount: number): void {
    const entryCount = Math.min(slotCount * maxLoad, this.#maxKeys) + 1;
    this.#words.buffer.resize(entryCount * entryWords * 4);
    this.#positions.buffer.resize(entryCount * 2 * 8);
    this.#slots = new Uint32Array(slotCount);
    for (let entry = 0; entry < this.#count; entry++) this.#fill(this.#slotOf(entry, true), entry);
  }

  /** Returns -1 for a free slot. */
  #entryIn(slot: number): number {
    return ((this.#slots[slot] as number) & entryMask) - 1;
  }

  #fill(slot: number, entry: number): void {
    this.#slots[slot] = this.#tagOf(entry) | (entry + 1);
  }

  #tagOf(entry: number): number {
    return this.#word(entry, 1) & ~entryMask;
  }

  #word(entry: number, word: number): number {
    return this.#words[entry * entryWords + word] as number;
  }

  #isCurrentValue(entry: number): boolean {
    return (this.#word(entry, flagsWord) & (Flag.tombstone | Flag.superseded)) === 0;
  }

  #has(entry: number, flags: number): boolean {
    return (this.#word(entry, flagsWord) & flags) === flags;
  }
}

function wordAt(binary: string, at: number): number {
  const high = (binary.charCodeAt(at) << 24) | (binary.charCodeAt(at + 1) << 16);
  return high | (binary.charCodeAt(at + 2) << 8) | binary.charCodeAt(at + 3);
}

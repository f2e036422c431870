/**
 * The producers of one partition, in fixed-size rows outside the JavaScript heap.
 *
 * A row has room for one batch, which is all that a short-lived producer writes. With its second batch, a producer gets an
 * extension for the other four, and keeps it until it expires. Rows are numbered from 0 without gaps: removing one moves the last
 * row into its place. A chained hash index finds a producer's row.
 */
import { noOwner, type Offset } from '@jackdaw/base';
import { randomInt } from 'node:crypto';
import { batchesPerProducer, type ProducerBatch, type ProducerEntry } from './producer-entry.ts';
import { bytesPerProducer, type ProducerMemory } from './producer-memory.ts';
import { RowPages } from './row-pages.ts';

/** The positions of the fields in a row. */
const producerIdAt = 0;
const lastTimestampAt = 8;
const txnFirstOffsetAt = 16;
const coordinatorEpochAt = 24;
const startSequenceAt = 28;
/** The next row in the same hash bucket. */
const nextRowAt = 32;
const producerEpochAt = 36;
const batchCountAt = 38;
const ownerIdAt = 40;
/** The number of the row's extension, or `noRow`. */
const extensionAt = 44;
const firstBatchAt = 48;
/** The positions of the fields in a batch. */
const lastOffsetAt = 0;
const timestampAt = 8;
const lastSequenceAt = 16;
const offsetDeltaAt = 20;
const batchBytes = 24;
const rowBytes = firstBatchAt + batchBytes;
/** The positions of the fields in an extension: the row that it belongs to, and the batches after the first. */
const extendedRowAt = 0;
const laterBatchesAt = 4;
const extensionBytes = laterBatchesAt + (batchesPerProducer - 1) * batchBytes;

const minBuckets = 8;
const noBuckets = new Int32Array(0);

export const noRow = -1;

/** Clients choose producer ids, so the hash has a secret seed. Nothing but the speed of a lookup depends on it. */
const hashSeed = randomInt(2 ** 31);

export class ProducerTable {
  #memory: ProducerMemory | null;
  readonly #rows = new RowPages(rowBytes);
  readonly #extensions = new RowPages(extensionBytes);
  /** The first row of each hash bucket. The length is a power of two, and at least the number of rows. */
  #buckets = noBuckets;

  /** The rows are charged to `memory`, unless it is null. */
  constructor(memory: ProducerMemory | null = null) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#rows.size;
  }

  /** Returns the producer's row, or `noRow`. The number is valid until the next removal. */
  find(producerId: number): number {
    if (this.size === 0) return noRow;
    let row = this.#buckets[this.#bucketOf(producerId)] as number;
    while (row !== noRow && this.producerIdOf(row) !== producerId) row = this.#nextOf(row);
    return row;
  }

  producerIdOf(row: number): number {
    return this.#rows.pageOf(row).getFloat64(this.#rows.startOf(row) + producerIdAt, true);
  }

  producerEpochOf(row: number): number {
    return this.#rows.pageOf(row).getInt16(this.#rows.startOf(row) + producerEpochAt, true);
  }

  lastTimestampOf(row: number): number {
    return this.#rows.pageOf(row).getFloat64(this.#rows.startOf(row) + lastTimestampAt, true);
  }

  txnFirstOffsetOf(row: number): Offset {
    return this.#rows.pageOf(row).getFloat64(this.#rows.startOf(row) + txnFirstOffsetAt, true);
  }

  coordinatorEpochOf(row: number): number {
    return this.#rows.pageOf(row).getInt32(this.#rows.startOf(row) + coordinatorEpochAt, true);
  }

  startSequenceOf(row: number): number {
    return this.#rows.pageOf(row).getInt32(this.#rows.startOf(row) + startSequenceAt, true);
  }

  batchCountOf(row: number): number {
    return this.#rows.pageOf(row).getUint8(this.#rows.startOf(row) + batchCountAt);
  }

  /** Returns the index of the row's batch that ends with this sequence number and has this offset delta, or −1. */
  findBatch(row: number, lastSequence: number, offsetDelta: number): number {
    const count = this.batchCountOf(row);
    const extension = this.#extensionOf(row);
    for (let index = 0; index < count; index++) {
      const page = this.#batchPageOf(row, extension, index);
      const at = this.#batchStartOf(row, extension, index);
      if (page.getInt32(at + lastSequenceAt, true) !== lastSequence) continue;
      if (page.getInt32(at + offsetDeltaAt, true) === offsetDelta) return index;
    }
    return -1;
  }

  /** Copies one of the row's batches into `batch`, and returns it. The oldest has index 0. */
  readBatch(row: number, index: number, batch: ProducerBatch): ProducerBatch {
    const extension = this.#extensionOf(row);
    const page = this.#batchPageOf(row, extension, index);
    const at = this.#batchStartOf(row, extension, index);
    batch.lastSequence = page.getInt32(at + lastSequenceAt, true);
    batch.lastOffset = page.getFloat64(at + lastOffsetAt, true);
    batch.offsetDelta = page.getInt32(at + offsetDeltaAt, true);
    batch.timestamp = page.getFloat64(at + timestampAt, true);
    return batch;
  }

  /** Copies the row into `entry`, and returns it. Overwrites the entry's batch objects instead of allocating new ones. */
  read(row: number, entry: ProducerEntry): ProducerEntry {
    entry.producerId = this.producerIdOf(row);
    entry.producerEpoch = this.producerEpochOf(row);
    entry.coordinatorEpoch = this.coordinatorEpochOf(row);
    entry.lastTimestamp = this.lastTimestampOf(row);
    entry.currentTxnFirstOffset = this.txnFirstOffsetOf(row);
    entry.startSequence = this.startSequenceOf(row);
    const { batches } = entry;
    const count = this.batchCountOf(row);
    while (batches.length > count) batches.pop();
    while (batches.length < count) batches.push(emptyBatch());
    for (let index = 0; index < count; index++) this.readBatch(row, index, batches[index] as ProducerBatch);
    return entry;
  }

  /** Stores a copy of the entry. If the producer is new, its row is charged to `owner`. */
  set(entry: ProducerEntry, owner = noOwner): void {
    let row = this.find(entry.producerId);
    if (row === noRow) row = this.#add(entry.producerId, owner);
    this.write(row, entry);
  }

  /** Overwrites the row with an entry of the same producer. */
  write(row: number, entry: ProducerEntry): void {
    const page = this.#rows.pageOf(row);
    const start = this.#rows.startOf(row);
    page.setFloat64(start + lastTimestampAt, entry.lastTimestamp, true);
    page.setFloat64(start + txnFirstOffsetAt, entry.currentTxnFirstOffset, true);
    page.setInt32(start + coordinatorEpochAt, entry.coordinatorEpoch, true);
    page.setInt32(start + startSequenceAt, entry.startSequence, true);
    page.setInt16(start + producerEpochAt, entry.producerEpoch, true);
    page.setUint8(start + batchCountAt, entry.batches.length);
    let extension = this.#extensionOf(row);
    if (extension === noRow && entry.batches.length > 1) extension = this.#extend(row);
    for (let index = 0; index < entry.batches.length; index++) {
      const batch = entry.batches[index] as ProducerBatch;
      const batchPage = this.#batchPageOf(row, extension, index);
      const at = this.#batchStartOf(row, extension, index);
      batchPage.setFloat64(at + lastOffsetAt, batch.lastOffset, true);
      batchPage.setFloat64(at + timestampAt, batch.timestamp, true);
      batchPage.setInt32(at + lastSequenceAt, batch.lastSequence, true);
      batchPage.setInt32(at + offsetDeltaAt, batch.offsetDelta, true);
    }
  }

  /** Removes a row. The last row takes its number, so a loop that removes rows must count down. */
  remove(row: number): void {
    this.#removeExtension(row);
    this.#memory?.release(this.#ownerIdOf(row), bytesPerProducer);
    this.#unlink(row);
    const last = this.size - 1;
    if (row !== last) this.#unlink(last);
    this.#rows.remove(row);
    if (row !== last) {
      this.#link(row);
      this.#setExtension(row, this.#extensionOf(row));
    }
    if (last === 0) this.#buckets = noBuckets;
    else if (this.#buckets.length > minBuckets && last * 4 < this.#buckets.length) this.#rehash(this.#buckets.length / 2);
  }

  clear(): void {
    this.#releaseRows();
    this.#rows.clear();
    this.#extensions.clear();
    this.#buckets = noBuckets;
  }

  /** Stops charging the table's memory. The rows stay readable. */
  release(): void {
    this.#releaseRows();
    this.#memory = null;
  }

  /** Sizes the index for `count` rows, which avoids rehashing while a snapshot is loaded. */
  reserve(count: number): void {
    if (count > this.#buckets.length) this.#rehash(Math.max(minBuckets, 2 ** Math.ceil(Math.log2(count))));
  }

  #releaseRows(): void {
    if (this.#memory === null) return;
    for (let first = 0, extensions = 0, row = 1; row <= this.size; row++) {
      if (this.#extensionOf(row - 1) !== noRow) extensions++;
      if (row < this.size && this.#ownerIdOf(row) === this.#ownerIdOf(first)) continue;
      this.#memory.addExtensions(this.#ownerIdOf(first), -extensions);
      this.#memory.release(this.#ownerIdOf(first), (row - first) * bytesPerProducer);
      first = row;
      extensions = 0;
    }
  }

  #add(producerId: number, owner: string): number {
    this.reserve(this.size + 1);
    const row = this.#rows.add();
    const page = this.#rows.pageOf(row);
    const start = this.#rows.startOf(row);
    page.setFloat64(start + producerIdAt, producerId, true);
    page.setInt32(start + ownerIdAt, this.#memory?.charge(owner, bytesPerProducer) ?? 0, true);
    this.#setExtension(row, noRow);
    this.#link(row);
    return row;
  }

  #extend(row: number): number {
    const extension = this.#extensions.add();
    this.#setExtension(row, extension);
    this.#memory?.addExtensions(this.#ownerIdOf(row), 1);
    return extension;
  }

  #removeExtension(row: number): void {
    const extension = this.#extensionOf(row);
    if (extension === noRow) return;
    this.#memory?.addExtensions(this.#ownerIdOf(row), -1);
    const extensions = this.#extensions;
    extensions.remove(extension);
    if (extension === extensions.size) return;
    // The last extension has taken this number, so its row must point here.
    this.#setExtension(extensions.pageOf(extension).getInt32(extensions.startOf(extension) + extendedRowAt, true), extension);
  }

  #extensionOf(row: number): number {
    return this.#rows.pageOf(row).getInt32(this.#rows.startOf(row) + extensionAt, true);
  }

  /** Makes a row and its extension point at each other. */
  #setExtension(row: number, extension: number): void {
    this.#rows.pageOf(row).setInt32(this.#rows.startOf(row) + extensionAt, extension, true);
    if (extension === noRow) return;
    this.#extensions.pageOf(extension).setInt32(this.#extensions.startOf(extension) + extendedRowAt, row, true);
  }

  #batchPageOf(row: number, extension: number, index: number): DataView {
    return index === 0 ? this.#rows.pageOf(row) : this.#extensions.pageOf(extension);
  }

  #batchStartOf(row: number, extension: number, index: number): number {
    if (index === 0) return this.#rows.startOf(row) + firstBatchAt;
    return this.#extensions.startOf(extension) + laterBatchesAt + (index - 1) * batchBytes;
  }

  #rehash(bucketCount: number): void {
    this.#buckets = new Int32Array(bucketCount).fill(noRow);
    for (let row = 0; row < this.size; row++) this.#link(row);
  }

  #link(row: number): void {
    const bucket = this.#bucketOf(this.producerIdOf(row));
    this.#setNext(row, this.#buckets[bucket] as number);
    this.#buckets[bucket] = row;
  }

  #unlink(row: number): void {
    const bucket = this.#bucketOf(this.producerIdOf(row));
    let previous = this.#buckets[bucket] as number;
    if (previous === row) {
      this.#buckets[bucket] = this.#nextOf(row);
      return;
    }
    while (this.#nextOf(previous) !== row) previous = this.#nextOf(previous);
    this.#setNext(previous, this.#nextOf(row));
  }

  #bucketOf(producerId: number): number {
    return mix(mix((producerId | 0) ^ hashSeed) ^ ((producerId / 0x1_0000_0000) | 0)) & (this.#buckets.length - 1);
  }

  #nextOf(row: number): number {
    return this.#rows.pageOf(row).getInt32(this.#rows.startOf(row) + nextRowAt, true);
  }

  #setNext(row: number, next: number): void {
    this.#rows.pageOf(row).setInt32(this.#rows.startOf(row) + nextRowAt, next, true);
  }

  #ownerIdOf(row: number): number {
    return this.#rows.pageOf(row).getInt32(this.#rows.startOf(row) + ownerIdAt, true);
  }
}

export function emptyBatch(): ProducerBatch {
  return { lastSequence: -1, lastOffset: -1, offsetDelta: 0, timestamp: -1 };
}

/** The finalizer of MurmurHash3. */
function mix(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

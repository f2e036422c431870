/**
 * Bounds the records that event streams and consumers have fetched but not yet delivered.
 *
 * Their Kafka consumers fetch in the background and keep the result for each partition until it is polled. Each reader passes
 * the `decode` hook of its buffer to its consumer, so that this memory is reserved in a budget that users share fairly. Records
 * that do not fit are dropped and fetched again later, so nothing is lost.
 */
import { FairBudget, type Lease, type Limits } from '@jackdaw/base';
import type { Cluster, ConsumedRecord, FetchedBytes, FetchedRecords, TopicPartition } from '@jackdaw/client';
import { ApiError, largeBatchBusy, unavailable } from '@jackdaw/http';
import type { RecordDecoder } from './record-decoder.ts';

/** A reader that holds this many bytes skips its other partitions until it has delivered some records. */
const maxReaderBytes = 2 * 1024 * 1024;

/**
 * Added to the memory that a retried fetch reserves in advance. It covers the record objects, which are charged only after the
 * fetched bytes.
 */
const decodeMarginBytes = 256 * 1024;

export interface PrefetchReader {
  readonly owner: string;
  readonly cluster: Cluster;
  /** True while the client is not requesting or reading records, so the buffer can be evicted like a cache. */
  readonly isIdle: () => boolean;
  /** When the client last received records. The reader that has been idle longest is evicted first. */
  readonly lastActiveMs: () => number;
  /** True if the reader has delivered enough since its last eviction that it may be evicted again. */
  readonly hasProgressed?: () => boolean;
  /** Called on eviction, after the buffer has been emptied. It must discard the records that the consumer holds. */
  readonly onEvicted: () => void;
}

export type RecordPosition = Pick<ConsumedRecord, 'topic' | 'partition' | 'offset'>;

interface Pool {
  readonly limits: Limits;
  readonly budget: FairBudget;
  readonly decoder: RecordDecoder;
  readonly buffers: Set<PrefetchBuffer>;
}

export class PrefetchBuffers {
  readonly #pool: Pool;

  constructor(decoder: RecordDecoder, limits: Limits) {
    this.#pool = { limits, budget: new FairBudget(limits.ledgerOf('prefetchMemory')), decoder, buffers: new Set() };
  }

  /** Opens a buffer, which the caller must close. */
  open(reader: PrefetchReader): PrefetchBuffer {
    const buffer = new PrefetchBuffer(this.#pool, reader);
    this.#pool.buffers.add(buffer);
    return buffer;
  }
}

interface Held {
  readonly lease: Lease;
  readonly bytes: number;
  readonly lastOffset: number;
}

export class PrefetchBuffer {
  readonly #pool: Pool;
  readonly #reader: PrefetchReader;
  readonly #held = new Map<string, Held>();
  #heldBytes = 0;
  /**
   * True if the last fetch ran out of memory. The next one may then evict busy readers too, so that every reader makes
   * progress.
   */
  #isStarved = false;
  /** The bytes that the last fetch needed, and the lease that reserves them for the next fetch. */
  #neededBytes = 0;
  #ahead: Lease | null = null;

  constructor(pool: Pool, reader: PrefetchReader) {
    this.#pool = pool;
    this.#reader = reader;
  }

  /**
   * The `decode` hook for `ConsumerOptions`. Rejects with status 503 if a client is waiting and none of its records fit in
   * memory.
   */
  readonly decode = async (fetched: FetchedBytes): Promise<FetchedRecords> => {
    const { owner, cluster, isIdle } = this.#reader;
    const skipped = { records: [], nextOffset: fetched.fromOffset };
    this.discard(fetched);
    this.#ahead?.release();
    const targetBytes = this.#allowedBytes() - this.#heldBytes;
    if (targetBytes <= 0) return skipped;
    const lease = this.#pool.budget.open(owner, () => this.#evict());
    try {
      const reserve = (bytes: number): void => this.#reserve(lease, bytes);
      const expectWanted = (): void => {
        if (!this.#pool.buffers.has(this)) throw unavailable('the reader was closed');
      };
      const decoded = await this.#pool.decoder.decode(fetched, { owner, reserve, targetBytes, cluster, expectWanted });
      const last = decoded.records.at(-1);
      this.discard(fetched);
      if (last === undefined || !this.#pool.buffers.has(this)) lease.release();
      else this.#held.set(keyOf(fetched), { lease, bytes: lease.amount, lastOffset: last.offset });
      this.#heldBytes += lease.amount;
      this.#isStarved = false;
      return decoded;
    } catch (error) {
      lease.release();
      if (isPrefetchFull(error) && (this.#heldBytes > 0 || isIdle())) return skipped;
      this.#isStarved = isPrefetchFull(error);
      throw error;
    }
  };

  /**
   * Called after a fetch was dropped for lack of memory. Reserves what that fetch needed in advance, so that the retry is not
   * dropped too.
   */
  tryReserveAhead(): boolean {
    this.#ahead?.release();
    this.#ahead = this.#pool.budget.open(this.#reader.owner, () => undefined);
    return this.#tryGrow(this.#ahead, this.#neededBytes);
  }

  /** Accounts for the result of a poll. An empty result means that the consumer holds no more records. */
  onDelivered(records: readonly RecordPosition[]): void {
    if (records.length === 0) this.clear();
    for (const last of lastPositions(records)) if (this.#held.get(keyOf(last))?.lastOffset === last.offset) this.discard(last);
  }

  /** Releases a partition's memory after the consumer has dropped its records. */
  discard(partition: TopicPartition): void {
    const held = this.#held.get(keyOf(partition));
    if (held === undefined) return;
    this.#held.delete(keyOf(partition));
    this.#heldBytes -= held.bytes;
    held.lease.release();
  }

  clear(): void {
    this.#ahead?.release();
    for (const { lease } of this.#held.values()) lease.release();
    this.#held.clear();
    this.#heldBytes = 0;
  }

  close(): void {
    this.#pool.buffers.delete(this);
    this.clear();
  }

  /**
   * Returns how many bytes this reader may hold. The limit is lower when memory is short, so that readers do not evict each
   * other's records before they are sent.
   */
  #allowedBytes(): number {
    const { budget, buffers } = this.#pool;
    if (budget.used < budget.capacity / 4) return maxReaderBytes;
    return Math.min(maxReaderBytes, budget.capacity / (2 * Math.max(1, buffers.size)));
  }

  #reserve(lease: Lease, bytes: number): void {
    if (this.#tryGrow(lease, bytes)) return;
    this.#neededBytes = Math.min(Math.floor(this.#pool.budget.capacity / 2), lease.amount + bytes + decodeMarginBytes);
    throw this.#full();
  }

  /** Grows the lease, evicting other readers if necessary. */
  #tryGrow(lease: Lease, bytes: number): boolean {
    if (lease.tryGrow(bytes)) return true;
    if (this.#reader.isIdle()) return false;
    const holders = [...this.#pool.buffers].filter((other) => other.#heldBytes > 0);
    const idle = holders.filter((other) => other.#reader.isIdle());
    idle.sort((a, b) => a.#reader.lastActiveMs() - b.#reader.lastActiveMs());
    const isBusyPeer = (reader: PrefetchReader): boolean =>
      reader.owner === this.#reader.owner && !reader.isIdle() && reader.hasProgressed?.() === true;
    const busy = this.#isStarved ? holders.filter((other) => other !== this && isBusyPeer(other.#reader)) : [];
    for (const other of [...idle, ...busy]) {
      other.#evict();
      if (lease.tryGrow(bytes)) return true;
    }
    return false;
  }

  #evict(): void {
    this.clear();
    this.#reader.onEvicted();
  }

  #full(): ApiError {
    const { owner } = this.#reader;
    const held = this.#pool.budget.usedBy(owner);
    const usage = `${owner} holds ${held} bytes of records that wait for HTTP readers; retry, or close streams that are not read`;
    return unavailable(`${usage}. ${this.#pool.limits.explain('prefetchMemory')}`, prefetchFull);
  }
}

const prefetchFull = 'PREFETCH_MEMORY_FULL';

export function isPrefetchFull(error: unknown): boolean {
  return error instanceof ApiError && (error.code === prefetchFull || error.code === largeBatchBusy);
}

/** Returns the position of the last record in each run of records from one partition. */
export function lastPositions(records: readonly RecordPosition[]): RecordPosition[] {
  return records
    .filter((record, i) => !isSamePartition(record, records[i + 1]))
    .map(({ topic, partition, offset }) => ({ topic, partition, offset }));
}

export function isSamePartition(a: TopicPartition, b: TopicPartition | undefined): boolean {
  return a.partition === b?.partition && a.topic === b.topic;
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}

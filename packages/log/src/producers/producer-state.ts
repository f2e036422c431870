/**
 * All producers that a partition remembers, its open transactions, and their snapshots on disk.
 *
 * Filled by appends, by replication and by replay of the log after a restart (Kafka's ProducerStateManager). A snapshot
 * is written at each roll and at close without a sync: its CRC tells a torn one, and the log can always replace it (B5).
 */

import { assert, type Offset, sometimes } from '@jackdaw/base';
import {
  batchBaseSequence,
  batchLastOffset,
  batchLastOffsetDelta,
  batchProducerEpoch,
  batchProducerId,
  CorruptRecordError,
  incrementSequence,
  isControlBatch,
} from '@jackdaw/protocol';
import { StorageError } from '../disk/fs.ts';
import type { PartitionDirectory } from '../files/partition-directory.ts';
import {
  beginProducerUpdate,
  checkBatch,
  type CompletedTransaction,
  type ProducerCheckContext,
  ProducerUpdates,
  type Refusal,
} from './producer-append.ts';
import { emptyProducerEntry, findDuplicate, lastSequenceOf, type ProducerBatch, type ProducerEntry } from './producer-entry.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { Verifications } from './verification.ts';

/** Producers remembered for one partition; beyond it those silent for longest are forgotten first. */
export const maxProducersPerLog = 100_000;
/** Share of the producers that goes at once when the limit is reached, so that the search for them pays. */
const evictedShare = 0.05;

const replay: ProducerCheckContext = { origin: 'replication', transactionVersion: 0, verification: undefined };

const noneStarted: readonly Transaction[] = [];
const noneCompleted: readonly CompletedTransaction[] = [];

/** One idempotent or transactional producer, as DescribeProducers reports it. */
export interface ActiveProducer {
  producerId: number;
  producerEpoch: number;
  lastSequence: number;
  lastTimestamp: number;
  coordinatorEpoch: number;
  /** −1 when no transaction is open. */
  currentTxnStartOffset: Offset;
}

export interface ProducerStateOptions {
  directory: PartitionDirectory;
  /** `producer.id.expiration.ms`, which may change while the broker runs. */
  expirationMs: () => number;
  maxProducers?: number;
}

interface SnapshotRange {
  limit: Offset;
  firstOffset: Offset;
  nowMs: number;
}

interface Transaction {
  producerId: number;
  firstOffset: Offset;
  /** Offset of the marker; −1 while open. */
  lastOffset: Offset;
}

export class ProducerState {
  /** Of transactions that are about to begin here. */
  verifications = new Verifications();
  readonly snapshots: SnapshotFiles;
  readonly #options: ProducerStateOptions;
  readonly #producers = new Map<number, ProducerEntry>();
  /** Open transactions by first offset, ascending: they begin in log order. */
  readonly #openTransactions = new Map<Offset, Transaction>();
  /** Ended ones whose marker is not below the high watermark yet. */
  readonly #unreplicated = new Map<Offset, Transaction>();
  /** The state covers every record below this offset. */
  endOffset: Offset = 0;

  constructor(options: ProducerStateOptions) {
    this.#options = options;
    this.snapshots = new SnapshotFiles(options.directory);
  }

  get producerCount(): number {
    return this.#producers.size;
  }

  /** The batch that was appended with the very same producer, epoch and sequence numbers, or undefined (C1). */
  duplicateOf(bytes: Uint8Array, position: number): ProducerBatch | undefined {
    const entry = this.#producers.get(batchProducerId(bytes, position));
    if (entry === undefined || isControlBatch(bytes, position)) return undefined;
    const firstSequence = batchBaseSequence(bytes, position);
    const lastSequence = incrementSequence(firstSequence, batchLastOffsetDelta(bytes, position));
    return findDuplicate(entry, { producerEpoch: batchProducerEpoch(bytes, position), firstSequence, lastSequence });
  }

  /**
   * Adds a batch to this append's `updates` or says why it may not be appended. Nothing is remembered until `commit`.
   */
  check(updates: ProducerUpdates, batch: { bytes: Uint8Array; position: number }, context: ProducerCheckContext): Refusal | null {
    const producerId = batchProducerId(batch.bytes, batch.position);
    let update = updates.get(producerId);
    if (update === undefined) {
      update = beginProducerUpdate(this.#producers.get(producerId) ?? emptyProducerEntry(producerId));
      updates.add(update);
    }
    return checkBatch(update, batch, context);
  }

  /** Remembers what has been appended; `endOffset` is the new log end. Returns ended transactions, by their markers. */
  commit(updates: ProducerUpdates, endOffset: Offset): readonly CompletedTransaction[] {
    let started = noneStarted;
    let completed = noneCompleted;
    for (let update = updates.first; update !== null; update = update.next) {
      const { producerId } = update.after;
      if (update.endsAll) this.#forgetAll();
      else this.#producers.set(producerId, update.after);
      if (this.verifications.size > 0) this.verifications.end(producerId);
      const { startedTransactions, completedTransactions } = update;
      if (startedTransactions.length > 0) {
        started = [...started, ...startedTransactions.map((firstOffset) => ({ producerId, firstOffset, lastOffset: -1 }))];
      }
      if (completedTransactions.length > 0) completed = [...completed, ...completedTransactions];
    }
    // A follower that catches up takes in batches of many producers at once.
    if (started.length > 1) started = started.toSorted((a, b) => a.firstOffset - b.firstOffset);
    if (completed.length > 1) completed = completed.toSorted((a, b) => a.lastOffset - b.lastOffset);
    for (const transaction of started) this.#openTransactions.set(transaction.firstOffset, transaction);
    this.endOffset = endOffset;
    if (this.#producers.size > (this.#options.maxProducers ?? maxProducersPerLog)) this.evictSilent();
    return completed;
  }

  /**
   * Closes a transaction whose marker has been appended. Returns the last stable offset behind that marker, which the
   * transaction index keeps; transactions that begin later may be open already.
   */
  completeTransaction(completed: CompletedTransaction): Offset {
    const transaction = this.#openTransactions.get(completed.firstOffset);
    assert(transaction !== undefined, `a transaction from offset ${completed.firstOffset} ends that never began`);
    this.#openTransactions.delete(completed.firstOffset);
    this.#unreplicated.set(completed.firstOffset, { ...transaction, lastOffset: completed.lastOffset });
    const oldest = this.#openTransactions.keys().next().value ?? Number.POSITIVE_INFINITY;
    return Math.min(oldest, completed.lastOffset + 1);
  }

  /** Takes in a batch that is in the log already: replay after a restart. Returns transactions that it ends. */
  replayBatch(bytes: Uint8Array, position: number): readonly CompletedTransaction[] {
    const endOffset = batchLastOffset(bytes, position) + 1;
    if (batchProducerId(bytes, position) < 0) {
      this.endOffset = endOffset;
      return [];
    }
    const updates = new ProducerUpdates();
    try {
      // Refusals are for producers; what is in the log happened.
      this.check(updates, { bytes, position }, replay);
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      // A marker that cannot be read ends no transaction; a start must not fail for it.
      updates.clear();
    }
    return this.commit(updates, endOffset);
  }

  /** First offset that a `read_committed` reader may not see: of an open transaction, or of one whose end may be lost. */
  firstUnstableOffset(highWatermark: Offset): Offset | null {
    // Asked for each partition of each fetch, and mostly there is no transaction.
    if (this.#openTransactions.size === 0 && this.#unreplicated.size === 0) return null;
    let first = this.#openTransactions.keys().next().value ?? Number.POSITIVE_INFINITY;
    for (const [firstOffset, transaction] of this.#unreplicated) {
      if (transaction.lastOffset < highWatermark) this.#unreplicated.delete(firstOffset);
      else first = Math.min(first, firstOffset);
    }
    return first === Number.POSITIVE_INFINITY ? null : first;
  }

  /** True when the producer has a transaction open on this partition under this epoch. */
  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    const entry = this.#producers.get(producerId);
    return entry !== undefined && entry.currentTxnFirstOffset >= 0 && entry.producerEpoch === producerEpoch;
  }

  activeProducer(producerId: number): ActiveProducer | undefined {
    const entry = this.#producers.get(producerId);
    return entry === undefined ? undefined : describe(entry);
  }

  activeProducers(): ActiveProducer[] {
    return [...this.#producers.values()].map(describe);
  }

  /** Last offsets of all batches that a retry could repeat. */
  rememberedOffsets(): Set<Offset> {
    const offsets = new Set<Offset>();
    for (const { batches } of this.#producers.values()) for (const { lastOffset } of batches) offsets.add(lastOffset);
    return offsets;
  }

  /** Whether nothing but a marker of this epoch says that the producer has come so far: who goes by the log needs it (C3). */
  isKnownByMarkerOnly(producerId: number, producerEpoch: number): boolean {
    const entry = this.#producers.get(producerId);
    return entry !== undefined && entry.batches.length === 0 && entry.producerEpoch === producerEpoch;
  }

  /** Forgets producers that have been silent for the expiration time and have no transaction open. */
  removeExpired(nowMs: number): void {
    for (const [producerId, entry] of this.#producers) {
      if (isExpired(entry, nowMs, this.#options.expirationMs())) this.#producers.delete(producerId);
    }
  }

  /**
   * Starts at `offset` with no record before it; old snapshots go. What is known there comes from `snapshot`, as another replica
   * has it, or is nothing. It is on the disk when this returns, unless that is full: then a crash takes it. Throws StorageError.
   */
  startAnewAt(offset: Offset, snapshot: Uint8Array | null): void {
    this.#clear();
    this.snapshots.delete(() => true);
    this.endOffset = offset;
    const entries = snapshot === null ? null : decodeProducerSnapshot(snapshot);
    if (entries === null || entries.length === 0) return;
    sometimes('log: producers taken over from another replica');
    this.#load(entries);
    try {
      this.takeSnapshot();
      this.snapshots.syncNow(offset);
    } catch (error) {
      if (!(error instanceof StorageError) || error.kind !== 'noSpace') throw error;
    }
  }

  /** One of the same log that knows nothing yet, and is not to touch its files. */
  emptyCopy(): ProducerState {
    return new ProducerState(this.#options);
  }

  /** Knows what another one knows, which is of the same records and of no use any more. Snapshots are each one's own. */
  adopt(other: ProducerState): void {
    this.#clear();
    for (const [producerId, entry] of other.#producers) this.#producers.set(producerId, entry);
    for (const [offset, transaction] of other.#openTransactions) this.#openTransactions.set(offset, transaction);
    for (const [offset, transaction] of other.#unreplicated) this.#unreplicated.set(offset, transaction);
    this.endOffset = other.endOffset;
    this.verifications = other.verifications;
  }

  /** All that is known now, in the form of a snapshot. */
  encoded(): Uint8Array {
    return encodeProducerSnapshot(this.#producers.values());
  }

  // Snapshots ---------------------------------------------------------------------------------------------------

  /** Whether a file has what is to be known of producers at `offset`; true as well when nothing is known of any. */
  hasSnapshotAt(offset: Offset): boolean {
    return this.#producers.size === 0 || this.snapshots.offsets.includes(offset);
  }

  /** Whether a crash leaves what is to be known of producers at `offset`: nothing, or a snapshot that is on the disk. */
  isDurableAt(offset: Offset): boolean {
    return this.#producers.size === 0 || this.snapshots.isDurable(offset);
  }

  /** Writes a snapshot at `endOffset` unless there is one. Not synced here. Throws StorageError and leaves no part of one. */
  takeSnapshot(): void {
    if (this.snapshots.offsets.at(-1) !== this.endOffset) this.snapshots.write(this.endOffset, this.#producers);
  }

  /**
   * Starts over from the newest sound snapshot at or below `limit`, else from nothing at `firstOffset`, the first whose batches
   * are still in a file, wherever the log starts for readers. Damaged snapshots and those above `limit` are deleted.
   * `endOffset` says from where the log has to be replayed.
   */
  loadNewestSnapshot(limit: Offset, firstOffset: Offset, nowMs: number): void {
    this.#clear();
    this.snapshots.delete((offset) => offset > limit);
    for (;;) {
      const offset = this.snapshots.offsets.at(-1);
      this.endOffset = firstOffset;
      if (offset === undefined || offset < firstOffset) return;
      const entries = this.snapshots.read(offset);
      if (entries === null) {
        sometimes('log: damaged producer snapshot deleted');
        this.snapshots.delete((other) => other === offset);
        continue;
      }
      if (entries.length > 0) sometimes('log: producer snapshot loaded');
      this.#loadAt(offset, entries, nowMs);
      return;
    }
  }

  /** The same from the files of another state, which stay as they are. */
  readNewestSnapshot(snapshots: SnapshotFiles, { limit, firstOffset, nowMs }: SnapshotRange): void {
    this.endOffset = firstOffset;
    for (const offset of snapshots.offsets.filter((one) => one >= firstOffset && one <= limit).toReversed()) {
      const entries = snapshots.read(offset);
      if (entries === null) continue;
      this.#loadAt(offset, entries, nowMs);
      return;
    }
  }

  #loadAt(offset: Offset, entries: readonly ProducerEntry[], nowMs: number): void {
    const expirationMs = this.#options.expirationMs();
    this.#load(entries.filter((entry) => !isExpired(entry, nowMs, expirationMs)));
    this.endOffset = offset;
  }

  #load(entries: readonly ProducerEntry[]): void {
    for (const entry of entries) this.#producers.set(entry.producerId, entry);
    const open = entries.filter((entry) => entry.currentTxnFirstOffset >= 0);
    open.sort((a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset);
    for (const { producerId, currentTxnFirstOffset: firstOffset } of open) {
      this.#openTransactions.set(firstOffset, { producerId, firstOffset, lastOffset: -1 });
    }
  }

  /** Their transactions are over by then: each has its marker. */
  #forgetAll(): void {
    this.#producers.clear();
  }

  #clear(): void {
    this.#producers.clear();
    this.#openTransactions.clear();
    this.#unreplicated.clear();
  }

  /** Forgets the longest-silent producers without an open transaction: until `keep` are left, or a fixed share of them. */
  evictSilent(keep?: number): void {
    const idle = [...this.#producers.values()].filter((entry) => entry.currentTxnFirstOffset < 0);
    idle.sort((a, b) => a.lastTimestamp - b.lastTimestamp);
    const count = keep === undefined ? Math.ceil(idle.length * evictedShare) : Math.max(0, this.#producers.size - keep);
    for (const entry of idle.slice(0, count)) this.#producers.delete(entry.producerId);
  }
}

function isExpired(entry: ProducerEntry, nowMs: number, expirationMs: number): boolean {
  return entry.currentTxnFirstOffset < 0 && nowMs - entry.lastTimestamp >= expirationMs;
}

function describe(entry: ProducerEntry): ActiveProducer {
  return {
    producerId: entry.producerId,
    producerEpoch: entry.producerEpoch,
    lastSequence: lastSequenceOf(entry),
    lastTimestamp: entry.lastTimestamp,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnStartOffset: entry.currentTxnFirstOffset,
  };
}

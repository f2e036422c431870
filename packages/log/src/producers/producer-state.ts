/**
 * A partition's producer state: its producers, open transactions and snapshots (Kafka's ProducerStateManager).
 *
 * It is updated by leader appends, replication and log replay. A snapshot is written without a sync at each roll and on close.
 * Its CRC detects a torn write, and it can always be rebuilt from the log (B5).
 */

import { assert, NumberMap, type Offset, sometimes } from '@jackdaw/base';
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
  type Rejection,
} from './producer-append.ts';
import { emptyProducerEntry, findDuplicate, lastSequenceOf, type ProducerBatch, type ProducerEntry } from './producer-entry.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { UnreplicatedTransactions } from './unreplicated-transactions.ts';
import { Verifications } from './verification.ts';

/** The maximum number of producers per partition. Beyond it, the least recently active ones are evicted. */
export const maxProducersPerLog = 100_000;
/** The fraction of producers evicted at once when the limit is reached, which amortizes the cost of sorting them. */
const evictedFraction = 0.05;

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
}

export class ProducerState {
  /** True if the replay skipped a damaged batch. No snapshot is taken, so that the next startup meets the damage again. */
  isIncomplete = false;
  /** The pending verifications of transactions that are about to write to this partition. */
  verifications = new Verifications();
  readonly snapshots: SnapshotFiles;
  readonly #options: ProducerStateOptions;
  readonly #producers = new NumberMap<ProducerEntry>();
  /** The open transactions, keyed by first offset, in ascending order. */
  readonly #openTransactions = new Map<Offset, Transaction>();
  #unreplicated = new UnreplicatedTransactions();
  /** The state covers every record below this offset. */
  endOffset: Offset = 0;

  constructor(options: ProducerStateOptions) {
    this.#options = options;
    this.snapshots = new SnapshotFiles(options.directory);
  }

  get producerCount(): number {
    return this.#producers.size;
  }

  openTransactions(): Iterable<{ readonly producerId: number }> {
    return this.#openTransactions.values();
  }

  /** Returns the previously appended batch with the same producer id, epoch and sequence range, if any (C1). */
  duplicateOf(bytes: Uint8Array, position: number): ProducerBatch | undefined {
    const entry = this.#producers.get(batchProducerId(bytes, position));
    if (entry === undefined || isControlBatch(bytes, position)) return undefined;
    const firstSequence = batchBaseSequence(bytes, position);
    const lastSequence = incrementSequence(firstSequence, batchLastOffsetDelta(bytes, position));
    return findDuplicate(entry, { producerEpoch: batchProducerEpoch(bytes, position), firstSequence, lastSequence });
  }

  /** Validates a batch and adds it to `updates`, or returns the error. The state does not change until `commit`. */
  check(
    updates: ProducerUpdates,
    batch: { bytes: Uint8Array; position: number },
    context: ProducerCheckContext,
  ): Rejection | null {
    const producerId = batchProducerId(batch.bytes, batch.position);
    let update = updates.get(producerId);
    if (update === undefined) {
      update = beginProducerUpdate(this.#producers.get(producerId) ?? emptyProducerEntry(producerId));
      updates.add(update);
    }
    return checkBatch(update, batch, context);
  }

  /**
   * Applies `updates` after a successful write. `endOffset` is the new log end. Returns the completed transactions in marker
   * order.
   */
  commit(updates: ProducerUpdates, endOffset: Offset): readonly CompletedTransaction[] {
    let started = noneStarted;
    let completed = noneCompleted;
    for (let update = updates.first; update !== null; update = update.next) {
      const { producerId } = update.after;
      if (update.resetsAllProducers) this.#forgetAll();
      else this.#producers.set(producerId, update.after);
      if (this.verifications.size > 0) this.verifications.end(producerId);
      const { startedTransactions, completedTransactions } = update;
      if (startedTransactions.length > 0) {
        started = [...started, ...startedTransactions.map((firstOffset) => ({ producerId, firstOffset }))];
      }
      if (completedTransactions.length > 0) completed = [...completed, ...completedTransactions];
    }
    // A follower that is catching up appends batches from many producers at once.
    if (started.length > 1) started = started.toSorted((a, b) => a.firstOffset - b.firstOffset);
    if (completed.length > 1) completed = completed.toSorted((a, b) => a.lastOffset - b.lastOffset);
    for (const transaction of started) this.#openTransactions.set(transaction.firstOffset, transaction);
    this.endOffset = endOffset;
    if (this.#producers.size > (this.#options.maxProducers ?? maxProducersPerLog)) this.evictIdle();
    return completed;
  }

  /**
   * Closes a transaction whose marker has been appended. Returns the last stable offset after that marker, for the transaction
   * index. Later transactions may already be open.
   */
  completeTransaction(completed: CompletedTransaction): Offset {
    const wasOpen = this.#openTransactions.delete(completed.firstOffset);
    assert(wasOpen, 'a transaction ends that never began', completed.firstOffset);
    this.#unreplicated.add(completed.firstOffset, completed.lastOffset);
    const oldest = this.#openTransactions.keys().next().value ?? Number.POSITIVE_INFINITY;
    return Math.min(oldest, completed.lastOffset + 1);
  }

  /** Applies a batch that is already in the log, during recovery. Returns the transactions that it completes. */
  replayBatch(bytes: Uint8Array, position: number): readonly CompletedTransaction[] {
    const endOffset = batchLastOffset(bytes, position) + 1;
    if (batchProducerId(bytes, position) < 0) {
      this.endOffset = endOffset;
      return [];
    }
    const updates = new ProducerUpdates();
    try {
      // Ignore validation errors, because the batch is already in the log.
      this.check(updates, { bytes, position }, replay);
    } catch (error) {
      if (!(error instanceof CorruptRecordError)) throw error;
      // Skip an unreadable marker rather than fail startup.
      updates.clear();
    }
    return this.commit(updates, endOffset);
  }

  /**
   * Returns the first offset of the oldest transaction that is open or whose marker is not yet replicated, or null if there is
   * none.
   */
  firstUnstableOffset(highWatermark: Offset): Offset | null {
    // Fast path: this runs for every partition of every fetch, and usually there are no transactions.
    if (this.#openTransactions.size === 0 && this.#unreplicated.size === 0) return null;
    const firstOpen = this.#openTransactions.keys().next().value ?? Number.POSITIVE_INFINITY;
    const first = Math.min(firstOpen, this.#unreplicated.firstOffset(highWatermark));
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

  /** Returns the last offsets of all batches retained for duplicate detection. */
  retainedBatchOffsets(): Set<Offset> {
    const offsets = new Set<Offset>();
    for (const { batches } of this.#producers.values()) for (const { lastOffset } of batches) offsets.add(lastOffset);
    return offsets;
  }

  /** Whether a marker is the only evidence of the producer's current epoch, and is therefore needed to rebuild its state (C3). */
  isKnownByMarkerOnly(producerId: number, producerEpoch: number): boolean {
    const entry = this.#producers.get(producerId);
    return entry !== undefined && entry.batches.length === 0 && entry.producerEpoch === producerEpoch;
  }

  /** Removes the producers that have been idle for the expiration time and have no open transaction. */
  removeExpired(nowMs: number): void {
    for (const entry of this.#producers.values()) {
      if (isExpired(entry, nowMs, this.#options.expirationMs())) this.#producers.delete(entry.producerId);
    }
  }

  /**
   * Resets the state to `offset`, loading another replica's `snapshot` if given, and deletes the old snapshots. The new
   * snapshot is synced before returning, unless the disk is full, in which case a crash loses it. Throws StorageError.
   */
  resetAt(offset: Offset, snapshot: Uint8Array | null): void {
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

  /** Returns an empty scratch state for the same log. The caller must not let it modify the snapshot files. */
  emptyCopy(): ProducerState {
    return new ProducerState(this.#options);
  }

  /** Takes over the in-memory state of another log with the same records. Snapshot files are not transferred. */
  adopt(other: ProducerState): void {
    this.#clear();
    for (const [producerId, entry] of other.#producers) this.#producers.set(producerId, entry);
    for (const [offset, transaction] of other.#openTransactions) this.#openTransactions.set(offset, transaction);
    this.#unreplicated = other.#unreplicated;
    this.endOffset = other.endOffset;
    this.isIncomplete = other.isIncomplete;
    this.verifications = other.verifications;
  }

  /** Encodes the current state as a snapshot. */
  encoded(): Uint8Array {
    return encodeProducerSnapshot(this.#producers.values());
  }

  // Snapshots ---------------------------------------------------------------------------------------------------

  /** Whether there is a snapshot at `offset`. Also true if there are no producers, since none is needed then. */
  hasSnapshotAt(offset: Offset): boolean {
    return this.#producers.size === 0 || this.snapshots.offsets.includes(offset);
  }

  /** Whether the snapshot at `offset` is durable. Also true if there are no producers. */
  isDurableAt(offset: Offset): boolean {
    return this.#producers.size === 0 || this.snapshots.isDurable(offset);
  }

  /**
   * Writes a snapshot at `endOffset` unless one exists, without syncing. On failure, removes the file and throws StorageError.
   */
  takeSnapshot(): void {
    if (this.isIncomplete) return;
    if (this.snapshots.offsets.at(-1) !== this.endOffset) this.snapshots.write(this.endOffset, this.#producers);
  }

  /**
   * Reloads the state from the latest valid snapshot at or below `limit`. If there is none, starts empty at `firstOffset`, the
   * first segment's base offset. Deletes corrupt snapshots and those above `limit`. The caller must replay the log from
   * `endOffset`.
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

  /** Like `loadNewestSnapshot`, but reads another state's snapshot files and never deletes them. */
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
      this.#openTransactions.set(firstOffset, { producerId, firstOffset });
    }
  }

  /** Removes all producers. Their transactions must already have been ended by markers. */
  #forgetAll(): void {
    this.#producers.clear();
  }

  #clear(): void {
    this.isIncomplete = false;
    this.#producers.clear();
    this.#openTransactions.clear();
    this.#unreplicated = new UnreplicatedTransactions();
  }

  /**
   * Evicts the least recently active producers that have no open transaction, until `keep` remain or, by default, a fixed
   * fraction.
   */
  evictIdle(keep?: number): void {
    const idle = [...this.#producers.values()].filter((entry) => entry.currentTxnFirstOffset < 0);
    idle.sort((a, b) => a.lastTimestamp - b.lastTimestamp);
    const count = keep === undefined ? Math.ceil(idle.length * evictedFraction) : Math.max(0, this.#producers.size - keep);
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

/**
 * A partition's producer state: its producers, open transactions and snapshots (Kafka's ProducerStateManager).
 *
 * It is updated by leader appends, replication and log replay. A snapshot is written without a sync at each roll and on close.
 * Its CRC detects a torn write, and it can always be rebuilt from the log (B5).
 */

import { assert, YoungMap, type Clock, noOwner, type Offset, sometimes } from '@jackdaw/base';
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
  checkBatch,
  type CompletedTransaction,
  type ProducerCheckContext,
  type ProducerUpdate,
  ProducerUpdates,
  type Rejection,
} from './producer-append.ts';
import type { ProducerBatch } from './producer-entry.ts';
import { RecentAppends } from './recent-appends.ts';
import { bytesPerTransaction, type ProducerMemory } from './producer-memory.ts';
import { encodeProducerSnapshot, readProducerSnapshot, snapshotSizeOf, sourceOf } from './producer-snapshot.ts';
import { emptyBatch, noRow, ProducerTable } from './producer-table.ts';
import { SnapshotFiles } from './snapshot-files.ts';
import { UnreplicatedTransactions } from './unreplicated-transactions.ts';
import { Verifications } from './verification.ts';

/** The number of rows that one step of `expireInSteps` examines. */
const rowsPerStep = 8_192;
/** While memory is short, a table that has grown by this fraction is checked for expired producers. */
const growthBetweenExpiries = 1 / 8;
/** A temporary state, used for a replay, has no memory accounting. It is considered short of memory above this many producers. */
const maxScratchProducers = 100_000;

/** Reused by all replays, which are synchronous. */
const replayUpdates = new ProducerUpdates();
const replay: ProducerCheckContext = { origin: 'replication', transactionVersion: 0, verification: undefined };

const noneStarted: readonly Omit<Transaction, 'ownerId'>[] = [];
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
  clock: Clock;
  /** Null if the state is not counted. */
  memory: ProducerMemory | null;
}

interface SnapshotRange {
  limit: Offset;
  firstOffset: Offset;
  nowMs: number;
}

interface Transaction {
  producerId: number;
  firstOffset: Offset;
  ownerId: number;
}

export class ProducerState {
  /**
   * True if the log replay that built this state skipped a damaged batch. No snapshot is then taken, so that the next startup
   * replays the log and detects the damage again.
   */
  isIncomplete = false;
  /** The pending verifications of transactions that are about to write to this partition. */
  verifications: Verifications;
  readonly snapshots: SnapshotFiles;
  readonly recentAppends: RecentAppends;
  readonly #options: ProducerStateOptions;
  #memory: ProducerMemory | null;
  #producers: ProducerTable;
  /** The number of producers at which `commit` next considers removing the expired ones. */
  #nextExpiryCount = 0;
  /** The open transactions, keyed by first offset, in ascending order. */
  #openTransactions = new YoungMap<Offset, Transaction>();
  #unreplicated = new UnreplicatedTransactions();
  /** The state covers every record below this offset. */
  endOffset: Offset = 0;
  /** The number of producers' batches that a replay from the latest snapshot would apply. */
  batchesSinceSnapshot = 0;

  constructor(options: ProducerStateOptions) {
    this.#options = options;
    this.#memory = options.memory;
    this.#producers = new ProducerTable(options.memory);
    this.verifications = new Verifications(options.memory);
    this.snapshots = new SnapshotFiles(options.directory);
    this.recentAppends = new RecentAppends(options.expirationMs);
  }

  get producerCount(): number {
    return this.#producers.size;
  }

  hasProducer(producerId: number): boolean {
    return this.#producers.find(producerId) !== noRow;
  }

  /** Returns the previously appended batch with the same producer id, epoch and sequence range, if any (C1). */
  duplicateOf(bytes: Uint8Array, position: number): ProducerBatch | undefined {
    const table = this.#producers;
    const row = table.find(batchProducerId(bytes, position));
    if (row === noRow || isControlBatch(bytes, position)) return undefined;
    if (table.producerEpochOf(row) !== batchProducerEpoch(bytes, position)) return undefined;
    const offsetDelta = batchLastOffsetDelta(bytes, position);
    const index = table.findBatch(row, incrementSequence(batchBaseSequence(bytes, position), offsetDelta), offsetDelta);
    return index < 0 ? undefined : table.readBatch(row, index, emptyBatch());
  }

  /** Validates a batch and adds it to `updates`, or returns the error. The state does not change until `commit`. */
  check(
    updates: ProducerUpdates,
    batch: { bytes: Uint8Array; position: number },
    context: ProducerCheckContext,
  ): Rejection | null {
    this.batchesSinceSnapshot++;
    return checkBatch(updates.of(batchProducerId(batch.bytes, batch.position), this.#producers), batch, context);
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
      else if (this.#isWorthKeeping(update)) this.#producers.set(update.after, updates.owner);
      const last = update.after.batches.at(-1);
      if (last !== undefined) {
        const nowMs = this.#options.clock.wallMs();
        this.recentAppends.onAppend(last.lastOffset, update.after.lastTimestamp, nowMs, updates.owner !== noOwner);
      }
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
    for (const { producerId, firstOffset } of started) this.#openTransaction(producerId, firstOffset, updates.owner);
    this.endOffset = endOffset;
    if (this.#producers.size > this.#nextExpiryCount && updates.owner === noOwner) this.#expireIfShortOfMemory();
    return completed;
  }

  /**
   * Whether to store the producer's updated entry. When memory is exhausted, a producer that is known only from a transaction
   * marker is not stored.
   *
   * Markers cannot be rejected, and a transaction can add any number of partitions without writing to them, so these entries are
   * unbounded. Dropping one is safe: it has no batches for duplicate detection, and the coordinator's verification also fences
   * older epochs (C7).
   */
  #isWorthKeeping({ wasKnown, after }: ProducerUpdate): boolean {
    return wasKnown || after.batches.length > 0 || this.#memory?.isExhausted !== true;
  }

  /**
   * Removes expired producers early if memory is short. A replay, or a follower that is catching up, can add a week's worth of
   * producers before the next periodic expiry.
   */
  #expireIfShortOfMemory(): void {
    const isShort = this.#memory === null ? this.#producers.size > maxScratchProducers : this.#memory.ledger.free < 0;
    if (isShort) this.#removeExpiredRows(0, this.#producers.size, this.#options.clock.wallMs(), Infinity);
    this.#scheduleExpiry();
  }

  #scheduleExpiry(): void {
    this.#nextExpiryCount = Math.ceil(this.#producers.size * (1 + growthBetweenExpiries));
  }

  #openTransaction(producerId: number, firstOffset: Offset, owner: string): void {
    this.#closeTransaction(firstOffset);
    const ownerId = this.#memory?.charge(owner, bytesPerTransaction) ?? 0;
    this.#openTransactions.set(firstOffset, { producerId, firstOffset, ownerId });
  }

  /** Returns whether the transaction was open. */
  #closeTransaction(firstOffset: Offset): boolean {
    const transaction = this.#openTransactions.get(firstOffset);
    if (transaction !== undefined) this.#memory?.release(transaction.ownerId, bytesPerTransaction);
    return this.#openTransactions.delete(firstOffset);
  }

  /**
   * Closes a transaction whose marker has been appended. Returns the last stable offset after that marker, for the transaction
   * index. Later transactions may already be open.
   */
  completeTransaction(completed: CompletedTransaction): Offset {
    const wasOpen = this.#closeTransaction(completed.firstOffset);
    assert(wasOpen, 'a transaction ends that never began', completed.firstOffset);
    this.#unreplicated.add(completed.firstOffset, completed.lastOffset);
    const [oldest = Number.POSITIVE_INFINITY] = this.#openTransactions.keys();
    return Math.min(oldest, completed.lastOffset + 1);
  }

  /** Applies a batch that is already in the log, during recovery. Returns the transactions that it completes. */
  replayBatch(bytes: Uint8Array, position: number): readonly CompletedTransaction[] {
    const endOffset = batchLastOffset(bytes, position) + 1;
    if (batchProducerId(bytes, position) < 0) {
      this.endOffset = endOffset;
      return [];
    }
    const updates = replayUpdates;
    updates.clear();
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
    const [firstOpen = Number.POSITIVE_INFINITY] = this.#openTransactions.keys();
    const first = Math.min(firstOpen, this.#unreplicated.firstOffset(highWatermark));
    return first === Number.POSITIVE_INFINITY ? null : first;
  }

  /** True when the producer has a transaction open on this partition under this epoch. */
  hasOpenTransaction(producerId: number, producerEpoch: number): boolean {
    const table = this.#producers;
    const row = table.find(producerId);
    return row !== noRow && table.txnFirstOffsetOf(row) >= 0 && table.producerEpochOf(row) === producerEpoch;
  }

  activeProducer(producerId: number): ActiveProducer | undefined {
    const row = this.#producers.find(producerId);
    return row === noRow ? undefined : describe(this.#producers, row);
  }

  activeProducers(): ActiveProducer[] {
    return Array.from({ length: this.#producers.size }, (_none, row) => describe(this.#producers, row));
  }

  /** Returns a copy of the ids, for a caller that yields while it describes the producers. */
  producerIds(): Float64Array {
    const ids = new Float64Array(this.#producers.size);
    for (let row = 0; row < ids.length; row++) ids[row] = this.#producers.producerIdOf(row);
    return ids;
  }

  /** Returns the producers that have an open transaction, the oldest transaction first. */
  transactionalProducers(): ActiveProducer[] {
    return [...this.#openTransactions.values()].flatMap(({ producerId, firstOffset }) => {
      const producer = this.activeProducer(producerId);
      return producer?.currentTxnStartOffset === firstOffset ? [producer] : [];
    });
  }

  /** Whether the producer's batch that ends at this offset is retained for duplicate detection. */
  isRetained(producerId: number, lastOffset: Offset): boolean {
    const table = this.#producers;
    const row = table.find(producerId);
    if (row === noRow) return false;
    const batch = emptyBatch();
    for (let index = 0; index < table.batchCountOf(row); index++) {
      if (table.readBatch(row, index, batch).lastOffset === lastOffset) return true;
    }
    return false;
  }

  /** Whether a marker is the only evidence of the producer's current epoch, and is therefore needed to rebuild its state (C3). */
  isKnownByMarkerOnly(producerId: number, producerEpoch: number): boolean {
    const table = this.#producers;
    const row = table.find(producerId);
    return row !== noRow && table.batchCountOf(row) === 0 && table.producerEpochOf(row) === producerEpoch;
  }

  /** Removes the producers that have been idle for the expiration time and have no open transaction, and idle verifications. */
  removeExpired(nowMs: number): void {
    this.#removeExpiredRows(0, this.#producers.size, nowMs);
    if (this.verifications.size > 0) this.verifications.removeIdle(this.#options.clock.monotonicMs());
  }

  /** Removes the expired producers of a large table in short steps. The state may change between them. */
  *expireInSteps(nowMs: number): Generator<void, void> {
    for (let end = this.#producers.size; end > rowsPerStep; end = Math.min(end - rowsPerStep, this.#producers.size)) {
      this.#removeExpiredRows(end - rowsPerStep, end, nowMs);
      yield;
    }
  }

  #removeExpiredRows(start: number, end: number, nowMs: number, heldFrom = this.recentAppends.heldFrom(nowMs)): void {
    const table = this.#producers;
    const expirationMs = this.#options.expirationMs();
    const last = emptyBatch();
    for (let row = end - 1; row >= start; row--) {
      if (nowMs - table.lastTimestampOf(row) < expirationMs || table.txnFirstOffsetOf(row) >= 0) continue;
      const batchCount = table.batchCountOf(row);
      if (batchCount === 0 || table.readBatch(row, batchCount - 1, last).lastOffset < heldFrom) table.remove(row);
    }
    this.#scheduleExpiry();
  }

  /**
   * Resets the state to `offset`, loading another replica's `snapshot` if given, and deletes the old snapshots. The new
   * snapshot is synced before returning, unless the disk is full, in which case a crash loses it. Throws StorageError.
   */
  resetAt(offset: Offset, snapshot: Uint8Array | null): void {
    this.#clear();
    this.snapshots.delete(() => true);
    this.endOffset = offset;
    if (snapshot === null || !readProducerSnapshot(sourceOf(snapshot), this.#producers) || this.#producers.size === 0) return;
    sometimes('log: producers taken over from another replica');
    this.#openLoadedTransactions();
    try {
      this.takeSnapshot();
      this.snapshots.syncNow(offset);
    } catch (error) {
      if (!(error instanceof StorageError) || error.kind !== 'noSpace') throw error;
    }
  }

  /** Returns an empty scratch state for the same log. The caller must not let it modify the snapshot files. */
  emptyCopy(): ProducerState {
    return new ProducerState({ ...this.#options, memory: null });
  }

  /**
   * Takes over the in-memory producer state of another log that has the same records and is about to be released. Snapshot files
   * are not moved.
   */
  adopt(other: ProducerState): void {
    [this.#producers, other.#producers] = [other.#producers, this.#producers];
    [this.#openTransactions, other.#openTransactions] = [other.#openTransactions, this.#openTransactions];
    [this.verifications, other.verifications] = [other.verifications, this.verifications];
    this.#unreplicated = other.#unreplicated;
    this.endOffset = other.endOffset;
    this.isIncomplete = other.isIncomplete;
  }

  /** Stops charging the state's memory, because the log has been closed. */
  release(): void {
    this.#producers.release();
    this.verifications.release();
    for (const { ownerId } of this.#openTransactions.values()) this.#memory?.release(ownerId, bytesPerTransaction);
    this.#memory = null;
  }

  /** Encodes the current state as a snapshot. */
  encoded(withOlderBatches = true): Uint8Array {
    return encodeProducerSnapshot(this.#producers, withOlderBatches);
  }

  encodedSize(withOlderBatches: boolean): number {
    return snapshotSizeOf(this.#producers, withOlderBatches);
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
    this.batchesSinceSnapshot = 0;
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
      if (!this.snapshots.read(offset, this.#producers)) {
        sometimes('log: damaged producer snapshot deleted');
        this.snapshots.delete((other) => other === offset);
        continue;
      }
      if (this.#producers.size > 0) sometimes('log: producer snapshot loaded');
      this.#onLoaded(offset, nowMs);
      return;
    }
  }

  /** Like `loadNewestSnapshot`, but reads another state's snapshot files and never deletes them. */
  readNewestSnapshot(snapshots: SnapshotFiles, { limit, firstOffset, nowMs }: SnapshotRange): void {
    this.endOffset = firstOffset;
    for (const offset of snapshots.offsets.filter((one) => one >= firstOffset && one <= limit).toReversed()) {
      if (!snapshots.read(offset, this.#producers)) continue;
      this.#onLoaded(offset, nowMs);
      return;
    }
  }

  #onLoaded(offset: Offset, nowMs: number): void {
    this.#removeExpiredRows(0, this.#producers.size, nowMs);
    this.#openLoadedTransactions();
    this.endOffset = offset;
  }

  #openLoadedTransactions(): void {
    const table = this.#producers;
    const rows: number[] = [];
    for (let row = 0; row < table.size; row++) if (table.txnFirstOffsetOf(row) >= 0) rows.push(row);
    rows.sort((a, b) => table.txnFirstOffsetOf(a) - table.txnFirstOffsetOf(b));
    for (const row of rows) this.#openTransaction(table.producerIdOf(row), table.txnFirstOffsetOf(row), noOwner);
  }

  /** Removes all producers. Their transactions must already have been ended by markers. */
  #forgetAll(): void {
    this.#producers.clear();
  }

  #clear(): void {
    this.isIncomplete = false;
    this.#producers.clear();
    for (const firstOffset of this.#openTransactions.keys()) this.#closeTransaction(firstOffset);
    this.#unreplicated = new UnreplicatedTransactions();
    this.#nextExpiryCount = 0;
    this.batchesSinceSnapshot = 0;
  }
}

function describe(table: ProducerTable, row: number): ActiveProducer {
  const count = table.batchCountOf(row);
  return {
    producerId: table.producerIdOf(row),
    producerEpoch: table.producerEpochOf(row),
    lastSequence: count === 0 ? -1 : table.readBatch(row, count - 1, emptyBatch()).lastSequence,
    lastTimestamp: table.lastTimestampOf(row),
    coordinatorEpoch: table.coordinatorEpochOf(row),
    currentTxnStartOffset: table.txnFirstOffsetOf(row),
  };
}

/**
 * The transaction coordinator for one partition of `__transaction_state`. It dispatches each request to the module that
 * implements it.
 *
 * Like `GroupShard`, it goes from loading to active to resigned, once. Every decision is committed before it is revealed. The
 * broker delivers markers to the partition leaders through `sendMarkers`.
 */
import { assert, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { AppendQueue } from '../append-queue.ts';
import { type Deadline, Deadlines } from '../deadlines.ts';
import { retryAppendMs, settleWaitMs } from '../limits.ts';
import type { Reply } from '../shard-api.ts';
import type { CoordinatorRecord, Now } from '../types.ts';
import { addPartitions, type AddPartitions } from './add-partitions.ts';
import {
  describeTransaction,
  listTransactions,
  transactionError,
  type DescribedTransaction,
  type ListedTransaction,
  type TransactionFilter,
} from './describe-transactions.ts';
import { abortAndFence, endTransaction, type EndedTransaction, type EndTransaction } from './end-transaction.ts';
import { expireIds } from './expire-ids.ts';
import { initProducerId, type InitializedProducer, type InitProducerIdOfTransaction } from './init-producer-id.ts';
import { retireProducer } from './retire-producers.ts';
import { decodeTransaction, transactionRecord } from './transaction-records.ts';
import { complete, createEntry, enter, isFree, type TransactionEntry, type TransactionsState } from './transaction-state.ts';
import { isEnding, isRetired } from './transitions.ts';
import type { TransactionCounts, TransactionShardOptions, TransactionStatus } from './types.ts';

type Phase = 'loading' | 'active' | 'resigned';

const idBytes = 1_000;
const topicBytes = 300;
const partitionBytes = 40;
/** A transaction up to this size is never rejected for lack of memory, so that running applications keep working. */
const smallTransactionBytes = 8_192;

export class TransactionShard {
  readonly #state: TransactionsState;
  readonly #expiry: Deadline;
  #phase: Phase = 'loading';
  /** The entries that have been replayed since the last loss, or null if the log has shown none. */
  #replayedSinceLoss: Set<TransactionEntry> | null = null;

  constructor({ append, ...options }: TransactionShardOptions) {
    const { config } = options;
    const deadlines = new Deadlines();
    const appends = new AppendQueue({ append, deadlines, timeoutMs: config.commitTimeoutMs });
    const onTimer = (entry: TransactionEntry): void => this.#onTimer(entry);
    const entries: TransactionsState['entries'] = new Map();
    this.#state = {
      ...options,
      entries,
      deadlines,
      appends,
      onTimer,
      wallMs: 0,
      trustedWallMs: 0,
      isActive: false,
      openPartitions: new Map(),
    };
    this.#expiry = deadlines.create(() => {
      expireIds(this.#state);
      this.#expiry.arm(config.idExpirationCheckIntervalMs);
    });
  }

  initProducerId(request: InitProducerIdOfTransaction, now: Now, reply: Reply<InitializedProducer>): void {
    const errorCode = this.#enter(now);
    if (errorCode === ErrorCode.NONE) initProducerId(this.#state, { request, reply, untilMs: this.#untilMs() });
    else reply({ errorCode, producerId: -1, producerEpoch: -1 });
  }

  /** The reply has an error code for each partition, in the order of the request. */
  addPartitions(request: AddPartitions, now: Now, reply: Reply<readonly ErrorCode[]>): void {
    const errorCode = this.#enter(now);
    if (errorCode === ErrorCode.NONE) addPartitions(this.#state, { request, reply, untilMs: this.#untilMs() });
    else reply(request.partitions.map(() => errorCode));
  }

  endTransaction(request: EndTransaction, now: Now, reply: Reply<EndedTransaction>): void {
    const errorCode = this.#enter(now);
    if (errorCode === ErrorCode.NONE) endTransaction(this.#state, { request, reply, untilMs: this.#untilMs() });
    else reply({ errorCode, producerId: -1, producerEpoch: -1 });
  }

  /** Returns a transactional id's estimated memory in bytes, or 0 if the id is unknown. */
  sizeOf(transactionalId: string): number {
    const entry = this.#state.entries.get(transactionalId);
    if (entry === undefined) return 0;
    let bytes = idBytes + 2 * transactionalId.length;
    for (const { size } of entry.value?.partitions.values() ?? []) bytes += topicBytes + partitionBytes * size;
    return bytes;
  }

  *sizes(): Generator<readonly [transactionalId: string, bytes: number]> {
    for (const id of this.#state.entries.keys()) yield [id, this.sizeOf(id)];
  }

  /** Estimates the bytes that a request adds by creating the id or by adding `partitions` partitions to its transaction. */
  growthOf(transactionalId: string, partitions: number): number {
    if (this.#phase !== 'active') return 0;
    const entry = this.#state.entries.get(transactionalId);
    if (entry === undefined) return idBytes + 2 * transactionalId.length;
    const isSmall = this.sizeOf(transactionalId) + partitions * partitionBytes <= smallTransactionBytes;
    return isSmall ? 0 : partitions * partitionBytes;
  }

  describe(transactionalId: string, now: Now): DescribedTransaction {
    const errorCode = this.#enter(now);
    return errorCode === ErrorCode.NONE
      ? describeTransaction(this.#state, transactionalId)
      : transactionError(transactionalId, errorCode);
  }

  /** Lists transactions. Returns none if the partition has moved, because its new coordinator lists them. */
  list(filter: TransactionFilter, now: Now): { errorCode: ErrorCode; transactions: ListedTransaction[] } {
    const errorCode = this.#enter(now);
    if (errorCode === ErrorCode.NOT_COORDINATOR) return { errorCode: ErrorCode.NONE, transactions: [] };
    return { errorCode, transactions: errorCode === ErrorCode.NONE ? listTransactions(this.#state, filter) : [] };
  }

  tick(now: Now): void {
    if (this.#enter(now) === ErrorCode.NONE) this.#state.deadlines.runDue();
  }

  /** Advances the shard's clock. Call this before delivering the result of an append, an id allocation or a marker write. */
  passTime(now: Now): void {
    if (this.#phase === 'active') this.#enter(now);
  }

  nextDeadlineMs(): number {
    return this.#phase === 'active' ? this.#state.deadlines.nextMonotonicMs() : Number.POSITIVE_INFINITY;
  }

  replay(key: Uint8Array, value: Uint8Array | null): void {
    assert(this.#phase === 'loading', 'records are replayed before the shard is loaded');
    const record = decodeTransaction(key, value);
    if (record.kind === 'unknown') {
      this.#state.onEvent({ kind: 'transaction-record-skipped', recordType: record.recordType });
      return;
    }
    const { transactionalId } = record;
    if (record.value === null) {
      this.#state.entries.delete(transactionalId);
      return;
    }
    const entry = this.#state.entries.get(transactionalId) ?? createEntry(this.#state, transactionalId);
    entry.value = record.value;
    this.#replayedSinceLoss?.add(entry);
  }

  /** Called where the log has lost records. Each record holds an id's whole state, so only a later one makes up for that. */
  replayLoss(): void {
    assert(this.#phase === 'loading', 'records are replayed before the shard is loaded');
    this.#replayedSinceLoss = new Set();
  }

  /** Activates the shard, and resumes transactions that were decided but not completed (C10). */
  onLoaded(now: Now): void {
    assert(this.#phase === 'loading', 'a shard is loaded once');
    this.#phase = 'active';
    this.#state.isActive = true;
    this.#enter(now);
    this.#expiry.arm(this.#state.config.idExpirationCheckIntervalMs);
    this.#markStaleEntries();
    for (const entry of [...this.#state.entries.values()]) {
      if (entry.value !== null && isEnding(entry.value)) sometimes('transactions: decision carried out by another coordinator');
      enter(this.#state, entry, null);
    }
  }

  #markStaleEntries(): void {
    const current = this.#replayedSinceLoss;
    if (current === null) return;
    this.#replayedSinceLoss = null;
    let staleIds = 0;
    for (const entry of this.#state.entries.values()) {
      entry.isStale = entry.value !== null && !current.has(entry) && !isRetired(entry.value);
      if (entry.isStale) staleIds++;
    }
    // A loss that later records follow has been reported before, unless it still affects an id.
    if (staleIds === 0 && current.size > 0) return;
    this.#state.openPartitions = this.#state.findOpenPartitions();
    this.#state.onEvent({ kind: 'transaction-state-lost', staleIds });
  }

  onResigned(): void {
    if (this.#phase === 'resigned') return;
    this.#phase = 'resigned';
    this.#state.isActive = false;
    this.#state.appends.close(ErrorCode.NOT_COORDINATOR);
    for (const { waiting } of this.#state.entries.values()) for (const { giveUp } of waiting) giveUp(ErrorCode.NOT_COORDINATOR);
    this.#state.entries.clear();
  }

  /** Returns a record for every transactional id, including uncommitted changes. */
  snapshotRecords(): CoordinatorRecord[] {
    assert(this.#phase === 'active', 'a snapshot needs the whole state');
    const version = this.#state.transactionVersion();
    const records: CoordinatorRecord[] = [];
    for (const { transactionalId, value, pending, isForgotten } of this.#state.entries.values()) {
      const latest = pending ?? value;
      if (latest !== null && !isForgotten) records.push(transactionRecord(transactionalId, latest, version));
    }
    return records;
  }

  get canSnapshot(): boolean {
    // A snapshot would replace the evidence of a loss with records that look current.
    for (const { isStale } of this.#state.entries.values()) if (isStale) return false;
    return !this.#state.appends.hasFailedAppends;
  }

  /** False while the shard is loading and after it has resigned. */
  get isActive(): boolean {
    return this.#phase === 'active';
  }

  counts(): TransactionCounts {
    const idsByStatus = new Map<TransactionStatus, number>();
    let appendRetries = 0;
    for (const { value, timer } of this.#state.entries.values()) {
      if (value === null) continue;
      idsByStatus.set(value.status, (idsByStatus.get(value.status) ?? 0) + 1);
      if (isEnding(value) && timer.isArmed()) appendRetries++;
    }
    return { ids: this.#state.entries.size, idsByStatus, pendingAppends: this.#state.appends.size, appendRetries };
  }

  #untilMs(): number {
    return this.#state.deadlines.nowMs + settleWaitMs;
  }

  /** Aborts a timed-out transaction, retires a stale producer id, or retries a failed append. */
  #onTimer(entry: TransactionEntry): void {
    const { value } = entry;
    if (value === null) return;
    if (entry.isStale && entry.pending === null) return retireProducer(this.#state, entry);
    if (!isFree(entry)) return entry.timer.arm(retryAppendMs);
    if (value.status !== 'Ongoing') return complete(this.#state, entry);
    const { transactionalId } = entry;
    const { producerId, timeoutMs } = value;
    abortAndFence(this.#state, entry, {
      mayRecover: false,
      onDone: (errorCode) => {
        if (errorCode === ErrorCode.NONE) {
          sometimes('transactions: aborted because it is too old');
          this.#state.onEvent({ kind: 'transaction-timed-out', transactionalId, producerId, timeoutMs });
        } else if (this.#state.isActive && entry.value?.status === 'Ongoing') entry.timer.arm(retryAppendMs);
      },
    });
  }

  /** Updates the clocks at the start of every call. Returns NONE if the shard is active, otherwise the error to return. */
  #enter(now: Now): ErrorCode {
    if (this.#phase === 'loading') return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    this.#state.wallMs = now.wallMs;
    this.#state.trustedWallMs = now.trustedWallMs;
    this.#state.deadlines.advanceTo(now.nowMs);
    return this.#phase === 'active' ? ErrorCode.NONE : ErrorCode.NOT_COORDINATOR;
  }
}

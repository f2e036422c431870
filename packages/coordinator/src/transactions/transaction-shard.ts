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
import { BackgroundTasks, type Task } from '../background-tasks.ts';
import { type Deadline, Deadlines } from '../deadlines.ts';
import { retryAppendMs, settleIntervalMs, settleWaitMs } from '../limits.ts';
import type { Reply } from '../shard-api.ts';
import { ShardMemory } from '../state-memory.ts';
import type { CoordinatorRecord, Now, SnapshotPart } from '../types.ts';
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
import { complete, enter, type TransactionsState } from './transaction-state.ts';
import { isFree, TransactionTable, type TransactionEntry } from './transaction-table.ts';
import { isEnding } from './transitions.ts';
import type { TransactionCounts, TransactionShardOptions } from './types.ts';

type Phase = 'loading' | 'active' | 'resigned';

/** The maximum number of stale transactional ids that the background task retires at once, after the log has lost records. */
const maxConcurrentRetirements = 256;

export class TransactionShard {
  readonly #state: TransactionsState;
  readonly #expiry: Deadline;
  readonly #tasks = new BackgroundTasks();
  #phase: Phase = 'loading';
  #nextSettleMs = 0;
  /** The number of records replayed since the last point at which the log lost records. Null if it has lost none. */
  #recordsSinceLoss: number | null = null;

  constructor({ append, memory, ...options }: TransactionShardOptions) {
    const { config } = options;
    const deadlines = new Deadlines();
    const appends = new AppendQueue({ append, deadlines, timeoutMs: config.commitTimeoutMs });
    const entries = new TransactionTable(new ShardMemory('transactions', memory ?? null), deadlines, (entry) =>
      this.#onTimer(entry),
    );
    this.#state = {
      ...options,
      entries,
      deadlines,
      appends,
      wallMs: 0,
      trustedWallMs: 0,
      isActive: false,
      openPartitions: new Map(),
    };
    this.#expiry = deadlines.create(() => {
      this.#tasks.start('expiry', expireIds(this.#state));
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

  describe(transactionalId: string, now: Now): DescribedTransaction {
    const errorCode = this.#enter(now);
    return errorCode === ErrorCode.NONE
      ? describeTransaction(this.#state, transactionalId)
      : transactionError(transactionalId, errorCode);
  }

  /** Lists transactions in parts. Returns none if the partition has moved, because its new coordinator lists them. */
  list(filter: TransactionFilter, now: Now): { errorCode: ErrorCode; parts: Iterable<ListedTransaction[]> } {
    const errorCode = this.#enter(now);
    if (errorCode === ErrorCode.NOT_COORDINATOR) return { errorCode: ErrorCode.NONE, parts: [] };
    return { errorCode, parts: errorCode === ErrorCode.NONE ? listTransactions(this.#state, filter) : [] };
  }

  tick(now: Now): void {
    if (this.#enter(now) !== ErrorCode.NONE) return;
    const { deadlines, entries } = this.#state;
    deadlines.runDue();
    if (entries.changedCount === 0 || deadlines.nowMs < this.#nextSettleMs) return;
    this.#nextSettleMs = deadlines.nowMs + settleIntervalMs;
    this.#tasks.start('settle', entries.settle());
  }

  get hasTasks(): boolean {
    return this.#tasks.size > 0;
  }

  /** Takes one step of each background task. Returns whether any can continue at once. */
  continueTasks(now: Now): boolean {
    return this.#enter(now) === ErrorCode.NONE && this.#tasks.step();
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
    this.#state.entries.load(transactionalId, record.value);
    if (this.#recordsSinceLoss !== null) this.#recordsSinceLoss++;
  }

  /**
   * Called during replay at a point where the log has lost records. All ids loaded so far become stale. An id stops being stale
   * if a later record for it is replayed, because each record holds the id's whole state.
   */
  replayLoss(): void {
    assert(this.#phase === 'loading', 'records are replayed before the shard is loaded');
    this.#state.entries.markLoss();
    this.#recordsSinceLoss = 0;
  }

  /** Activates the shard, and resumes transactions that were decided but not completed (C10). */
  onLoaded(now: Now): void {
    assert(this.#phase === 'loading', 'a shard is loaded once');
    this.#phase = 'active';
    this.#state.isActive = true;
    this.#enter(now);
    this.#expiry.arm(this.#state.config.idExpirationCheckIntervalMs);
    const hasStaleIds = this.#checkForLoss();
    for (const entry of [...this.#state.entries.activeEntries]) {
      if (entry.value !== null && isEnding(entry.value)) sometimes('transactions: decision carried out by another coordinator');
      enter(this.#state, entry, null);
    }
    if (hasStaleIds) this.#tasks.start('retire', this.#retireIdleIds());
  }

  /**
   * Emits an event if replay found that the log has lost records. Returns whether any transactional id is still stale as a
   * result.
   */
  #checkForLoss(): boolean {
    if (this.#recordsSinceLoss === null) return false;
    const { entries } = this.#state;
    let staleIds = 0;
    for (const transactionalId of entries.ids()) if (entries.isStale(transactionalId)) staleIds++;
    // If later records follow the loss, an earlier coordinator has already reported it. Report it again only if ids are still
    // stale.
    if (staleIds === 0 && this.#recordsSinceLoss > 0) return false;
    this.#state.openPartitions = this.#state.findOpenPartitions();
    this.#state.onEvent({ kind: 'transaction-state-lost', staleIds });
    return staleIds > 0;
  }

  /**
   * Starts the retirement of stale ids that are stored in compact form, by unpacking each into a full entry. A request for such
   * an id has the same effect.
   */
  *#retireIdleIds(): Task {
    const { entries } = this.#state;
    let retiring: TransactionEntry[] = [];
    for (const transactionalId of entries.ids()) {
      const entry = entries.isStale(transactionalId) ? entries.get(transactionalId) : undefined;
      if (entry !== undefined) retiring.push(entry);
      yield 1;
      while (retiring.length >= maxConcurrentRetirements) {
        yield 'wait';
        retiring = retiring.filter(({ isStale }) => isStale);
      }
    }
  }

  onResigned(): void {
    if (this.#phase === 'resigned') return;
    this.#phase = 'resigned';
    this.#state.isActive = false;
    this.#tasks.clear();
    this.#state.appends.close(ErrorCode.NOT_COORDINATOR);
    for (const { waiting } of this.#state.entries.activeEntries) {
      for (const { giveUp } of waiting) giveUp(ErrorCode.NOT_COORDINATOR);
    }
    this.#state.entries.clear();
  }

  /** Yields a record for every transactional id, including uncommitted changes, in parts of about `maxBytes`. */
  *snapshotParts(maxBytes: number): Generator<SnapshotPart, void> {
    assert(this.#phase === 'active', 'a snapshot needs the whole state');
    const { entries } = this.#state;
    let records: CoordinatorRecord[] = [];
    let sizeBytes = 0;
    for (const transactionalId of entries.ids()) {
      const latest = entries.latestValueOf(transactionalId);
      if (latest === null) continue;
      const record = transactionRecord(transactionalId, latest, this.#state.transactionVersion());
      records.push(record);
      sizeBytes += record.key.length + (record.value?.length ?? 0);
      if (sizeBytes < maxBytes) continue;
      yield { records, open: [] };
      [records, sizeBytes] = [[], 0];
    }
    yield { records, open: [] };
  }

  snapshotRecords(): CoordinatorRecord[] {
    return [...this.snapshotParts(Infinity)].flatMap(({ records }) => records);
  }

  get canSnapshot(): boolean {
    // Do not snapshot while any id is stale. The snapshot would erase the sign that the log has lost records, and make the stale
    // state look current.
    if (this.#tasks.isRunning('retire')) return false;
    for (const { isStale } of this.#state.entries.activeEntries) if (isStale) return false;
    return !this.#state.appends.hasFailedAppends;
  }

  /** False while the shard is loading and after it has resigned. */
  get isActive(): boolean {
    return this.#phase === 'active';
  }

  get idCount(): number {
    return this.#state.entries.size;
  }

  counts(): TransactionCounts {
    const idsByStatus = new Map(this.#state.entries.idleByStatus);
    let appendRetries = 0;
    for (const { value, timer } of this.#state.entries.activeEntries) {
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

/**
 * The state shared by the transaction coordinator's operations, and how its entries change.
 *
 * Each entry has at most one change in flight, which takes effect when its record is committed. Side effects depend only on the
 * new value, so a coordinator that loads the log resumes at the same point (C10). Concurrent requests wait briefly.
 */
import { assert, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { coordinatorErrorOf } from '../append-error.ts';
import type { AppendQueue } from '../append-queue.ts';
import type { Deadlines } from '../deadlines.ts';
import { maxWaitingRequests, retryAppendMs } from '../limits.ts';
import type { Reply } from '../shard-api.ts';
import { transactionRecord } from './transaction-records.ts';
import { isFree, type TransactionEntry, type TransactionTable, type Waiting } from './transaction-table.ts';
import { completed, isEnding, partitionsOf } from './transitions.ts';
import type { OpenPartitions, TransactionShardOptions, TransactionValue } from './types.ts';

export interface TransactionsState extends Omit<TransactionShardOptions, 'append' | 'memory'> {
  readonly entries: TransactionTable;
  readonly deadlines: Deadlines;
  readonly appends: AppendQueue;
  /** The wall-clock time of the current call. */
  wallMs: number;
  trustedWallMs: number;
  /** False until the shard is loaded, and after it has resigned. */
  isActive: boolean;
  /**
   * The transactions that were open in the data partitions when this shard found that its log had lost records. Empty if it has
   * lost none.
   */
  openPartitions: OpenPartitions;
}

export interface Change {
  readonly value: TransactionValue;
  /** Called with 0 once the value is committed, or with the error code to return to the client. */
  readonly onDone: (errorCode: ErrorCode) => void;
}

export function change(state: TransactionsState, entry: TransactionEntry, { value, onDone }: Change): void {
  const isIdle = entry.isStale ? entry.pending === null : isFree(entry);
  assert(isIdle, 'a transactional id has one change at a time', entry.transactionalId);
  const { transactionalId } = entry;
  const record = transactionRecord(transactionalId, value, state.transactionVersion());
  entry.pending = value;
  state.appends.submit({
    records: [record],
    onCommitted: () => {
      assert(entry.pending === value, 'the committed change is the pending one', transactionalId);
      const before = entry.value;
      entry.value = value;
      entry.pending = null;
      entry.isStale = false;
      enter(state, entry, before);
      wake(state, entry);
    },
    onFailed: () => {
      assert(entry.pending === value, 'the failed change is the pending one (C14)', transactionalId);
      sometimes('transactions: state rejected by the log');
      entry.pending = null;
      if (entry.value === null) state.entries.delete(transactionalId);
      else if (isEnding(entry.value) || entry.isStale) entry.timer.arm(retryAppendMs);
      wake(state, entry);
    },
    onDone: (appendError) => {
      if (appendError !== ErrorCode.NONE) {
        state.onEvent({ kind: 'transaction-append-failed', transactionalId, errorCode: appendError });
      }
      onDone(coordinatorErrorOf(appendError));
    },
  });
}

/** Starts the timeout or the marker writes that a newly committed or loaded state requires. */
export function enter(state: TransactionsState, entry: TransactionEntry, before: TransactionValue | null): void {
  const { value, timer, transactionalId } = entry;
  if (value === null) return;
  if (entry.isStale && !isEnding(value)) return timer.arm(0);
  if (value.status === 'Ongoing') {
    if (before === null) timer.arm(leftMs(state, value));
    else if (before.status !== 'Ongoing') timer.arm(value.timeoutMs);
    return;
  }
  timer.cancel();
  if (!isEnding(value)) return;
  const { producerId, producerEpoch, clientVersion: transactionVersion } = value;
  state.sendMarkers({
    transactionalId,
    producerId,
    producerEpoch,
    transactionVersion,
    coordinatorEpoch: state.coordinatorEpoch,
    isCommit: value.status === 'PrepareCommit',
    partitions: partitionsOf(value),
    shouldRetry: () => state.isActive && entry.value === value,
    onWritten: () => {
      if (!state.isActive || entry.value !== value) return;
      if (entry.isStale) timer.arm(0);
      else if (isFree(entry)) complete(state, entry);
    },
  });
}

/** Returns the remaining timeout of a transaction that started under a previous coordinator. */
function leftMs({ trustedWallMs }: TransactionsState, { startMs, timeoutMs }: TransactionValue): number {
  return Math.min(timeoutMs, Math.max(0, startMs + timeoutMs - trustedWallMs));
}

/** Cleans up after a change was abandoned before being written. */
export function release(state: TransactionsState, entry: TransactionEntry): void {
  if (entry.value === null) state.entries.delete(entry.transactionalId);
  wake(state, entry);
}

/**
 * Writes the Complete state after all markers are written. It is retried until it succeeds, because the id is blocked until
 * then.
 */
export function complete(state: TransactionsState, entry: TransactionEntry): void {
  const { value, transactionalId } = entry;
  if (value === null || !isEnding(value)) return;
  change(state, entry, {
    value: completed(value, state.wallMs),
    onDone: (errorCode) => {
      if (errorCode !== ErrorCode.NONE) return;
      const durationMs = Math.max(0, state.wallMs - value.startMs);
      state.onEvent({ kind: 'transaction-ended', transactionalId, isCommit: value.status === 'PrepareCommit', durationMs });
    },
  });
}

/** A request with its reply callback and deadline. */
export interface TransactionCall<Request, Response> {
  readonly request: Request;
  readonly reply: Reply<Response>;
  /** The deadline for waiting on a concurrent change, on the shard's clock. */
  readonly untilMs: number;
}

/**
 * Parks a request until the pending change or the marker writes finish. Kafka returns CONCURRENT_TRANSACTIONS immediately, but
 * a client's retry backoff is longer than this wait usually is.
 */
export function whenSettled(
  state: TransactionsState,
  entry: TransactionEntry,
  { untilMs, retry, giveUp }: Omit<Waiting, 'timeout'> & { readonly untilMs: number },
): void {
  const leftMs = untilMs - state.deadlines.nowMs;
  if (leftMs <= 0 || entry.waiting.length >= maxWaitingRequests) {
    giveUp(ErrorCode.CONCURRENT_TRANSACTIONS);
    return;
  }
  sometimes('transactions: request waits for the one before');
  const timeout = state.deadlines.create(() => {
    entry.waiting = entry.waiting.filter((one) => one.timeout !== timeout);
    giveUp(ErrorCode.CONCURRENT_TRANSACTIONS);
  });
  timeout.arm(leftMs);
  entry.waiting.push({ retry, giveUp, timeout });
}

/** Called when a change is over. Retries the waiting requests in arrival order. Each may be parked again. */
export function wake(state: TransactionsState, entry: TransactionEntry): void {
  state.entries.markChanged(entry);
  const { waiting } = entry;
  if (waiting.length === 0) return;
  entry.waiting = [];
  for (const { timeout, retry } of waiting) {
    timeout.cancel();
    retry();
  }
}

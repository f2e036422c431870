/**
 * EndTxn: commits or aborts a transaction. Also aborts transactions that have timed out or whose producer was replaced.
 *
 * The response is sent once the decision is committed, and the markers are written afterward. A retry gets the same response,
 * and a request for the opposite outcome is rejected (C13). In protocol version 2, a retry is recognized by its previous epoch.
 * The older protocol cannot distinguish a retry from a delayed request (KAFKA-17754).
 */
import { sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { change, release, whenSettled, type TransactionCall, type TransactionsState } from './transaction-state.ts';
import { isFree, type TransactionEntry } from './transaction-table.ts';
import { ending, fenced, hasOwnEpochs, identityAfter, isEnding, isExhausted } from './transitions.ts';
import type { ProducerIdentity, TransactionValue } from './types.ts';

export interface EndTransaction extends ProducerIdentity {
  readonly transactionalId: string;
  readonly isCommit: boolean;
  /** The transaction protocol version: 2 if the client adopts the new epoch in the response, otherwise 0. */
  readonly version: number;
}

export interface EndedTransaction extends ProducerIdentity {
  readonly errorCode: ErrorCode;
}

type Call = TransactionCall<EndTransaction, EndedTransaction>;

/** Either an error code to return, or `decide` to end the transaction. */
type Verdict = ErrorCode | 'decide';

export function endTransaction(state: TransactionsState, call: Call): void {
  const { request, untilMs } = call;
  const entry = state.entries.get(request.transactionalId);
  const value = entry?.value ?? null;
  if (entry === undefined || value === null) return respond(call, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const validate = hasOwnEpochs(request.version) ? validateEndWithEpochBump : validateEnd;
  // Do not validate against a stale entry, whose later records may have been lost: its outcome could belong to an earlier
  // transaction. The request instead waits until the producer id is retired, and is then fenced.
  const verdict = entry.isStale ? 'decide' : validate(value, request);
  if (verdict === ErrorCode.NONE) return respond(call, verdict, identityAfter(value));
  // This coordinator may have been replaced while it was writing the start of the transaction, which its successor has since
  // confirmed. The committed state is then outdated, and must not cause a fatal error.
  if (verdict === ErrorCode.INVALID_TXN_STATE && entry.pending?.status === 'Ongoing') {
    return respond(call, ErrorCode.CONCURRENT_TRANSACTIONS);
  }
  if (verdict !== 'decide') return respond(call, verdict);
  if (!isFree(entry) || isEnding(value)) {
    const retry = (): void => endTransaction(state, call);
    return whenSettled(state, entry, { untilMs, retry, giveUp: (errorCode) => respond(call, errorCode) });
  }
  const { isCommit, version } = request;
  decide(state, entry, {
    version,
    next: (end) => ending(value, { ...end, isCommit }),
    onDone: (errorCode, decided) => respond(call, errorCode, decided === null ? undefined : identityAfter(decided)),
  });
}

function respond(
  { reply }: Call,
  errorCode: ErrorCode,
  identity: ProducerIdentity = { producerId: -1, producerEpoch: -1 },
): void {
  reply({ errorCode, ...identity });
}

/** Returns the decided outcome, or null if there is none yet. */
function outcomeOf({ status }: TransactionValue): 'commit' | 'abort' | null {
  if (status === 'PrepareCommit' || status === 'CompleteCommit') return 'commit';
  return status === 'PrepareAbort' || status === 'CompleteAbort' ? 'abort' : null;
}

function validateEnd(value: TransactionValue, { producerId, producerEpoch, isCommit }: EndTransaction): Verdict {
  if (value.producerId !== producerId) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  if (value.producerEpoch !== producerEpoch) return ErrorCode.PRODUCER_FENCED;
  if (value.status === 'Ongoing') return 'decide';
  return outcomeOf(value) === (isCommit ? 'commit' : 'abort') ? ErrorCode.NONE : ErrorCode.INVALID_TXN_STATE;
}

function validateEndWithEpochBump(value: TransactionValue, { producerId, producerEpoch, isCommit }: EndTransaction): Verdict {
  const isRetryAfterReplacement =
    value.previousProducerId === producerId && isExhausted(producerEpoch) && value.producerEpoch === 0 && !isEnding(value);
  const next = identityAfter(value);
  if (isEnding(value) && next.producerId === producerId && next.producerEpoch === producerEpoch) {
    // The previous transaction is still ending, and this request already has the new epoch, so it ends the next transaction. Make
    // a commit retry: the Java producer may have sent it ahead of its batches, and retries it after them. An abort is always
    // safe.
    return isCommit ? ErrorCode.CONCURRENT_TRANSACTIONS : 'decide';
  }
  const isOwn = value.producerId === producerId;
  if (!isOwn && !isRetryAfterReplacement) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const outcome = outcomeOf(value);
  const isRetry = outcome !== null && (!isOwn || value.producerEpoch === producerEpoch + 1);
  if (isRetry) sometimes('transactions: end retried');
  if (isRetry) return outcome === (isCommit ? 'commit' : 'abort') ? ErrorCode.NONE : ErrorCode.INVALID_TXN_STATE;
  if (value.producerEpoch !== producerEpoch || isEnding(value)) return ErrorCode.PRODUCER_FENCED;
  // There is nothing to commit without partitions. An abort is always allowed, because the producer may not know whether a
  // batch started a transaction.
  return value.status === 'Ongoing' || !isCommit ? 'decide' : ErrorCode.INVALID_TXN_STATE;
}

interface Decision {
  readonly version: number;
  readonly next: (end: { readonly version: number; readonly nextProducerId: number; readonly nowMs: number }) => TransactionValue;
  /** Called with the committed value, or with null on failure. */
  readonly onDone: (errorCode: ErrorCode, decided: TransactionValue | null) => void;
}

function decide(state: TransactionsState, entry: TransactionEntry, { version, next, onDone }: Decision): void {
  const write = (nextProducerId: number): void => {
    const value = next({ version, nextProducerId, nowMs: state.wallMs });
    change(state, entry, { value, onDone: (errorCode) => onDone(errorCode, errorCode === ErrorCode.NONE ? value : null) });
  };
  if (!hasOwnEpochs(version) || entry.value === null || !isExhausted(entry.value.producerEpoch)) return write(-1);
  entry.isAllocating = true;
  state.newProducerId((result) => {
    entry.isAllocating = false;
    if (!state.isActive) return onDone(ErrorCode.NOT_COORDINATOR, null);
    if ('producerId' in result) return write(result.producerId);
    onDone(result.errorCode, null);
    release(state, entry);
  });
}

export interface Fencing {
  /** Whether the fenced producer requested the abort itself and may continue with the next epoch. */
  readonly mayRecover: boolean;
  readonly onDone: (errorCode: ErrorCode) => void;
}

/** Aborts the producer's open transaction and fences it. The entry must have no change in progress. */
export function abortAndFence(state: TransactionsState, entry: TransactionEntry, { mayRecover, onDone }: Fencing): void {
  const { value, transactionalId } = entry;
  if (value === null) return onDone(ErrorCode.NONE);
  const { producerId, producerEpoch } = value;
  const version = hasOwnEpochs(state.transactionVersion()) ? 2 : 0;
  decide(state, entry, {
    version,
    next: (end) => {
      const aborted = fenced(value, end);
      return mayRecover ? { ...aborted, lastProducerEpoch: producerEpoch } : aborted;
    },
    onDone: (errorCode) => {
      if (errorCode === ErrorCode.NONE) state.onEvent({ kind: 'producer-fenced', transactionalId, producerId, producerEpoch });
      onDone(errorCode);
    },
  });
}

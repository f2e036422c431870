/**
 * InitProducerId with a transactional id: initializes a producer and fences all earlier ones with that id (C3, C15).
 *
 * Any open transaction is aborted first. A producer that sends its current id and epoch can recover from an error (KIP-360),
 * unless it has been fenced. Rules and errors match Kafka's TransactionCoordinator, except that the request waits briefly where
 * Kafka would make the client retry.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { memoryFullError, unknownUser } from '../state-memory.ts';
import { abortAndFence } from './end-transaction.ts';
import { change, release, whenSettled, type TransactionCall, type TransactionsState } from './transaction-state.ts';
import { isFree, type TransactionEntry } from './transaction-table.ts';
import { firstValue, identityAfter, initialized, isEnding, isExhausted, maxProducerEpoch } from './transitions.ts';
import type { ProducerIdentity, TransactionValue } from './types.ts';

export interface InitProducerIdOfTransaction {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** The producer's current id and epoch, or null for a new producer. */
  readonly expected: ProducerIdentity | null;
  /** The user who is charged for a new id. */
  readonly user?: string;
  /** If set, the request has an effect only while the transaction that began at this time is open. */
  readonly abortsStartTimeMs?: number;
}

export interface InitializedProducer extends ProducerIdentity {
  readonly errorCode: ErrorCode;
}

type Call = TransactionCall<InitProducerIdOfTransaction, InitializedProducer>;

interface InitContext {
  readonly state: TransactionsState;
  readonly entry: TransactionEntry;
  readonly call: Call;
}

export function initProducerId(state: TransactionsState, call: Call): void {
  const { transactionalId, timeoutMs } = call.request;
  if (timeoutMs <= 0 || timeoutMs > state.config.maxTimeoutMs) return fail(call, ErrorCode.INVALID_TRANSACTION_TIMEOUT);
  if (call.request.abortsStartTimeMs !== undefined) return abortIfOpen(state, call);
  const entry = state.entries.get(transactionalId) ?? state.entries.tryCreate(transactionalId, call.request.user ?? unknownUser);
  if (entry === null) return fail(call, memoryFullError);
  const context = { state, entry, call };
  if (!isFree(entry)) return waitFor(context);
  if (entry.value === null) return begin(context);
  const { value } = entry;
  if (!matchesProducerId(value, call.request.expected)) return fail(call, ErrorCode.PRODUCER_FENCED);
  if (isEnding(value)) return waitFor(context);
  if (value.status === 'Ongoing') return abortFirst(context);
  reinitialize(context);
}

/** An administrator's abort must hit neither the producer's next transaction, nor a producer that has just committed. */
function abortIfOpen(state: TransactionsState, call: Call): void {
  const { abortsStartTimeMs, ...request } = call.request;
  const entry = state.entries.get(request.transactionalId);
  if (entry === undefined) return fail(call, ErrorCode.INVALID_TXN_STATE);
  if (!isFree(entry)) return waitFor({ state, entry, call });
  const { value } = entry;
  if (value?.status !== 'Ongoing' || value.startMs !== abortsStartTimeMs) return fail(call, ErrorCode.INVALID_TXN_STATE);
  // The committed abort has fenced the producer. A later error would make the client retry, and find no open transaction.
  const reply: Call['reply'] = (result) => call.reply({ ...result, errorCode: ErrorCode.NONE });
  abortAndFence(state, entry, {
    mayRecover: false,
    onDone: (errorCode) =>
      errorCode === ErrorCode.NONE ? waitFor({ state, entry, call: { ...call, request, reply } }) : fail(call, errorCode),
  });
}

function fail({ reply }: Call, errorCode: ErrorCode): void {
  reply({ errorCode, producerId: -1, producerEpoch: -1 });
}

function waitFor({ state, entry, call }: InitContext): void {
  const retry = (): void => initProducerId(state, call);
  whenSettled(state, entry, { untilMs: call.untilMs, retry, giveUp: (errorCode) => fail(call, errorCode) });
}

/** Whether the requester's producer id belongs to this transactional id. Its epoch is checked later. */
function matchesProducerId(value: TransactionValue, expected: ProducerIdentity | null): boolean {
  if (expected === null || expected.producerId === value.producerId) return true;
  if (expected.producerId === identityAfter(value).producerId) return true;
  // Accept the previous producer id if its epochs were exhausted. The producer is retrying, because the response with its new id
  // was lost.
  return expected.producerId === value.previousProducerId && isExhausted(expected.producerEpoch);
}

function begin(context: InitContext): void {
  const { state, call } = context;
  allocate(context, (producerId) => {
    write(context, firstValue(producerId, { timeoutMs: call.request.timeoutMs, nowMs: state.wallMs }));
  });
}

function allocate({ state, entry, call }: InitContext, use: (producerId: number) => void): void {
  entry.isAllocating = true;
  state.newProducerId((result) => {
    entry.isAllocating = false;
    if (!state.isActive) return fail(call, ErrorCode.NOT_COORDINATOR);
    if ('producerId' in result) return use(result.producerId);
    release(state, entry);
    fail(call, result.errorCode);
  });
}

function write({ state, entry, call }: InitContext, value: TransactionValue): void {
  const { producerId, producerEpoch } = value;
  change(state, entry, {
    value,
    onDone: (errorCode) => {
      if (errorCode !== ErrorCode.NONE) return fail(call, errorCode);
      const { transactionalId } = entry;
      state.onEvent({ kind: 'producer-initialized', transactionalId, producerId, producerEpoch });
      call.reply({ errorCode, producerId, producerEpoch });
    },
  });
}

/** Aborts the open transaction before initializing. A fenced producer is not allowed to trigger this (C6). */
function abortFirst(context: InitContext): void {
  const { state, entry, call } = context;
  const { value } = entry;
  const { expected } = call.request;
  if (value === null || (expected !== null && expected.producerEpoch !== value.producerEpoch)) {
    return fail(call, ErrorCode.PRODUCER_FENCED);
  }
  abortAndFence(state, entry, {
    mayRecover: expected !== null,
    onDone: (errorCode) => (errorCode === ErrorCode.NONE ? waitFor(context) : fail(call, errorCode)),
  });
}

function reinitialize(context: InitContext): void {
  const { state, entry, call } = context;
  const { value } = entry;
  const { expected, timeoutMs } = call.request;
  if (value === null) return begin(context);
  const moment = { timeoutMs, nowMs: state.wallMs };
  const { producerId, producerEpoch, lastProducerEpoch } = value;
  const isCurrent = expected === null || expected.producerEpoch === producerEpoch;
  // An outdated epoch is accepted only from a retry, which carries `lastProducerEpoch`. If a newer producer had taken over, that
  // field would be −1.
  if (!isCurrent && expected.producerEpoch !== lastProducerEpoch) return fail(call, ErrorCode.PRODUCER_FENCED);
  if (!isCurrent && producerEpoch < maxProducerEpoch) {
    return write(context, initialized(value, { producerId, producerEpoch, lastProducerEpoch }, moment));
  }
  const last = expected === null ? -1 : expected.producerEpoch;
  if (!isExhausted(producerEpoch)) {
    const next = { producerId, producerEpoch: producerEpoch + 1, lastProducerEpoch: last };
    return write(context, initialized(value, next, moment));
  }
  allocate(context, (newId) => {
    const next = { producerId: newId, producerEpoch: 0, lastProducerEpoch: last };
    write(context, initialized(value, next, { timeoutMs, nowMs: state.wallMs }));
  });
}

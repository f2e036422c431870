/**
 * AddPartitionsToTxn and AddOffsetsToTxn: add partitions to a transaction, starting it if necessary.
 *
 * Brokers also send this request before a transaction's first batch in a partition, either to verify that the partition was
 * added or to add it on behalf of newer clients (KIP-890, C7).
 */
import { expectDefined } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { memoryFullError, unknownUser } from '../state-memory.ts';
import { change, whenSettled, type TransactionCall, type TransactionsState } from './transaction-state.ts';
import { isFree } from './transaction-table.ts';
import { hasPartition, identityAfter, isEnding, withPartitions } from './transitions.ts';
import type { ProducerIdentity, TopicPartition, TransactionValue } from './types.ts';

export interface AddPartitions extends ProducerIdentity {
  readonly transactionalId: string;
  readonly partitions: readonly TopicPartition[];
  /** If true, only check whether the partitions are in the transaction, without adding them. */
  readonly isVerifyOnly: boolean;
  /** The user who is charged for the transaction. Absent if a broker sends the request on a producer's behalf. */
  readonly user?: string | undefined;
}

/** The response is an error code for each partition, in request order. */
type Call = TransactionCall<AddPartitions, readonly ErrorCode[]>;

export function addPartitions(state: TransactionsState, call: Call): void {
  const { request, reply, untilMs } = call;
  const { partitions, transactionalId } = request;
  const respond = (errorCode: ErrorCode): void => reply(partitions.map(() => errorCode));
  const missing = partitions.map(({ topic, partition }) => !state.hasPartition(topic, partition));
  if (missing.includes(true)) {
    // Partitions are added atomically, so fail them all.
    const { UNKNOWN_TOPIC_OR_PARTITION, OPERATION_NOT_ATTEMPTED } = ErrorCode;
    return reply(missing.map((isMissing) => (isMissing ? UNKNOWN_TOPIC_OR_PARTITION : OPERATION_NOT_ATTEMPTED)));
  }
  const value = state.entries.valueOf(transactionalId);
  if (value === null) return respond(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  // Compare with the id and epoch that apply after the current transaction. The producer starts using them once the outcome is
  // decided, before the markers are written.
  const owner = identityAfter(value);
  if (owner.producerId !== request.producerId) return respond(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  if (owner.producerEpoch !== request.producerEpoch) return respond(ErrorCode.PRODUCER_FENCED);
  if (request.isVerifyOnly && !state.entries.isStale(transactionalId)) return reply(verify(value, partitions));
  const entry = expectDefined(state.entries.get(transactionalId), 'an id with a value has an entry');
  if (!isFree(entry) || isEnding(value)) {
    const retry = (): void => addPartitions(state, call);
    return whenSettled(state, entry, { untilMs, retry, giveUp: respond });
  }
  if (value.status === 'Ongoing' && partitions.every((one) => hasPartition(value, one))) return respond(ErrorCode.NONE);
  const next = withPartitions(value, partitions, state.wallMs);
  if (!state.entries.tryGrow(entry, next, request.user ?? unknownUser)) return respond(memoryFullError);
  change(state, entry, { value: next, onDone: respond });
}

function verify(value: TransactionValue, partitions: readonly TopicPartition[]): ErrorCode[] {
  if (isEnding(value)) return partitions.map(() => ErrorCode.CONCURRENT_TRANSACTIONS);
  return partitions.map((one) => (hasPartition(value, one) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE));
}

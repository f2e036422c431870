/**
 * Serializes the records of `__transaction_state` in Kafka's format (TransactionLog).
 *
 * Value version 1, which has additional fields, is written from `transaction.version` 1 on.
 */
import {
  decodeBody,
  encodeBody,
  ProtocolError,
  transactionLogKey,
  transactionLogValue,
  type TransactionLogValue,
} from '@jackdaw/protocol';
import type { CoordinatorRecord } from '../types.ts';
import { prefixOf, withPrefix } from '../record-prefix.ts';
import type { PartitionSet, TransactionStatus, TransactionValue } from './types.ts';

/** The states, indexed by their codes in the log. */
export const transactionStatuses: readonly TransactionStatus[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
];

const keyVersion = 0;
const prefixBytes = 2;

export function transactionRecord(
  transactionalId: string,
  value: TransactionValue | null,
  transactionVersion: number,
): CoordinatorRecord {
  const key = withPrefix(keyVersion, encodeBody(transactionLogKey, keyVersion, { transactionalId }));
  if (value === null) return { key, value: null };
  const version = transactionVersion >= 1 ? 1 : 0;
  const { producerId, producerEpoch, previousProducerId, nextProducerId, clientVersion, status, partitions } = value;
  const flexible = { previousProducerId, nextProducerId, clientTransactionVersion: clientVersion };
  const body = encodeBody(transactionLogValue, version, {
    producerId,
    producerEpoch,
    transactionTimeoutMs: value.timeoutMs,
    transactionStatus: transactionStatuses.indexOf(status),
    transactionPartitions: status === 'Empty' ? null : topicsOf(partitions),
    transactionLastUpdateTimestampMs: value.lastUpdateMs,
    transactionStartTimestampMs: value.startMs,
    ...(version === 0 ? {} : flexible),
  });
  return { key, value: withPrefix(version, body) };
}

function topicsOf(partitions: PartitionSet): { topic: string; partitionIds: number[] }[] {
  return Array.from(partitions, ([topic, ids]) => ({ topic, partitionIds: [...ids] }));
}

export type DecodedTransaction =
  | { readonly kind: 'transaction'; readonly transactionalId: string; readonly value: TransactionValue | null }
  | { readonly kind: 'unknown'; readonly recordType: number };

/** Decodes a record. Throws ProtocolError if it is malformed. */
export function decodeTransaction(key: Uint8Array, value: Uint8Array | null): DecodedTransaction {
  const recordType = prefixOf(key);
  if (recordType !== keyVersion) return { kind: 'unknown', recordType };
  const { transactionalId } = decodeBody(transactionLogKey, keyVersion, key.subarray(prefixBytes));
  return { kind: 'transaction', transactionalId, value: value === null ? null : valueOf(value) };
}

function valueOf(bytes: Uint8Array): TransactionValue {
  const body: TransactionLogValue = decodeBody(transactionLogValue, prefixOf(bytes), bytes.subarray(prefixBytes));
  const status = transactionStatuses[body.transactionStatus];
  if (status === undefined) throw new ProtocolError(`a transaction record has the unknown status ${body.transactionStatus}`);
  const topics = body.transactionPartitions ?? [];
  return {
    producerId: body.producerId,
    producerEpoch: body.producerEpoch,
    previousProducerId: body.previousProducerId,
    nextProducerId: body.nextProducerId,
    lastProducerEpoch: -1,
    timeoutMs: body.transactionTimeoutMs,
    status,
    partitions: new Map(topics.map(({ topic, partitionIds }) => [topic, new Set(partitionIds)])),
    startMs: body.transactionStartTimestampMs,
    lastUpdateMs: body.transactionLastUpdateTimestampMs,
    clientVersion: body.clientTransactionVersion,
  };
}

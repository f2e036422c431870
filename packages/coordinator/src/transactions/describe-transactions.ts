/**
 * DescribeTransactions and ListTransactions (KIP-664, KIP-994, KIP-1152). Both return committed state without waiting.
 */
import { ErrorCode, type DescribeTransactionsResponse, type ListTransactionsResponse } from '@jackdaw/protocol';
import type { TransactionsState } from './transaction-state.ts';

export type DescribedTransaction = DescribeTransactionsResponse['transactionStates'][number];
export type ListedTransaction = ListTransactionsResponse['transactionStates'][number];

export interface TransactionFilter {
  /** The states to match. An empty set matches all. */
  readonly statuses: ReadonlySet<string>;
  readonly producerIds: Pick<ReadonlySet<number>, 'has' | 'size'>;
  /** Matches only transactions that started more than this long ago. −1 disables the filter. */
  readonly olderThanMs: number;
  readonly matchesId: (transactionalId: string) => boolean;
}

export function describeTransaction(state: TransactionsState, transactionalId: string): DescribedTransaction {
  const value = state.entries.get(transactionalId)?.value ?? null;
  if (value === null) return transactionError(transactionalId, ErrorCode.TRANSACTIONAL_ID_NOT_FOUND);
  return {
    errorCode: ErrorCode.NONE,
    transactionalId,
    transactionState: value.status,
    transactionTimeoutMs: value.timeoutMs,
    transactionStartTimeMs: value.startMs,
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    topics: Array.from(value.partitions, ([topic, partitions]) => ({ topic, partitions: [...partitions] })),
  };
}

export function transactionError(transactionalId: string, errorCode: ErrorCode): DescribedTransaction {
  const unknown = { transactionState: '', transactionTimeoutMs: 0, transactionStartTimeMs: 0, producerId: 0, producerEpoch: 0 };
  return { errorCode, transactionalId, ...unknown, topics: [] };
}

export function listTransactions(state: TransactionsState, filter: TransactionFilter): ListedTransaction[] {
  const found: ListedTransaction[] = [];
  for (const { transactionalId, value } of state.entries.values()) {
    if (value === null || !filter.matchesId(transactionalId)) continue;
    const { status: transactionState, producerId, startMs } = value;
    if (filter.statuses.size > 0 && !filter.statuses.has(transactionState)) continue;
    if (filter.producerIds.size > 0 && !filter.producerIds.has(producerId)) continue;
    if (filter.olderThanMs >= 0 && state.wallMs - startMs <= filter.olderThanMs) continue;
    found.push({ transactionalId, producerId, transactionState });
  }
  return found;
}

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

const idsPerStep = 500;

export function describeTransaction(state: TransactionsState, transactionalId: string): DescribedTransaction {
  const value = state.entries.valueOf(transactionalId);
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

/**
 * Lists the transactions that match the filter. It yields a part after every few hundred ids, so that the caller can time-slice
 * the work.
 */
export function* listTransactions(state: TransactionsState, filter: TransactionFilter): Generator<ListedTransaction[], void> {
  let found: ListedTransaction[] = [];
  let visited = 0;
  for (const transactionalId of state.entries.ids()) {
    if (++visited % idsPerStep === 0) {
      yield found;
      found = [];
    }
    const value = state.entries.valueOf(transactionalId);
    if (value === null || !filter.matchesId(transactionalId)) continue;
    const { status: transactionState, producerId, startMs } = value;
    if (filter.statuses.size > 0 && !filter.statuses.has(transactionState)) continue;
    if (filter.producerIds.size > 0 && !filter.producerIds.has(producerId)) continue;
    if (filter.olderThanMs >= 0 && state.wallMs - startMs <= filter.olderThanMs) continue;
    found.push({ transactionalId, producerId, transactionState });
  }
  yield found;
}

/**
 * Removes transactional ids that have been idle for `transactional.id.expiration.ms`, using a clock that ignores jumps (B19).
 */
import { ErrorCode } from '@jackdaw/protocol';
import { maxRecordsPerAppend } from '../limits.ts';
import { transactionRecord } from './transaction-records.ts';
import { isFree, wake, type TransactionEntry, type TransactionsState } from './transaction-state.ts';
import { isEnding } from './transitions.ts';

export function expireIds(state: TransactionsState): void {
  const expired = [...state.entries.values()].filter((entry) => isExpired(state, entry));
  for (let from = 0; from < expired.length; from += maxRecordsPerAppend) {
    writeTombstones(state, expired.slice(from, from + maxRecordsPerAppend));
  }
}

function isExpired({ trustedWallMs, config }: TransactionsState, entry: TransactionEntry): boolean {
  const { value } = entry;
  if (value === null || !isFree(entry) || value.status === 'Ongoing' || isEnding(value)) return false;
  return trustedWallMs - value.lastUpdateMs >= config.idExpirationMs;
}

function writeTombstones(state: TransactionsState, entries: readonly TransactionEntry[]): void {
  // Block new transactions for these ids while their tombstones are in flight.
  for (const entry of entries) entry.isForgotten = true;
  state.appends.submit({
    records: entries.map(({ transactionalId }) => transactionRecord(transactionalId, null, 0)),
    onCommitted: () => {
      for (const entry of entries) {
        state.entries.delete(entry.transactionalId);
        wake(entry);
      }
    },
    onFailed: () => {
      for (const entry of entries) {
        entry.isForgotten = false;
        wake(entry);
      }
    },
    onDone: (errorCode) => {
      if (errorCode === ErrorCode.NONE) state.onEvent({ kind: 'ids-expired', count: entries.length });
    },
  });
}

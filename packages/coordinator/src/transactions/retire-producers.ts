/**
 * Retires the producer ids whose latest state may have been lost from the coordinator's log.
 *
 * After a loss, a transactional id's last surviving record may be out of date. Its producer may have had later epochs, and a
 * transaction that the coordinator no longer knows. Issuing such an epoch again would make partitions discard new batches as
 * duplicates, and the next commit would also commit the forgotten transaction.
 *
 * The coordinator therefore aborts with the highest epoch, which fences every producer that has used the id. The next
 * InitProducerId finds the epochs exhausted and allocates a new id. This takes only ordinary records, so it survives restarts,
 * snapshots and a rollback. An outcome that was already decided is carried out first.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { change, type TransactionsState } from './transaction-state.ts';
import type { TransactionEntry } from './transaction-table.ts';
import { identityAfter, partitionsOf, retired } from './transitions.ts';

/**
 * Aborts whatever the producer may have left open, for a transactional id whose latest records may have been lost. If the append
 * is rejected, the entry's timer retries it.
 */
export function retireProducer(state: TransactionsState, entry: TransactionEntry): void {
  const { value, transactionalId } = entry;
  if (value === null) return;
  const { producerId } = identityAfter(value);
  const known = value.status === 'Ongoing' ? partitionsOf(value) : [];
  const partitions = [...known, ...(state.openPartitions.get(producerId) ?? [])];
  change(state, entry, {
    value: retired(value, partitions, state.wallMs),
    onDone: (errorCode) => {
      if (errorCode === ErrorCode.NONE) state.onEvent({ kind: 'producer-id-retired', transactionalId, producerId });
    },
  });
}

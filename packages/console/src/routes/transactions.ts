/**
 * Routes that list the transactions of all coordinators and abort an open transaction.
 */
import {
  describeTransaction,
  fenceProducer,
  listTransactions,
  type Cluster,
  type ListedTransaction,
  type TransactionDescription,
} from '@jackdaw/client';
import { pageOf } from '@jackdaw/http';
import type { Page, TransactionRow } from '../contract.ts';
import type { Route } from '../http/call.ts';

/** The maximum number of open transactions that are described in order to sort by start time. */
const maxDescribed = 500;

export const transactionRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/transactions',
    handle: async ({ withClient, query, scope }): Promise<Page<TransactionRow>> =>
      await withClient(async (cluster) => {
        const listed = await listTransactions(cluster);
        const open = query.get('sort') === 'startedAt' ? listed.filter(isOpen).slice(0, maxDescribed) : [];
        const known = await describeAll(cluster, open);
        const { total, items } = await pageOf({ query, scope }, listed, {
          nameOf: ({ transactionalId }) => transactionalId,
          sorts: {
            state: ({ state }) => state,
            producerId: ({ producerId }) => producerId,
            startedAt: ({ transactionalId }) => known.get(transactionalId)?.startedMs ?? Number.POSITIVE_INFINITY,
          },
          rowOf: (one) => one,
        });
        // Describe only the transactions on this page.
        const shown = await describeAll(cluster, items);
        return { total, items: items.map((one) => rowOf(one, shown.get(one.transactionalId))) };
      }),
  },
  {
    method: 'POST',
    path: '/transactions/:name/abort',
    handle: async ({ withClient, name: id }) =>
      await withClient(async (cluster) => {
        // Describe first, because fencing an unknown transactional id would create it.
        const { state, timeoutMs } = await describeTransaction(cluster, id);
        await fenceProducer(cluster, id, timeoutMs);
        return { id, wasOpen: state === 'Ongoing' };
      }),
  },
];

function isOpen({ state }: ListedTransaction): boolean {
  return state !== 'Empty' && !state.startsWith('Complete');
}

/** Describes the transactions, omitting any that fail, such as those that no longer exist. */
async function describeAll(cluster: Cluster, listed: readonly ListedTransaction[]): Promise<Map<string, TransactionDescription>> {
  const described = await Promise.allSettled(listed.map(({ transactionalId }) => describeTransaction(cluster, transactionalId)));
  return new Map(described.flatMap((one) => (one.status === 'fulfilled' ? [[one.value.transactionalId, one.value]] : [])));
}

function rowOf(listed: ListedTransaction, found: TransactionDescription | undefined): TransactionRow {
  return {
    id: listed.transactionalId,
    state: found?.state ?? listed.state,
    producerId: listed.producerId,
    coordinator: listed.coordinatorId,
    startedAt: found?.startedMs ?? null,
    timeoutMs: found?.timeoutMs ?? 0,
    partitions: (found?.partitions ?? []).map(({ topic, partition }) => ({ topic, partition })),
  };
}

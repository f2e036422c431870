/**
 * Routes that list the transactions of all coordinators, find those that hold back a group, and abort one.
 */
import {
  abortTransaction,
  describeProducers,
  describeTransaction,
  fetchOffsets,
  findOpenTransactions,
  listTransactions,
  type Cluster,
  type ListedTransaction,
  type OpenTransaction,
  type TransactionDescription,
} from '@jackdaw/client';
import { ApiError, fieldsOf, optionalWhole, pageOf, wholeIn } from '@jackdaw/http';
import type { BlockingTransactions, TransactionRow, Transactions } from '../contract.ts';
import { orUnknown } from '../groups/group-progress.ts';
import { VisibleLag } from '../groups/visible-lag.ts';
import type { Call, Route } from '../http/call.ts';

/** The maximum number of open transactions that are described in order to sort by start time. */
const maxDescribed = 500;
/** The maximum number of partitions for which a request looks up the open transaction. */
const maxBlockedPartitions = 20;
/** A healthy producer nearly always has a transaction open, but not for this long. */
const defaultOlderThanMs = 5_000;
const wholeNumbers = { min: 0, max: Number.MAX_SAFE_INTEGER };

export const transactionRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/transactions',
    handle: async ({ withClient, query, scope, rights }): Promise<Transactions> =>
      await withClient(async (cluster) => {
        const unreachableBrokers: number[] = [];
        const listed = await listTransactions(cluster, { onSilent: (id) => unreachableBrokers.push(id) });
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
        const rows = items.map((one) => ({
          ...rowOf(one, shown.get(one.transactionalId)),
          canAbort: rights.on('TRANSACTIONAL_ID', one.transactionalId, 'WRITE'),
        }));
        return { total, items: rows, ...(unreachableBrokers.length > 0 && { unreachableBrokers }) };
      }),
  },
  { method: 'POST', path: '/transactions/:name/abort', fields: ['startedAt'], handle: abort },
  { method: 'GET', path: '/groups/:name/transactions', handle: listBlocking },
];

async function abort({ withClient, rights, body, name: id }: Call): Promise<{ id: string; wasOpen: boolean }> {
  const shownMs = optionalWhole(fieldsOf(body ?? {}), 'startedAt', wholeNumbers);
  if (!rights.authorize('TRANSACTIONAL_ID', id, 'WRITE'))
    throw new ApiError(403, 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED', `aborting requires WRITE on the transactional id ${id}`);
  const wasOpen = await withClient(async (cluster) => {
    const startedMs = shownMs ?? (await describeTransaction(cluster, id)).startedMs;
    return startedMs !== undefined && (await abortTransaction(cluster, id, startedMs));
  });
  if (wasOpen || shownMs === undefined) return { id, wasOpen };
  throw new ApiError(409, 'TRANSACTION_ENDED', 'this transaction has already ended; its producer was not fenced');
}

async function listBlocking(call: Call): Promise<BlockingTransactions> {
  const { host, stats, rights, query, withClient, name: groupId } = call;
  const olderThanMs = wholeIn(query, 'olderThanMs', { ...wholeNumbers, fallback: defaultOlderThanMs });
  if (!rights.authorize('GROUP', groupId, 'DESCRIBE'))
    throw new ApiError(403, 'GROUP_AUTHORIZATION_FAILED', `not authorized to describe group ${groupId}`);
  await stats.whenListed();
  const listed = new VisibleLag(call);
  return await withClient(async (cluster) => {
    const group = stats.groups.get(groupId);
    const committed = group?.isShare === true ? [] : await fetchOffsets(cluster, groupId);
    const partitions = [...new Set([...(group?.topics ?? []), ...committed.map(({ topic }) => topic)])]
      .filter((topic) => rights.on('TOPIC', topic, 'DESCRIBE'))
      .flatMap((topic) =>
        Array.from(host.cluster().topicByName(topic)?.partitions.keys() ?? [], (partition) => ({ topic, partition })),
      )
      .filter(({ topic, partition }) => !listed.offlineIn(topic).has(partition));
    const open = (await findOpenTransactions(cluster, partitions)).slice(0, maxBlockedPartitions);
    const owners = await Promise.all(open.map((one) => orUnknown(ownerOf(cluster.probing(), one))));
    // A short transaction may have ended before its owner was looked up, which must not make it look like a hanging one.
    const stillOpen = new Set((await findOpenTransactions(cluster, open)).map((one) => JSON.stringify(one)));
    const transactions = open
      .map((one, i) => ({ ...one, transactionalId: owners[i]?.transactionalId ?? null, startedAt: owners[i]?.startedMs ?? null }))
      .filter(({ topic, partition, offset }) => stillOpen.has(JSON.stringify({ topic, partition, offset })))
      .filter(({ startedAt }) => startedAt === null || host.clock.wallMs() - startedAt >= olderThanMs);
    return { transactions };
  });
}

async function ownerOf(cluster: Cluster, { topic, partition, offset }: OpenTransaction): Promise<TransactionDescription | null> {
  const producers = await describeProducers(cluster, topic, partition);
  const producer = producers.find(({ transactionStart }) => transactionStart === offset);
  if (producer === undefined) return null;
  const [listed] = await listTransactions(cluster, { producerIds: [producer.producerId], onSilent: () => undefined });
  return listed === undefined ? null : await describeTransaction(cluster, listed.transactionalId);
}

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

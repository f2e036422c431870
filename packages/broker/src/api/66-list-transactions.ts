/**
 * ListTransactions v0–2: lists the transactional ids that this broker coordinates (KIP-664). v1 can filter by duration, and v2
 * by an id pattern.
 */
import { NumberSet, pushAll, Slices } from '@jackdaw/base';
import { transactionStatuses, type ListedTransaction } from '@jackdaw/coordinator';
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { ListTransactionsRequest, ListTransactionsResponseDraft } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { filterByIdPattern } from '../core/transactions/id-pattern.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';

/** The valid state filters. They include two of Kafka's states that never occur here. */
const states: ReadonlySet<string> = new Set([...transactionStatuses, 'Dead', 'PrepareEpochFence']);

const describeTransaction = to('DESCRIBE', 'TRANSACTIONAL_ID');

export const listTransactionsHandler = defineHandler({
  api: apis.listTransactions,
  access: ({ checkedByHandler }) => checkedByHandler(describeTransaction),
  cost: { pool: 'listings' },
  handle: (broker, request, context) => {
    let ids = 0;
    for (const shard of broker.transactions.shards()) ids += shard.idCount;
    return broker.transactions.listings.run(context.connection.owner, ids, () => listTransactions(broker, request, context));
  },
  errorResponse: (_request, { errorCode }) => emptyResponse(errorCode),
});

async function listTransactions(
  broker: BrokerServices,
  { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern }: ListTransactionsRequest,
  { access, connection }: RequestContext,
): Promise<ListTransactionsResponseDraft> {
  const filter = {
    statuses: new Set(stateFilters),
    producerIds: new NumberSet(producerIdFilters),
    olderThanMs: durationFilter,
    matchesId: (id: string): boolean => access.wouldAllow(describeTransaction, id),
  };
  const listed = Array.from(broker.transactions.shards(), (shard) => shard.list(filter, broker.transactions.now()));
  const failed = listed.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  if (failed !== undefined) return emptyResponse(failed.errorCode);
  const slices = new Slices('ListTransactions', broker, { owner: connection.owner });
  let matched: ListedTransaction[] = [];
  for (const { parts } of listed) {
    for (const part of parts) {
      pushAll(matched, part);
      if (slices.isOver) await new Promise<void>(slices.next);
      if (connection.isClosed) return emptyResponse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    }
  }
  if (transactionalIdPattern !== null && transactionalIdPattern !== '') {
    const options = { owner: connection.owner, isCancelled: () => connection.isClosed };
    const outcome = await broker.patterns.run(filterByIdPattern(transactionalIdPattern, matched), options);
    // The pattern could not be evaluated now. This response has no field for an explanation, so return an error that clients
    // retry.
    if (outcome.kind !== 'done') return emptyResponse(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    if (outcome.value === null) return emptyResponse(ErrorCode.INVALID_REGULAR_EXPRESSION);
    matched = outcome.value;
  }
  return {
    ...emptyResponse(ErrorCode.NONE),
    unknownStateFilters: stateFilters.filter((state) => !states.has(state)),
    transactionStates: matched,
  };
}

function emptyResponse(errorCode: ErrorCode): ListTransactionsResponseDraft {
  return { throttleTimeMs: 0, errorCode, unknownStateFilters: [], transactionStates: [] };
}

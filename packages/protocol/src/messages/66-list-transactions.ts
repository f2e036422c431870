/**
 * ListTransactions (api key 66): lists the transactional ids that a broker coordinates. Versions 0-2, flexible from 0.
 *
 * v1 adds a duration filter (KIP-994), and v2 an id pattern filter (KIP-1152).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, since, string } from '../schema.ts';

export const listTransactionsRequest = message(
  { name: 'ListTransactionsRequest', key: 66, versions: [0, 2], flexibleFrom: 0 },
  {
    stateFilters: array(string),
    producerIdFilters: array(int64),
    durationFilter: since(1, int64, -1),
    transactionalIdPattern: since(2, nullable(string), null),
  },
);
export type ListTransactionsRequest = Body<typeof listTransactionsRequest>;

export const listTransactionsResponse = message(
  { name: 'ListTransactionsResponse', key: 66, versions: [0, 2], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    unknownStateFilters: array(string),
    transactionStates: array({
      transactionalId: string,
      producerId: int64,
      transactionState: string,
    }),
  },
);
export type ListTransactionsResponse = Body<typeof listTransactionsResponse>;
export type ListTransactionsResponseDraft = Draft<typeof listTransactionsResponse>;

export const listTransactionsApi = api({ name: 'ListTransactions', key: 66 }, [
  listTransactionsRequest,
  listTransactionsResponse,
]);

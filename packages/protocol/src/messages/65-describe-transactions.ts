/**
 * DescribeTransactions (api key 65): describes the state of transactional ids. Version 0, flexible from 0.
 *
 * A broker describes only the ids that it coordinates (KIP-664).
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, string } from '../schema.ts';

export const describeTransactionsRequest = message(
  { name: 'DescribeTransactionsRequest', key: 65, versions: [0, 0], flexibleFrom: 0 },
  {
    transactionalIds: array(string),
  },
);
export type DescribeTransactionsRequest = Body<typeof describeTransactionsRequest>;

export const describeTransactionsResponse = message(
  { name: 'DescribeTransactionsResponse', key: 65, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    transactionStates: array({
      errorCode: int16,
      transactionalId: string,
      transactionState: string,
      transactionTimeoutMs: int32,
      transactionStartTimeMs: int64,
      producerId: int64,
      producerEpoch: int16,
      topics: array({
        topic: string,
        partitions: array(int32),
      }),
    }),
  },
);
export type DescribeTransactionsResponse = Body<typeof describeTransactionsResponse>;

export const describeTransactionsApi = api({ name: 'DescribeTransactions', key: 65 }, [
  describeTransactionsRequest,
  describeTransactionsResponse,
]);

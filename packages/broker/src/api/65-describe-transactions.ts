/**
 * DescribeTransactions v0: returns the state of transactional ids, each from its coordinator shard (KIP-664).
 */
import { transactionError } from '@jackdaw/coordinator';
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { naming } from './dispatch/access-rules.ts';
import { defineHandler } from './dispatch/handler.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');

export const describeTransactionsHandler = defineHandler({
  api: apis.describeTransactions,
  access: ({ requiresOfEach }) =>
    requiresOfEach(
      'transactionalIds',
      'transactionStates',
      naming(to('DESCRIBE', 'TRANSACTIONAL_ID'), (id) => id),
    ),
  cost: { pool: 'listings' },
  handle: (broker, { transactionalIds }, { access }) => ({
    throttleTimeMs: 0,
    // Deduplicate the ids, because a transaction's partition list can be a thousand times larger than its id.
    transactionStates: [...new Set(transactionalIds)].map((id) => {
      if (id === '') return transactionError(id, ErrorCode.INVALID_REQUEST);
      const shard = broker.transactions.shardOf(id);
      if (isError(shard)) return transactionError(id, shard);
      const state = shard.describe(id, broker.transactions.now());
      return { ...state, topics: state.topics.filter(({ topic }) => access.wouldAllow(describeTopic, topic)) };
    }),
  }),
  errorResponse: ({ transactionalIds }, { errorCode }) => ({
    throttleTimeMs: 0,
    transactionStates: transactionalIds.map((id) => transactionError(id, errorCode)),
  }),
});

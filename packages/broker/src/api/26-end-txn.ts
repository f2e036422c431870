/**
 * EndTxn v0–5: commits or aborts a transaction. v5 returns the producer id and epoch for the next transaction (KIP-890).
 */
import { apis, isError, type ErrorCode } from '@jackdaw/protocol';
import type { EndTxnResponseDraft } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { fencedFor } from './shared/transaction-requests.ts';

const firstVersionWithFenced = 2;
/** From this version on, the producer epoch is bumped after every transaction. */
const firstVersionWithEpochBump = 5;

export const endTxnHandler = defineHandler({
  api: apis.endTxn,
  access: ({ requires }) => requires(to('WRITE', 'TRANSACTIONAL_ID'), ({ transactionalId }) => transactionalId),
  handle: (broker, { transactionalId, producerId, producerEpoch, committed: isCommit }, context) => {
    broker.workarounds.recentlyFenced.onEndTxn(context.connection, transactionalId);
    const shard = broker.transactions.shardOf(transactionalId);
    if (isError(shard)) return failed(shard);
    const version = context.version >= firstVersionWithEpochBump ? 2 : 0;
    const request = { transactionalId, producerId, producerEpoch, isCommit, version };
    return new Promise<EndTxnResponseDraft>((resolve) => {
      shard.endTransaction(request, broker.transactions.now(), (response) => {
        const errorCode = fencedFor(response.errorCode, { version: context.version, firstVersion: firstVersionWithFenced });
        resolve({ throttleTimeMs: 0, ...response, errorCode });
      });
    });
  },
  errorResponse: (_request, { errorCode }) => failed(errorCode),
});

function failed(errorCode: ErrorCode): EndTxnResponseDraft {
  return { throttleTimeMs: 0, errorCode, producerId: -1, producerEpoch: -1 };
}

/**
 * EndTxn (api key 26): commits or aborts a transaction. Versions 0-5, flexible from 3.
 *
 * v2 may return PRODUCER_FENCED, and v4 TRANSACTION_ABORTABLE. v5 returns the producer id and an epoch that is bumped after
 * every transaction (KIP-890 part 2).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { boolean, int16, int32, int64, message, since, string } from '../schema.ts';

export const endTxnRequest = message(
  { name: 'EndTxnRequest', key: 26, versions: [0, 5], flexibleFrom: 3 },
  {
    transactionalId: string,
    producerId: int64,
    producerEpoch: int16,
    /** True to commit, false to abort. */
    committed: boolean,
  },
);
export type EndTxnRequest = Body<typeof endTxnRequest>;

export const endTxnResponse = message(
  { name: 'EndTxnResponse', key: 26, versions: [0, 5], flexibleFrom: 3 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    producerId: since(5, int64, -1),
    producerEpoch: since(5, int16, -1),
  },
);
export type EndTxnResponse = Body<typeof endTxnResponse>;
export type EndTxnResponseDraft = Draft<typeof endTxnResponse>;

export const endTxnApi = api({ name: 'EndTxn', key: 26 }, [endTxnRequest, endTxnResponse]);

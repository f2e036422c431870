/**
 * InitProducerId (api key 22): obtains a producer id for idempotent or transactional writes. Versions 0-6, flexible from 2.
 *
 * v3 lets a producer resume with its current id and epoch (KIP-360). v4 may return PRODUCER_FENCED, and v5
 * TRANSACTION_ABORTABLE. v6 (two-phase commit, KIP-939) is unstable in Kafka 4.4 and is not advertised.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { boolean, int16, int32, int64, message, nullable, ownTag, since, string, tagged, withDefault } from '../schema.ts';

export const initProducerIdRequest = message(
  { name: 'InitProducerIdRequest', key: 22, versions: [0, 6], flexibleFrom: 2 },
  {
    transactionalId: nullable(string),
    transactionTimeoutMs: int32,
    producerId: since(3, int64, -1),
    producerEpoch: since(3, int16, -1),
    enable2Pc: since(6, boolean, false),
    keepPreparedTxn: since(6, boolean, false),
    /**
     * A Jackdaw extension for administrators. Unless the transaction that began at this time is still open, the request fails
     * with INVALID_TXN_STATE and fences no producer.
     */
    abortsStartTimeMs: tagged(ownTag, withDefault(int64, -1)),
  },
);
export type InitProducerIdRequest = Body<typeof initProducerIdRequest>;

export const initProducerIdResponse = message(
  { name: 'InitProducerIdResponse', key: 22, versions: [0, 6], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    producerId: withDefault(int64, -1),
    producerEpoch: int16,
    ongoingTxnProducerId: since(6, int64, -1),
    ongoingTxnProducerEpoch: since(6, int16, -1),
  },
);
export type InitProducerIdResponse = Body<typeof initProducerIdResponse>;
export type InitProducerIdResponseDraft = Draft<typeof initProducerIdResponse>;

export const initProducerIdApi = api({ name: 'InitProducerId', key: 22 }, [initProducerIdRequest, initProducerIdResponse], {
  // v6 adds two-phase commit (KIP-939) and is still unstable.
  maxVersion: 5,
});

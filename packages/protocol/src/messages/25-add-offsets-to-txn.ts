/**
 * AddOffsetsToTxn (api key 25): adds a group's offsets to a transaction. Versions 0-4, flexible from 3.
 *
 * v2 may return PRODUCER_FENCED, and v4 TRANSACTION_ABORTABLE (KIP-890).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { int16, int32, int64, message, string } from '../schema.ts';

export const addOffsetsToTxnRequest = message(
  { name: 'AddOffsetsToTxnRequest', key: 25, versions: [0, 4], flexibleFrom: 3 },
  {
    transactionalId: string,
    producerId: int64,
    producerEpoch: int16,
    groupId: string,
  },
);
export type AddOffsetsToTxnRequest = Body<typeof addOffsetsToTxnRequest>;

export const addOffsetsToTxnResponse = message(
  { name: 'AddOffsetsToTxnResponse', key: 25, versions: [0, 4], flexibleFrom: 3 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
  },
);
export type AddOffsetsToTxnResponse = Body<typeof addOffsetsToTxnResponse>;
export type AddOffsetsToTxnResponseDraft = Draft<typeof addOffsetsToTxnResponse>;

export const addOffsetsToTxnApi = api({ name: 'AddOffsetsToTxn', key: 25 }, [addOffsetsToTxnRequest, addOffsetsToTxnResponse]);

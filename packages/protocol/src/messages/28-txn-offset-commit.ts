/**
 * TxnOffsetCommit (api key 28): commits offsets as part of a transaction. Versions 0-6, flexible from 3.
 *
 * v2 adds leader epochs, and v3 the member id and generation for fencing (KIP-447). v4 may return TRANSACTION_ABORTABLE, v5
 * implicitly adds the group to the transaction (KIP-890 part 2), and v6 identifies topics by id (KIP-1319).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, since, string, until, uuid } from '../schema.ts';

export const txnOffsetCommitRequest = message(
  { name: 'TxnOffsetCommitRequest', key: 28, versions: [0, 6], flexibleFrom: 3 },
  {
    transactionalId: string,
    groupId: string,
    producerId: int64,
    producerEpoch: int16,
    generationIdOrMemberEpoch: since(3, int32, -1),
    memberId: since(3, string, ''),
    groupInstanceId: since(3, nullable(string), null),
    topics: array({
      name: until(5, string),
      topicId: since(6, uuid),
      partitions: array({
        partitionIndex: int32,
        committedOffset: int64,
        committedLeaderEpoch: since(2, int32, -1),
        committedMetadata: nullable(string),
      }),
    }),
  },
);
export type TxnOffsetCommitRequest = Body<typeof txnOffsetCommitRequest>;

export const txnOffsetCommitResponse = message(
  { name: 'TxnOffsetCommitResponse', key: 28, versions: [0, 6], flexibleFrom: 3 },
  {
    throttleTimeMs: int32,
    topics: array({
      name: until(5, string),
      topicId: since(6, uuid),
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
      }),
    }),
  },
);
export type TxnOffsetCommitResponse = Body<typeof txnOffsetCommitResponse>;
export type TxnOffsetCommitResponseDraft = Draft<typeof txnOffsetCommitResponse>;

export const txnOffsetCommitApi = api({ name: 'TxnOffsetCommit', key: 28 }, [txnOffsetCommitRequest, txnOffsetCommitResponse]);

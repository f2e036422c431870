/**
 * ShareAcknowledge (api key 79): acknowledges a share group member's records without fetching more. Versions 1-2, flexible.
 *
 * v2 adds acknowledgements that renew a lock (KIP-1222). v0 was Kafka 4.0's early access version.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  boolean,
  int16,
  int32,
  int64,
  int8,
  message,
  nullable,
  since,
  string,
  struct,
  uuid,
  withDefault,
} from '../schema.ts';

export const shareAcknowledgeRequest = message(
  { name: 'ShareAcknowledgeRequest', key: 79, versions: [1, 2], flexibleFrom: 1 },
  {
    groupId: withDefault(nullable(string), null),
    memberId: nullable(string),
    /** -1 closes the share session. Otherwise each request increments the epoch. */
    shareSessionEpoch: int32,
    isRenewAck: since(2, boolean, false),
    topics: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        acknowledgementBatches: array({
          firstOffset: int64,
          lastOffset: int64,
          /** One type per offset, or a single one for the whole range: 0 gap, 1 accept, 2 release, 3 reject, 4 renew. */
          acknowledgeTypes: array(int8),
        }),
      }),
    }),
  },
);
export type ShareAcknowledgeRequest = Body<typeof shareAcknowledgeRequest>;
export type ShareAcknowledgeRequestDraft = Draft<typeof shareAcknowledgeRequest>;

export const shareAcknowledgeResponse = message(
  { name: 'ShareAcknowledgeResponse', key: 79, versions: [1, 2], flexibleFrom: 1 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    acquisitionLockTimeoutMs: since(2, int32),
    responses: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
        currentLeader: struct({
          leaderId: int32,
          leaderEpoch: int32,
        }),
      }),
    }),
    /** The endpoints of the brokers referenced by `currentLeader`. */
    nodeEndpoints: array({
      nodeId: int32,
      host: string,
      port: int32,
      rack: withDefault(nullable(string), null),
    }),
  },
);
export type ShareAcknowledgeResponse = Body<typeof shareAcknowledgeResponse>;
export type ShareAcknowledgeResponseDraft = Draft<typeof shareAcknowledgeResponse>;

export const shareAcknowledgeApi = api({ name: 'ShareAcknowledge', key: 79 }, [
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
]);

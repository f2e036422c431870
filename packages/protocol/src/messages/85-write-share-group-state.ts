/**
 * WriteShareGroupState (api key 85): a partition leader's request to persist share partition state at the share coordinator.
 * Versions 0-1, flexible. v1 adds the delivery-complete count, from which lag is computed (KIP-1226).
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, since, string, uuid, withDefault } from '../schema.ts';
import { shareStateFields } from './share-state-fields.ts';

export const writeShareGroupStateRequest = message(
  { name: 'WriteShareGroupStateRequest', key: 85, versions: [0, 1], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        stateEpoch: int32,
        leaderEpoch: int32,
        /** -1 leaves the start offset unchanged. */
        startOffset: int64,
        /** The number of records at or after the start offset whose delivery is complete, or -1 if unknown. */
        deliveryCompleteCount: since(1, int32, -1),
        ...shareStateFields,
      }),
    }),
  },
);
export type WriteShareGroupStateRequest = Body<typeof writeShareGroupStateRequest>;

export const writeShareGroupStateResponse = message(
  { name: 'WriteShareGroupStateResponse', key: 85, versions: [0, 1], flexibleFrom: 0 },
  {
    results: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
      }),
    }),
  },
);
export type WriteShareGroupStateResponse = Body<typeof writeShareGroupStateResponse>;

export const writeShareGroupStateApi = api({ name: 'WriteShareGroupState', key: 85 }, [
  writeShareGroupStateRequest,
  writeShareGroupStateResponse,
]);

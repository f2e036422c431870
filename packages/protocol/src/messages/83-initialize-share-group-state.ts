/**
 * InitializeShareGroupState (api key 83): a group coordinator's request that the share coordinator initialize share partitions.
 * Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, string, uuid, withDefault } from '../schema.ts';

export const initializeShareGroupStateRequest = message(
  { name: 'InitializeShareGroupStateRequest', key: 83, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        stateEpoch: int32,
        /** If -1, the first partition leader to read the state chooses the start offset. */
        startOffset: int64,
      }),
    }),
  },
);
export type InitializeShareGroupStateRequest = Body<typeof initializeShareGroupStateRequest>;

export const initializeShareGroupStateResponse = message(
  { name: 'InitializeShareGroupStateResponse', key: 83, versions: [0, 0], flexibleFrom: 0 },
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
export type InitializeShareGroupStateResponse = Body<typeof initializeShareGroupStateResponse>;

export const initializeShareGroupStateApi = api({ name: 'InitializeShareGroupState', key: 83 }, [
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
]);

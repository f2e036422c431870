/**
 * ReadShareGroupState (api key 84): a partition leader's request to read share partition state from the share coordinator.
 * Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, string, uuid, withDefault } from '../schema.ts';
import { shareStateFields } from './share-state-fields.ts';

export const readShareGroupStateRequest = message(
  { name: 'ReadShareGroupStateRequest', key: 84, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        leaderEpoch: int32,
      }),
    }),
  },
);
export type ReadShareGroupStateRequest = Body<typeof readShareGroupStateRequest>;

export const readShareGroupStateResponse = message(
  { name: 'ReadShareGroupStateResponse', key: 84, versions: [0, 0], flexibleFrom: 0 },
  {
    results: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
        stateEpoch: int32,
        /** -1 if the start offset has not been set yet. */
        startOffset: int64,
        ...shareStateFields,
      }),
    }),
  },
);
export type ReadShareGroupStateResponse = Body<typeof readShareGroupStateResponse>;

export const readShareGroupStateApi = api({ name: 'ReadShareGroupState', key: 84 }, [
  readShareGroupStateRequest,
  readShareGroupStateResponse,
]);

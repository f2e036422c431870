/**
 * DeleteShareGroupState (api key 86): a group coordinator's request to delete share partition state. Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, message, nullable, string, uuid, withDefault } from '../schema.ts';

export const deleteShareGroupStateRequest = message(
  { name: 'DeleteShareGroupStateRequest', key: 86, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
      }),
    }),
  },
);
export type DeleteShareGroupStateRequest = Body<typeof deleteShareGroupStateRequest>;

export const deleteShareGroupStateResponse = message(
  { name: 'DeleteShareGroupStateResponse', key: 86, versions: [0, 0], flexibleFrom: 0 },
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
export type DeleteShareGroupStateResponse = Body<typeof deleteShareGroupStateResponse>;

export const deleteShareGroupStateApi = api({ name: 'DeleteShareGroupState', key: 86 }, [
  deleteShareGroupStateRequest,
  deleteShareGroupStateResponse,
]);

/**
 * DeleteShareGroupOffsets (api key 92): deletes an empty share group's offsets for the given topics. Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, string, uuid, withDefault } from '../schema.ts';

export const deleteShareGroupOffsetsRequest = message(
  { name: 'DeleteShareGroupOffsetsRequest', key: 92, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({
      topicName: string,
    }),
  },
);
export type DeleteShareGroupOffsetsRequest = Body<typeof deleteShareGroupOffsetsRequest>;

export const deleteShareGroupOffsetsResponse = message(
  { name: 'DeleteShareGroupOffsetsResponse', key: 92, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    responses: array({
      topicName: string,
      topicId: uuid,
      errorCode: int16,
      errorMessage: withDefault(nullable(string), null),
    }),
  },
);
export type DeleteShareGroupOffsetsResponse = Body<typeof deleteShareGroupOffsetsResponse>;
export type DeleteShareGroupOffsetsResponseDraft = Draft<typeof deleteShareGroupOffsetsResponse>;

export const deleteShareGroupOffsetsApi = api({ name: 'DeleteShareGroupOffsets', key: 92 }, [
  deleteShareGroupOffsetsRequest,
  deleteShareGroupOffsetsResponse,
]);

/**
 * AlterShareGroupOffsets (api key 91): sets the start offsets of an empty share group. Version 0, flexible.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, string, uuid, withDefault } from '../schema.ts';

export const alterShareGroupOffsetsRequest = message(
  { name: 'AlterShareGroupOffsetsRequest', key: 91, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        startOffset: int64,
      }),
    }),
  },
);
export type AlterShareGroupOffsetsRequest = Body<typeof alterShareGroupOffsetsRequest>;

export const alterShareGroupOffsetsResponse = message(
  { name: 'AlterShareGroupOffsetsResponse', key: 91, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    responses: array({
      topicName: string,
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
      }),
    }),
  },
);
export type AlterShareGroupOffsetsResponse = Body<typeof alterShareGroupOffsetsResponse>;
export type AlterShareGroupOffsetsResponseDraft = Draft<typeof alterShareGroupOffsetsResponse>;

export const alterShareGroupOffsetsApi = api({ name: 'AlterShareGroupOffsets', key: 91 }, [
  alterShareGroupOffsetsRequest,
  alterShareGroupOffsetsResponse,
]);

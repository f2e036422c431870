/**
 * DescribeShareGroupOffsets (api key 90): returns share groups' start offsets. Versions 0-1, flexible. v1 adds the lag
 * (KIP-1226).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, since, string, uuid, withDefault } from '../schema.ts';

export const describeShareGroupOffsetsRequest = message(
  { name: 'DescribeShareGroupOffsetsRequest', key: 90, versions: [0, 1], flexibleFrom: 0 },
  {
    groups: array({
      groupId: string,
      /** Null selects all topics. */
      topics: nullable(
        array({
          topicName: string,
          partitions: array(int32),
        }),
      ),
    }),
  },
);
export type DescribeShareGroupOffsetsRequest = Body<typeof describeShareGroupOffsetsRequest>;

export const describeShareGroupOffsetsResponse = message(
  { name: 'DescribeShareGroupOffsetsResponse', key: 90, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    groups: array({
      groupId: string,
      topics: array({
        topicName: string,
        topicId: uuid,
        partitions: array({
          partitionIndex: int32,
          startOffset: int64,
          leaderEpoch: int32,
          lag: since(1, int64, -1),
          errorCode: int16,
          errorMessage: withDefault(nullable(string), null),
        }),
      }),
      errorCode: int16,
      errorMessage: withDefault(nullable(string), null),
    }),
  },
);
export type DescribeShareGroupOffsetsResponse = Body<typeof describeShareGroupOffsetsResponse>;
export type DescribeShareGroupOffsetsResponseDraft = Draft<typeof describeShareGroupOffsetsResponse>;

export const describeShareGroupOffsetsApi = api({ name: 'DescribeShareGroupOffsets', key: 90 }, [
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
]);

/**
 * DescribeShareBacklog: asks partition leaders for a share group's unfinished and acquired records. Unlike
 * DescribeShareGroupOffsets, it covers partitions that the group has not fetched from. This is a Jackdaw-specific client API,
 * with a key far above Kafka's.
 */
import { api } from '../api.ts';
import type { Draft } from '../schema.ts';
import { array, int16, int32, int64, message, string } from '../schema.ts';

const key = 20_008;

export const describeShareBacklogRequest = message(
  { name: 'DescribeShareBacklogRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topics: array({ name: string, partitions: array(int32) }),
  },
);

export const describeShareBacklogResponse = message(
  { name: 'DescribeShareBacklogResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        /** The number of unfinished records. Before the group's first fetch, it follows from `share.auto.offset.reset`. */
        lag: int64,
        /** How many of the unfinished records are currently acquired by members. */
        acquired: int64,
      }),
    }),
  },
);
export type DescribeShareBacklogResponseDraft = Draft<typeof describeShareBacklogResponse>;

export const describeShareBacklogApi = api({ name: 'DescribeShareBacklog', key }, [
  describeShareBacklogRequest,
  describeShareBacklogResponse,
]);

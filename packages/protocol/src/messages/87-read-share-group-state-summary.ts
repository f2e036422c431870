/**
 * ReadShareGroupStateSummary (api key 87): reads share partitions' start offsets without the per-record state. Versions 0-1,
 * flexible. v1 adds the delivery-complete count, from which lag is computed (KIP-1226).
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, since, string, uuid, withDefault } from '../schema.ts';

export const readShareGroupStateSummaryRequest = message(
  { name: 'ReadShareGroupStateSummaryRequest', key: 87, versions: [0, 1], flexibleFrom: 0 },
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
export type ReadShareGroupStateSummaryRequest = Body<typeof readShareGroupStateSummaryRequest>;

export const readShareGroupStateSummaryResponse = message(
  { name: 'ReadShareGroupStateSummaryResponse', key: 87, versions: [0, 1], flexibleFrom: 0 },
  {
    results: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
        stateEpoch: int32,
        leaderEpoch: int32,
        startOffset: int64,
        /** The number of records at or after the start offset whose delivery is complete, or -1 if unknown. */
        deliveryCompleteCount: since(1, int32, -1),
      }),
    }),
  },
);
export type ReadShareGroupStateSummaryResponse = Body<typeof readShareGroupStateSummaryResponse>;

export const readShareGroupStateSummaryApi = api({ name: 'ReadShareGroupStateSummary', key: 87 }, [
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
]);

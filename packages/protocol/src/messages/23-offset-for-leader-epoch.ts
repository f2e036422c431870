/**
 * OffsetForLeaderEpoch (api key 23): finds the end offset of a leader epoch. Versions 2-4, flexible from 4.
 *
 * v2 is the oldest version with the current leader epoch for fencing (KIP-320). v3 adds the replica id, where -2 denotes a
 * consumer that may read beyond the high watermark.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, message, since, string, withDefault } from '../schema.ts';

export const offsetForLeaderEpochRequest = message(
  { name: 'OffsetForLeaderEpochRequest', key: 23, versions: [2, 4], flexibleFrom: 4 },
  {
    replicaId: since(3, int32, -2),
    topics: array({
      topic: string,
      partitions: array({
        partition: int32,
        currentLeaderEpoch: withDefault(int32, -1),
        leaderEpoch: int32,
      }),
    }),
  },
);
export type OffsetForLeaderEpochRequest = Body<typeof offsetForLeaderEpochRequest>;

export const offsetForLeaderEpochResponse = message(
  { name: 'OffsetForLeaderEpochResponse', key: 23, versions: [2, 4], flexibleFrom: 4 },
  {
    throttleTimeMs: int32,
    topics: array({
      topic: string,
      partitions: array({
        errorCode: int16,
        partition: int32,
        leaderEpoch: withDefault(int32, -1),
        /** The start offset of the next epoch, or -1 if the epoch is unknown. */
        endOffset: withDefault(int64, -1),
      }),
    }),
  },
);
export type OffsetForLeaderEpochResponse = Body<typeof offsetForLeaderEpochResponse>;
export type OffsetForLeaderEpochResponseDraft = Draft<typeof offsetForLeaderEpochResponse>;

export const offsetForLeaderEpochApi = api({ name: 'OffsetForLeaderEpoch', key: 23 }, [
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
]);

/**
 * ListOffsets (api key 2): looks up offsets by timestamp. Versions 0-11, flexible from 6.
 *
 * Negative timestamps are special: -1 latest, -2 earliest, -3 max timestamp (v7), -4 earliest local (v8), -5 latest tiered
 * (v9), and -6 earliest pending upload (v11). v2 adds the isolation level and v4 leader epochs. v0 returns a list of segment
 * base offsets. Kafka removed v0 in 4.0, but librdkafka before 1.8 supports no other version.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, int8, message, ownTag, since, string, tagged, until } from '../schema.ts';

export const listOffsetsRequest = message(
  { name: 'ListOffsetsRequest', key: 2, versions: [0, 11], flexibleFrom: 6 },
  {
    replicaId: int32,
    isolationLevel: since(2, int8),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        currentLeaderEpoch: since(4, int32, -1),
        timestamp: int64,
        maxNumOffsets: until(0, int32, 1),
      }),
    }),
    timeoutMs: since(10, int32),
    /** A Jackdaw extension for mirrors: include records that the topic's delay still hides from consumers. */
    withDelayed: tagged(ownTag, since(6, boolean, false)),
  },
);
export type ListOffsetsRequest = Body<typeof listOffsetsRequest>;

export const listOffsetsResponse = message(
  { name: 'ListOffsetsResponse', key: 2, versions: [0, 11], flexibleFrom: 6 },
  {
    throttleTimeMs: since(2, int32),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        /** The v0 result, in descending order. */
        oldStyleOffsets: until(0, array(int64)),
        timestamp: since(1, int64, -1),
        offset: since(1, int64, -1),
        leaderEpoch: since(4, int32, -1),
      }),
    }),
  },
);
export type ListOffsetsResponse = Body<typeof listOffsetsResponse>;
export type ListOffsetsResponseDraft = Draft<typeof listOffsetsResponse>;

export const listOffsetsApi = api({ name: 'ListOffsets', key: 2 }, [listOffsetsRequest, listOffsetsResponse]);

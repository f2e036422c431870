/**
 * ListOffsets (api key 2): find offsets by timestamp. Versions 0-11, flexible from 6.
 *
 * Negative timestamps have meanings: -1 latest, -2 earliest, -3 (since 7) of the largest timestamp, -4 (8) earliest on local
 * disk, -5 (9) last tiered, -6 (11) earliest pending upload. 2 adds the isolation level, 4 leader epochs. 0 answers a list of
 * offsets at which segments begin; Kafka dropped it in 4.0, librdkafka before 1.8 knows no other.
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
    /** Jackdaw's own, as in Fetch. */
    withDelayed: tagged(ownTag, since(6, boolean, false)),
  },
);
export type ListOffsetsRequest = Body<typeof listOffsetsRequest>;
export type ListOffsetsRequestDraft = Draft<typeof listOffsetsRequest>;

export const listOffsetsResponse = message(
  { name: 'ListOffsetsResponse', key: 2, versions: [0, 11], flexibleFrom: 6 },
  {
    throttleTimeMs: since(2, int32),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        /** Descending. */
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

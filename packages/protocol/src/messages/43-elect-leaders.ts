/**
 * ElectLeaders (api key 43): triggers preferred or unclean leader elections. Versions 0-2, flexible from 2.
 *
 * v0 supports only preferred elections, and v1 adds the election type (KIP-460). A null partition list selects all partitions.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int8, message, nullable, since, string, withDefault } from '../schema.ts';

export const electLeadersRequest = message(
  { name: 'ElectLeadersRequest', key: 43, versions: [0, 2], flexibleFrom: 2 },
  {
    /** 0 for a preferred election, 1 for an unclean one. */
    electionType: since(1, int8),
    topicPartitions: nullable(
      array({
        topic: string,
        partitions: array(int32),
      }),
    ),
    timeoutMs: withDefault(int32, 60000),
  },
);
export type ElectLeadersRequest = Body<typeof electLeadersRequest>;

export const electLeadersResponse = message(
  { name: 'ElectLeadersResponse', key: 43, versions: [0, 2], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    errorCode: since(1, int16),
    replicaElectionResults: array({
      topic: string,
      partitionResult: array({
        partitionId: int32,
        errorCode: int16,
        errorMessage: nullable(string),
      }),
    }),
  },
);
export type ElectLeadersResponse = Body<typeof electLeadersResponse>;
export type ElectLeadersResponseDraft = Draft<typeof electLeadersResponse>;

export const electLeadersApi = api({ name: 'ElectLeaders', key: 43 }, [electLeadersRequest, electLeadersResponse]);

/**
 * RemoveRaftVoter (api key 81): removes a voter from the metadata quorum (KIP-853). Version 0, flexible from 0.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { int16, int32, message, nullable, string, uuid } from '../schema.ts';

export const removeRaftVoterRequest = message(
  { name: 'RemoveRaftVoterRequest', key: 81, versions: [0, 0], flexibleFrom: 0 },
  {
    clusterId: nullable(string),
    voterId: int32,
    voterDirectoryId: uuid,
  },
);
export type RemoveRaftVoterRequest = Body<typeof removeRaftVoterRequest>;

export const removeRaftVoterResponse = message(
  { name: 'RemoveRaftVoterResponse', key: 81, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
  },
);
export type RemoveRaftVoterResponse = Body<typeof removeRaftVoterResponse>;
export type RemoveRaftVoterResponseDraft = Draft<typeof removeRaftVoterResponse>;

export const removeRaftVoterApi = api({ name: 'RemoveRaftVoter', key: 81 }, [removeRaftVoterRequest, removeRaftVoterResponse]);

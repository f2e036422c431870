/**
 * AddRaftVoter (api key 80): adds a voter to the metadata quorum (KIP-853). Versions 0-1, flexible from 0.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, message, nullable, since, string, uint16, uuid } from '../schema.ts';

export const addRaftVoterRequest = message(
  { name: 'AddRaftVoterRequest', key: 80, versions: [0, 1], flexibleFrom: 0 },
  {
    clusterId: nullable(string),
    timeoutMs: int32,
    voterId: int32,
    /** The id of the node's metadata directory. */
    voterDirectoryId: uuid,
    listeners: array({
      name: string,
      host: string,
      port: uint16,
    }),
    /** If false, the leader responds as soon as it has appended the change, without waiting for the commit. */
    ackWhenCommitted: since(1, boolean, true),
  },
);
export type AddRaftVoterRequest = Body<typeof addRaftVoterRequest>;

export const addRaftVoterResponse = message(
  { name: 'AddRaftVoterResponse', key: 80, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
  },
);
export type AddRaftVoterResponse = Body<typeof addRaftVoterResponse>;
export type AddRaftVoterResponseDraft = Draft<typeof addRaftVoterResponse>;

export const addRaftVoterApi = api({ name: 'AddRaftVoter', key: 80 }, [addRaftVoterRequest, addRaftVoterResponse]);

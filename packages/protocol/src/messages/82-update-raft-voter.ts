/**
 * UpdateRaftVoter (api key 82): reports a voter's current endpoints and supported versions to the leader (KIP-853). Version 0,
 * flexible from 0. Not served on the Kafka port.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, string, struct, tagged, uint16, uuid, withDefault } from '../schema.ts';

export const updateRaftVoterRequest = message(
  { name: 'UpdateRaftVoterRequest', key: 82, versions: [0, 0], flexibleFrom: 0 },
  {
    clusterId: nullable(string),
    currentLeaderEpoch: int32,
    voterId: int32,
    voterDirectoryId: uuid,
    listeners: array({
      name: string,
      host: string,
      port: uint16,
    }),
    kRaftVersionFeature: struct({
      minSupportedVersion: int16,
      maxSupportedVersion: int16,
    }),
  },
);
export type UpdateRaftVoterRequest = Body<typeof updateRaftVoterRequest>;

export const updateRaftVoterResponse = message(
  { name: 'UpdateRaftVoterResponse', key: 82, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    currentLeader: tagged(
      0,
      struct({
        leaderId: withDefault(int32, -1),
        leaderEpoch: withDefault(int32, -1),
        host: string,
        port: int32,
      }),
    ),
  },
);
export type UpdateRaftVoterResponse = Body<typeof updateRaftVoterResponse>;
export type UpdateRaftVoterResponseDraft = Draft<typeof updateRaftVoterResponse>;

export const updateRaftVoterApi = api({ name: 'UpdateRaftVoter', key: 82 }, [updateRaftVoterRequest, updateRaftVoterResponse], {
  isBrokerOnly: true,
});

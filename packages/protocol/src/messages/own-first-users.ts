/**
 * RegisterFirstUsers: a broker submits the SCRAM users from its config, once in a cluster's lifetime. This is a
 * Jackdaw-specific inter-node API, with a key far above Kafka's.
 */
import type { Body, Draft } from '../schema.ts';
import { array, bytes, int16, int32, int64, int8, message, nullable, string } from '../schema.ts';

export const registerFirstUsersKey = 20_001;

export const registerFirstUsersRequest = message(
  { name: 'RegisterFirstUsersRequest', key: registerFirstUsersKey, versions: [0, 0], flexibleFrom: 0 },
  {
    brokerId: int32,
    brokerEpoch: int64,
    /** Each entry has the fields of a UserScramCredentialRecord. */
    users: array({
      name: string,
      mechanism: int8,
      salt: bytes,
      storedKey: bytes,
      serverKey: bytes,
      iterations: int32,
    }),
  },
);
export type RegisterFirstUsersRequest = Body<typeof registerFirstUsersRequest>;

export const registerFirstUsersResponse = message(
  { name: 'RegisterFirstUsersResponse', key: registerFirstUsersKey, versions: [0, 0], flexibleFrom: 0 },
  {
    errorCode: int16,
    errorMessage: nullable(string),
  },
);
export type RegisterFirstUsersResponse = Body<typeof registerFirstUsersResponse>;
export type RegisterFirstUsersResponseDraft = Draft<typeof registerFirstUsersResponse>;
